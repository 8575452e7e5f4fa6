/** A backup has the oldest format that can hold it, so that no older release restores only a part. */
import { expect, it } from 'vitest';
import { backupStores, verifyBackup } from '../../src/admin.ts';
import { STORES_MAGIC } from '../../src/member/state-backup/framing.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import { collect } from './contents.ts';

it('a backup has format 2 once one of its stores can have expiries', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  for (const [topology, version] of [
    ['leaderless', 1],
    ['single', 2],
  ] as const) {
    await cluster.run(a.store(topology, { topology }));
    for (const allowStale of [false, true]) {
      const backup = await cluster.run(collect(backupStores(a, { allowStale })));
      expect(Buffer.concat(backup).readUInt32BE(STORES_MAGIC.length)).toBe(version);
      expect((await verifyBackup(backup)).stores.map(({ name }) => name)).toContain(topology);
    }
  }
});
