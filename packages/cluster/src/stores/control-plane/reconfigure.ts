/** Changes the configuration of a Raft store's shards in one step, outside an alteration. */
import { type Config, configureShards } from '@ds/raft-store/internal';
import type { StoreRecord } from '../catalog-records.ts';
import type { StoreHost } from '../host/host.ts';

/**
 * As in an alteration, the configuration is recorded before any shard gets it. An alteration that
 * begins meanwhile builds on it, and installs a later one.
 * @param changeOf returns undefined to only finish a change that is pending
 */
export async function reconfigure(
  host: StoreHost,
  { name, id }: Pick<StoreRecord, 'name' | 'id'>,
  changeOf: (store: StoreRecord) => Partial<Config> | undefined,
  signal: AbortSignal,
): Promise<void> {
  const { catalog } = host;
  const propose = (store: StoreRecord | undefined): StoreRecord | undefined => {
    if (store?.id !== id || store.config === undefined || store.alteration) return store;
    const latest = store.pending ?? store.config;
    const change = changeOf(store);
    return change
      ? { ...store, pending: { ...latest, ...change, epoch: latest.epoch + 1 } }
      : store;
  };
  await catalog.updateStore(name, propose, signal);

  const store = catalog.stores.get(name);
  const pending = store?.id === id && !store.alteration ? store.pending : undefined;
  const raft = host.hosted(id)?.raft;
  if (pending === undefined || raft === undefined) return;
  await configureShards(raft.store, store!.shards.length, pending, signal);

  const confirm = (latest: StoreRecord | undefined): StoreRecord | undefined =>
    latest?.id === id && latest.pending?.epoch === pending.epoch
      ? { ...latest, config: pending, pending: undefined }
      : latest;
  await catalog.updateStore(name, confirm, signal);
}
