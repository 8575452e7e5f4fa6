import { bindContext } from '../concurrency/async-context.ts';
import { copyWireData } from '../encoding/wire-data.ts';

interface Timer {
  cancel(): void;
}

export interface LoopbackOptions {
  readonly clock: { setTimer(delayMs: number, fire: () => void): Timer };
  readonly maxQueuedBytes: number;
  readonly deliver: (channel: string, plain: unknown) => void;
  readonly drained: () => void;
}

interface Envelope {
  readonly channel: string;
  readonly message: unknown;
  readonly bytes: number;
}

/**
 * Delivers a node's messages to itself. They are copied, delivered asynchronously in order, and
 * subject to the same queue limit as messages to peers.
 */
export class Loopback {
  readonly #options: LoopbackOptions;
  /** The timer inherits the async context of one sender, and delivers the messages of all. */
  readonly #onTimer = bindContext(() => this.#deliver());
  #queue: Envelope[] = [];
  #queuedBytes = 0;
  #timer: Timer | undefined;
  #saturated = false;
  #closed = false;

  constructor(options: LoopbackOptions) {
    this.#options = options;
  }

  submit(channel: string, message: unknown, bytes: number): 'queued' | 'saturated' {
    if (this.#queuedBytes + bytes > this.#options.maxQueuedBytes) {
      this.#saturated = true;
      return 'saturated';
    }
    this.#queue.push({ channel, message: copyWireData(message), bytes });
    this.#queuedBytes += bytes;
    this.#timer ??= this.#options.clock.setTimer(0, this.#onTimer);
    return 'queued';
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#queue = [];
  }

  #deliver(): void {
    this.#timer = undefined;
    const burst = this.#queue;
    this.#queue = [];
    for (const { channel, message, bytes } of burst) {
      if (this.#closed) return;
      this.#queuedBytes -= bytes;
      this.#options.deliver(channel, message);
    }
    if (this.#saturated && this.#queuedBytes * 2 <= this.#options.maxQueuedBytes) {
      this.#saturated = false;
      this.#options.drained();
    }
  }
}
