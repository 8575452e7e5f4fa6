/**
 * Lets the streams of an HTTP/2 connection wait for a service, instead of overloading it.
 *
 * Over HTTP/1.1 a browser sends six requests at a time, and queues the rest itself. Over HTTP/2 it
 * sends hundreds, which load shedding would take for a crowd. So only a connection's first request
 * competes for a slot as usual. Further ones start if a slot is free, and otherwise wait here, where
 * the connections take turns.
 *
 * Up to six requests of a connection may take any free slot, so a message never waits for its own
 * user's long poll. Beyond six, a connection may hold three times as many slots as are still free.
 * This dynamic threshold shrinks as the service fills, and needs no count of the connections.
 *
 * Invariants: the further requests of one connection leave a quarter of the slots to other callers,
 * unless they are among its first six. A connection with a waiting request has a running one, whose
 * end starts the next. A queue is no longer than the connection's limit of streams, because a
 * cancelled request leaves it.
 */
import { isCancelled, offCancel, onCancel } from '../http/disconnect.ts';
import type { ForwardOptions } from '../http/exchange.ts';
import { OVERLOADED } from '../http/problem.ts';

interface Streams {
  running: number;
  /** Starts each waiting request, in order of arrival. */
  readonly waiting: Set<() => void>;
}

interface Load {
  readonly limit: number;
  readonly running: number;
}

/** What a browser sends over HTTP/1.1. A high-priority caller competes with all of them. */
const BROWSER_REQUESTS = 6;
const HELD_PER_FREE_SLOT = 3;

export class StreamQueue {
  readonly #load: () => Load;
  readonly #maxWaitMs: number;
  readonly #connections = new WeakMap<object, Streams>();
  /** The connections with waiting requests, in the order of their turns. */
  readonly #turns = new Set<Streams>();

  constructor(load: () => Load, maxWaitMs: number) {
    this.#load = load;
    this.#maxWaitMs = maxWaitMs;
  }

  /** @param work takes its slot synchronously if one is free */
  run<T>(connection: object, options: ForwardOptions, work: () => Promise<T>): Promise<T> {
    const streams = this.#connections.getOrInsertComputed(connection, () => ({
      running: 0,
      waiting: new Set(),
    }));
    const competing =
      options.priority === 'high' ? Math.min(BROWSER_REQUESTS, this.#load().limit) : 1;
    const mayStart =
      streams.running < competing || (streams.waiting.size === 0 && this.#hasRoom(streams));
    return mayStart ? this.#start(streams, work) : this.#wait(streams, options, work);
  }

  /** Gives the free slots to waiting requests. Call it when a slot has become free. */
  readonly advance = (): void => {
    if (this.#turns.size === 0) return;
    for (const streams of this.#turns) {
      if (this.#freeSlots <= 0) return;
      if (this.#hasRoom(streams)) this.#startNext(streams);
    }
  };

  get #freeSlots(): number {
    const { running, limit } = this.#load();
    return limit - running;
  }

  #hasRoom({ running }: Streams): boolean {
    const free = this.#freeSlots;
    return free > 0 && running < Math.max(BROWSER_REQUESTS, HELD_PER_FREE_SLOT * free);
  }

  async #start<T>(streams: Streams, work: () => Promise<T>): Promise<T> {
    streams.running += 1;
    try {
      return await work();
    } finally {
      streams.running -= 1;
      if (streams.running === 0) this.#startNext(streams);
      this.advance();
    }
  }

  #startNext(streams: Streams): void {
    const [start] = streams.waiting;
    start?.();
    if (this.#turns.delete(streams)) this.#turns.add(streams);
  }

  #wait<T>(streams: Streams, options: ForwardOptions, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (isCancelled(options)) throw options.signal.reason;
      const leave = (): void => {
        clearTimeout(timer);
        offCancel(options, cancel);
        streams.waiting.delete(start);
        if (streams.waiting.size === 0) this.#turns.delete(streams);
      };
      const start = (): void => {
        leave();
        resolve(this.#start(streams, work));
      };
      const fail = (error: unknown): void => {
        leave();
        reject(error);
      };
      const cancel = (): void => fail(new DOMException('cancelled', 'AbortError'));
      const timer = setTimeout(fail, this.#maxWaitMs, OVERLOADED);
      onCancel(options, cancel);
      streams.waiting.add(start);
      this.#turns.add(streams);
    });
  }
}
