/** What an operator can still do while one member's disk is full. */
import { expect, it } from 'vitest';
import { backupStores, verifyBackup } from '../../src/admin.ts';
import { overviewOf } from '../../src/operator/admin/overview.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const VALUE = 'x'.repeat(40_000);

it('the cluster serves, takes a backup and creates a store beside a full disk', async () => {
  await using cluster = new SimulatedCluster();
  const [a, b] = [await cluster.member('a'), await cluster.member('b')];
  const bank = await cluster.run(b.store('bank', { topology: 'raft', shards: 2 }));
  const carts = await cluster.run(b.store('carts', { topology: 'leaderless' }));
  const { disk } = cluster.world.node('a');
  disk.configure({ capacityBytes: disk.status().bytes });
  for (let i = 0; i < 30; i += 1) {
    // A put fails while the full member leads its shard, or when it hands over.
    await cluster.run(Promise.allSettled([bank.put(`k${i}`, VALUE), carts.put(`k${i}`, VALUE)]));
  }
  await cluster.world.runFor(3_000);
  await cluster.run(Promise.all([bank.put('last', VALUE), carts.put('last', VALUE)]));
  expect(a.stores.localStatus().flatMap(({ problems }) => problems)).toContainEqual(
    expect.objectContaining({ kind: 'disk-full' }),
  );
  const local = await cluster.run(a.store('bank'));
  expect(await cluster.run(local.get('last'))).toBeDefined();
  await cluster.run(local.put('through the full member', 'v'));
  for (const via of [b, a]) {
    const { stores } = await cluster.run(verifyBackup(backupStores(via)));
    for (const { records } of stores) expect(records).toBeGreaterThan(25);
  }

  const more = await cluster.run(b.store('more', { topology: 'raft' }));
  await cluster.run(more.put('k', 'v'));
  disk.configure({ capacityBytes: 2 ** 30 });
  await cluster.run(b.stores.settle());
  await cluster.world.runFor(10_000);
  const { stores } = await cluster.run(b.stores.status());
  expect(stores.flatMap(({ problems }) => problems)).toEqual([]);
});

it('status warns of a nearly full disk on any member, until it has space again', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  await cluster.run(a.store('s', { topology: 'raft' }));
  const { clock } = (await storeHostOf(a)).parts;
  const { disk } = cluster.world.node('b');
  const warningsAt = async (usedShare: number) => {
    disk.configure({ capacityBytes: Math.ceil(disk.status().bytes / usedShare) });
    await cluster.world.runFor(1_000);
    const overview = await cluster.run(overviewOf(a, clock, new AbortController().signal));
    expect(overview.problems).toEqual([]);
    return overview.warnings?.filter((warning) => warning.includes('disk'));
  };
  expect(await warningsAt(0.97)).toEqual([expect.stringMatching(/^b: its disk is nearly full/)]);
  expect(await warningsAt(0.5)).toEqual([]);
});
