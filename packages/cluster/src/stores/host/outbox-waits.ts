/**
 * Waits until the stores have relayed the jobs, messages and saga requests that their transactions
 * have committed. Services ask for that before they call such work absent.
 *
 * A wait costs a confirmed read of the catalog and of each shard. The callers that arrive during one
 * share the next.
 */
import { deadline } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { KvError } from '@ds/kv';
import { flushAllOutboxes } from '@ds/raft-store/internal';
import { messageOf, until } from '../../member/polling.ts';
import { hashOfStore } from '../transaction-outbox.ts';
import type { StoreHost } from './host.ts';

/** Two in a row end before a client's request times out. */
const TIMEOUT_MS = 1_750;
const ALL_STORES = '';

export class RelayWaits {
  readonly #host: StoreHost;
  readonly #waits = new Map<string, { running: Promise<void>; next?: Promise<void> }>();

  constructor(host: StoreHost) {
    this.#host = host;
  }

  /**
   * @param hash see `hashOfStore`; undefined for all stores
   * @throws {KvError} `KV_UNAVAILABLE` if a store does not confirm that in time
   */
  untilRelayed(hash: string | undefined, signal: AbortSignal): Promise<void> {
    const key = hash ?? ALL_STORES;
    const wait = this.#waits.get(key);
    const begin = (): Promise<void> => this.#begin(key);
    // The running wait may have asked a shard before the caller's transaction committed.
    return orAborted(wait ? (wait.next ??= wait.running.then(begin, begin)) : begin(), signal);
  }

  #begin(hash: string): Promise<void> {
    const running = this.#flush(hash).finally(() => {
      if (this.#waits.get(hash)?.next === undefined) this.#waits.delete(hash);
    });
    this.#waits.set(hash, { running });
    return running;
  }

  async #flush(hash: string): Promise<void> {
    const host = this.#host;
    const { catalog, closed } = host;
    const { clock } = host.parts;
    using limit = deadline(clock, TIMEOUT_MS, closed);
    const { signal } = limit;
    const waiting = new Set(['the catalog of stores']);
    const flush = async (name: string, id: string): Promise<void> => {
      const opened = () => host.hosted(id)?.raft?.store;
      const isDropped = (): boolean => catalog.stores.get(name)?.id !== id;
      waiting.add(`store '${name}'`);
      await until(clock, signal, () => isDropped() || opened() !== undefined);
      // A drop has relayed the store's work, or has reported its loss.
      if (!isDropped()) {
        await flushAllOutboxes(opened()!.router, signal).catch((error: unknown) => {
          if (!isDropped()) throw error;
        });
      }
      waiting.delete(`store '${name}'`);
    };
    try {
      await host.started(signal);
      await catalog.sync(signal);
      waiting.clear();
      const stores = [...catalog.stores.values()].filter(
        ({ name, config, isReady }) =>
          config !== undefined && isReady && (hash === ALL_STORES || hashOfStore(name) === hash),
      );
      await Promise.all(stores.map(({ name, id }) => flush(name, id)));
    } catch (cause) {
      closed.throwIfAborted();
      const why = signal.aborted ? `within ${TIMEOUT_MS} ms` : `(${messageOf(cause)})`;
      const message = `${[...waiting].join(', ')} did not confirm that the work of transactions has been relayed ${why}; see stores.status()`;
      throw new KvError('KV_UNAVAILABLE', message, { cause });
    }
  }
}
