/** Wakes readers that wait for records: of one stream, of one category, or of all. */
import type { JournalError } from '../errors.ts';
import type { Changed } from './appender.ts';

/** What a reader waits for. */
export type Topic = 'all' | `stream ${string}` | `category ${string}`;

export interface Waiter {
  readonly topic: Topic;
  readonly wake: () => void;
  readonly fail: (error: unknown) => void;
}

export class AppendNotifier {
  readonly #waiters = new Map<Topic, Set<Waiter>>();
  /** Why nothing will arrive any more. */
  #end: JournalError | undefined;

  get isEmpty(): boolean {
    return this.#waiters.size === 0;
  }

  add(waiter: Waiter): void {
    if (this.#end !== undefined) {
      waiter.fail(this.#end);
      return;
    }
    const others = this.#waiters.get(waiter.topic);
    if (others === undefined) this.#waiters.set(waiter.topic, new Set([waiter]));
    else others.add(waiter);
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

  /** Where it is not known whose records have changed. */
  wakeAll(): void {
    for (const topic of [...this.#waiters.keys()]) this.#wake(topic);
  }

  /** Tells all who wait, and all who would, why nothing will arrive any more. */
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
