/**
 * Gives the indexes of a store without a cluster the entries of null elements, if it was created
 * without them. In a cluster, an alteration does that (driver.ts).
 *
 * 1. Configure every shard to maintain the entries, with `needsBackfill`.
 * 2. Backfill the indexes.
 * 3. Configure every shard without `needsBackfill`, so that queries for null are answered.
 *
 * There is no record of the progress. Each configuration follows from the one before it, so an
 * epoch has one content whichever member installs it, and a backfill can be repeated. After a crash
 * or an election, the next leader of shard 0 therefore starts again from the shards' latest.
 */
import type { Config } from '../format/config.ts';
import type { RaftStore } from '../raft-store.ts';
import { asBackfilled, lacksNullElements, withNullElements } from './configuration.ts';
import { ShardWork } from './shard-work.ts';

export async function repairIndexes(store: RaftStore, signal: AbortSignal): Promise<void> {
  const { router } = store;
  const work = new ShardWork(store, signal);
  const shards = Array.from({ length: router.config.layout.shards }, (_, shard) => shard);
  const install = async (config: Config): Promise<void> => {
    await Promise.all(shards.map((shard) => work.configure(shard, config)));
    router.adopt(config);
  };

  const described = await Promise.all(shards.map((shard) => router.describe(shard)));
  const latest = described
    .map(({ config }) => config!)
    .reduce((newest, config) => (config.epoch > newest.epoch ? config : newest));
  const upgraded = withNullElements(latest);
  const config = upgraded === latest ? latest : { ...upgraded, epoch: latest.epoch + 1 };
  await install(config);
  if (!lacksNullElements(config)) return;

  const ignoreProgress = async (): Promise<void> => {};
  for (const index of config.indexes.filter(({ needsBackfill }) => needsBackfill)) {
    if (index.scope === 'global') await work.backfillGlobal(index, '', ignoreProgress);
    for (const shard of index.scope === 'local' ? shards : []) {
      await work.backfillLocal(shard, config, index, '', ignoreProgress);
    }
  }
  await install({ ...asBackfilled(config), epoch: config.epoch + 1 });
}
