/**
 * A model of a cluster's stores, as sagas see them: each relays the records of its committed
 * transactions to the journal, in order and with its own delay, and is sometimes down.
 */
import { CLUSTER_TRANSACTION } from '@ds/internal';
import type { Journal, StreamWrite } from '@ds/journal';
import type { NodeEnvironment } from '@ds/sim';

export const STORES = ['a', 'b'] as const;

export class Outboxes {
  /** While set, a store is now and then down for seconds. */
  hasOutages = true;
  readonly #journal: Journal;
  readonly #environment: NodeEnvironment;
  readonly #relays = new Map<string, Promise<unknown>>();
  readonly #buffers = new WeakMap<object, (readonly StreamWrite[])[]>();

  constructor(journal: Journal, environment: NodeEnvironment) {
    this.#journal = journal;
    this.#environment = environment;
  }

  /** The methods that a cluster adds to its journal. */
  readonly methods = {
    store: null,
    appendOnceIn: async (tx: object, writes: readonly StreamWrite[]): Promise<void> =>
      void this.#buffers.get(tx)!.push(writes),
    untilRelayed: async (store: string | undefined): Promise<void> => {
      const relays = (store ? [store] : STORES).map((each) => this.#relays.get(each));
      const isRelayed = await Promise.race([Promise.all(relays), this.#elapse(1_750)]);
      if (!isRelayed) throw new Error('a store is unavailable');
    },
  };

  async transaction<T>(store: string, body: (tx: object) => Promise<T>): Promise<T> {
    const attempt = { hasCommitted: false, dependOn() {} };
    const tx = { [CLUSTER_TRANSACTION]: { store, tx: attempt } };
    const buffer: (readonly StreamWrite[])[] = [];
    this.#buffers.set(tx, buffer);
    const result = await body(tx);
    const { random } = this.#environment;
    const delayMs = this.hasOutages && random() < 0.05 ? 2_500 : random() ** 2 * 80;
    const relay = async (): Promise<void> => {
      await this.#elapse(delayMs);
      for (const writes of buffer) await this.#journal.append(writes);
    };
    this.#relays.set(store, (this.#relays.get(store) ?? Promise.resolve()).then(relay));
    attempt.hasCommitted = true;
    return result;
  }

  /** The store relays nothing for a while. */
  stall(store: string, ms: number): void {
    this.#relays.set(store, Promise.all([this.#relays.get(store), this.#elapse(ms)]));
  }

  #elapse(ms: number): Promise<void> {
    return new Promise((resolve) => this.#environment.clock.setTimer(ms, resolve));
  }
}
