/** The cut of a sharded Raft store whose commits are slow, or whose coordinator dies. */
import { sleep } from '@ds/clock';
import { expect, it } from 'vitest';
// @boundaries-ignore the test reaches into the store's protocol
import { takeCut } from '../../../raft-store/src/coordinator/cut.ts';
import { backupStores } from '../../src/admin.ts';
import { visitBackup } from '../../src/operator/backup/verify-backup.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { textOf } from './contents.ts';

async function start(cluster: SimulatedCluster, syncMs: number) {
  const [a, b] = [await cluster.member('a'), await cluster.member('b')];
  const store = await cluster.run(b.store('s', { topology: 'raft', splitAt: ['m'] }));
  /** Writes one key of each shard. */
  const writePair = (name: string) =>
    store.batch(['a', 'z'].map((side) => ({ type: 'put', key: side + name, value: 'v' })));
  await cluster.run(writePair('first'));
  const sync = { minMs: 0.8 * syncMs, meanMs: syncMs, maxMs: 1.2 * syncMs };
  for (const { disk } of cluster.world.nodes) disk.configure({ sync });
  const host = await cluster.run(storeHostOf(a));
  const { router } = host.hosted(host.catalog.stores.get('s')!.id)!.raft!.store;
  return { a, router, store, writePair };
}

it('a backup under load is one instant while writes take seconds', async () => {
  await using cluster = new SimulatedCluster();
  const { a, writePair } = await start(cluster, 500);
  let isLoaded = true;
  const write = async (writer: string): Promise<void> => {
    for (let count = 0; isLoaded; count += 1) {
      // These disks stall for seconds, so a write may time out.
      await writePair(`${writer}${count}`).catch(({ code }) =>
        expect(['KV_UNAVAILABLE', 'KV_UNCERTAIN']).toContain(code),
      );
    }
  };
  const writers = Promise.all([...'pqr'].map(write));
  await cluster.world.runFor(5_000);
  const keys: string[] = [];
  const backup = visitBackup(backupStores(a), (_, records) =>
    keys.push(...records.map(({ key }) => textOf(key))),
  );
  await cluster.run(backup);
  isLoaded = false;
  await cluster.run(writers);
  const namesOn = (side: string) => keys.flatMap((key) => (key[0] === side ? key.slice(1) : []));
  expect(namesOn('a').length).toBeGreaterThan(1);
  expect(namesOn('a')).toEqual(namesOn('z'));
});

it('a timeout raises the limit, and renewed barriers outlast their lease', async () => {
  await using cluster = new SimulatedCluster();
  const { router } = await start(cluster, 1);
  let snapshots = 0;
  const snapshotOf = async (_shard: number, signal: AbortSignal) => {
    snapshots += 1;
    await sleep(router.clock, 2_700, signal);
    return { close: async () => {} };
  };
  const { pausedMs } = await cluster.run(
    takeCut([{ router, snapshotOf }], new AbortController().signal),
  );
  expect(pausedMs).toBeGreaterThan(2_700);
  // Two attempts at the measured latency and three at doubled ones, each with a probe, on two shards.
  expect(snapshots).toBe(20);
});

// The coordinator also leads a shard, so the bounds include a failover.
it.each([
  { syncMs: 1, withinMs: 4_000 },
  { syncMs: 300, withinMs: 9_000 },
])(
  'writes resume within $withinMs ms of the death of a coordinator',
  async ({ syncMs, withinMs }) => {
    await using cluster = new SimulatedCluster();
    const { world } = cluster;
    const { router, store } = await start(cluster, syncMs);
    let snapshots = 0;
    // The first snapshot of each shard precedes the barriers. The second never ends.
    const snapshotOf = () =>
      ++snapshots <= 2 ? Promise.resolve({ close: async () => {} }) : new Promise<never>(() => {});
    void Promise.allSettled([takeCut([{ router, snapshotOf }], new AbortController().signal)]);
    await cluster.until(() => snapshots === 4);
    await world.runFor(600);
    world.crash('a');
    const crashedAtMs = world.now;
    await cluster.run(Promise.all(['a', 'z'].map((key) => store.put(key, 'v'))));
    expect(world.now - crashedAtMs).toBeGreaterThan(1_000);
    expect(world.now - crashedAtMs).toBeLessThan(withinMs);
  },
);
