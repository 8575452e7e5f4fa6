/**
 * Lets the streams of an HTTP/2 connection wait for a service, instead of overloading it.
 *
 * Over HTTP/1.1 a browser sends six requests at a time, and queues the rest itself. Over HTTP/2 it
 * sends hundreds, which load shedding would take for a crowd. So only a connection's first request
 * competes for a slot as usual. Further ones start while the service has spare slots, and otherwise
 * wait here, where the connections take turns.
 *
 * Invariants: further requests leave a quarter of the slots to other callers. A connection with a
 * waiting request has a running one, whose end starts the next. A queue is no longer than the
 * connection's limit of streams, because a cancelled request leaves it.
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

const SHARED_FRACTION = 0.75;
/** A high-priority caller competes with as many requests as a browser does over HTTP/1.1. */
const HIGH_PRIORITY_REQUESTS = 6;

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
    let streams = this.#connections.get(connection);
    if (!streams) this.#connections.set(connection, (streams = { running: 0, waiting: new Set() }));
    const competing =
      options.priority === 'high' ? Math.min(HIGH_PRIORITY_REQUESTS, this.#load().limit) : 1;
    const mayStart = streams.running < competing || (this.#turns.size === 0 && this.#hasSpareSlot);
    return mayStart ? this.#start(streams, work) : this.#wait(streams, options, work);
  }

  /** Gives the spare slots to waiting requests. Call it when a slot has become free. */
  readonly advance = (): void => {
    if (this.#turns.size === 0) return;
    for (const streams of this.#turns) {
      if (!this.#hasSpareSlot) return;
      this.#startNext(streams);
    }
  };

  get #hasSpareSlot(): boolean {
    const { running, limit } = this.#load();
    return running < SHARED_FRACTION * limit;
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
