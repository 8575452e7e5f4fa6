/**
 * A channel table that routes a node's messages to itself through a {@link Loopback}, and all
 * others through the transport's connections.
 */
import type { Clock, Timer } from '@ds/clock';
import {
  ChannelTable,
  type ChannelTableOptions,
  copyPlain,
  type NodeId,
  type SendResult,
} from '@ds/transport';

export interface LoopbackTableOptions
  extends Pick<LoopbackOptions, 'clock' | 'maxQueuedBytes'>,
    Pick<ChannelTableOptions, 'maxMessageBytes' | 'onHandlerError'> {
  readonly self: NodeId;
}

/** Accepts messages for one destination. */
export interface Route {
  submit(channel: string, message: unknown, bytes: number): SendResult;
}

export class LoopbackTable extends ChannelTable {
  readonly #loopback: Loopback;

  /** `routeTo` returns undefined for a node that is currently unreachable. */
  constructor(
    options: LoopbackTableOptions,
    routeTo: (node: NodeId) => Route | undefined,
    onRejected: ChannelTableOptions['onRejected'],
  ) {
    const { self, clock, maxQueuedBytes, maxMessageBytes, onHandlerError } = options;
    const loopback = new Loopback({
      clock,
      maxQueuedBytes,
      deliver: (channel, plain) => this.deliver(self, channel, plain),
      drained: () => this.drain(self),
    });
    super({
      maxMessageBytes,
      onHandlerError,
      onRejected,
      submit: (to, channel, message, bytes) => {
        const route = to === self ? loopback : routeTo(to);
        return route?.submit(channel, message, bytes) ?? 'unreachable';
      },
    });
    this.#loopback = loopback;
  }

  override close(): void {
    super.close();
    this.#loopback.close();
  }
}

export interface LoopbackOptions {
  readonly clock: Clock;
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
class Loopback {
  readonly #options: LoopbackOptions;
  #queue: Envelope[] = [];
  #queuedBytes = 0;
  #timer: Timer | undefined;
  #saturated = false;
  #closed = false;

  constructor(options: LoopbackOptions) {
    this.#options = options;
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    if (this.#queuedBytes + bytes > this.#options.maxQueuedBytes) {
      this.#saturated = true;
      return 'saturated';
    }
    this.#queue.push({ channel, message: copyPlain(message), bytes });
    this.#queuedBytes += bytes;
    this.#timer ??= this.#options.clock.setTimer(0, () => this.#deliver());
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
