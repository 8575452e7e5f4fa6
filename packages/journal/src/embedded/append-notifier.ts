/** Wakes live readers of a stream, a category or the entire journal after an append. */
import type { JournalError } from '../errors.ts';
import type { Changed } from './appender.ts';

/** The set of records that a reader waits for. */
export type Topic = 'all' | `stream ${string}` | `category ${string}`;

export interface Waiter {
  readonly topic: Topic;
  readonly wake: () => void;
  readonly fail: (error: unknown) => void;
}

export class AppendNotifier {
  readonly #waiters = new Map<Topic, Set<Waiter>>();
  /** Set once the journal has closed or failed. */
  #end: JournalError | undefined;

  get isEmpty(): boolean {
    return this.#waiters.size === 0;
  }

  add(waiter: Waiter): void {
    if (this.#end !== undefined) {
      waiter.fail(this.#end);
      return;
    }
    this.#waiters.getOrInsertComputed(waiter.topic, () => new Set()).add(waiter);
  }

  remove(waiter: Waiter): void {
    const waiters = this.#waiters.get(waiter.topic);
    if (waiters?.delete(waiter) && waiters.size === 0) this.#waiters.delete(waiter.topic);
  }

  announce({ streams, categories }: Changed): void {
    if (this.#waiters.size === 0 || streams.length === 0) return;
    this.#wake('all');
    for (const name of streams) this.#wake(`stream ${name}`);
    for (const name of categories) this.#wake(`category ${name}`);
  }

  /** Wakes every reader, for when the changed streams are unknown. */
  wakeAll(): void {
    for (const topic of [...this.#waiters.keys()]) this.#wake(topic);
  }

  /** Rejects all current and future waiters with `reason`. */
  end(reason: JournalError): void {
    this.#end = reason;
    const waiting = [...this.#waiters.values()];
    this.#waiters.clear();
    for (const waiters of waiting) for (const { fail } of waiters) fail(reason);
  }

  #wake(topic: Topic): void {
    const waiters = this.#waiters.get(topic);
    if (waiters === undefined) return;
    this.#waiters.delete(topic);
    for (const { wake } of waiters) wake();
  }
}
