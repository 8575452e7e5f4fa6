/** A backup needs a majority of the voters, but may take any time while it has one. */
import { expect, it } from 'vitest';
import { backupStores } from '../../src/admin.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

async function sizeOf(chunks: AsyncIterable<Uint8Array>): Promise<number> {
  let bytes = 0;
  for await (const chunk of chunks) bytes += chunk.length;
  return bytes;
}

it('a backup fails without a quorum, but not because it is read slowly', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  await cluster.run(a.put('key', 'value'));
  await cluster.run(a.store('s', { topology: 'multi-leader' }));
  const size = await cluster.run(sizeOf(a.backup()));
  const [slow, interrupted] = [a.backup(), backupStores(a)].map((backup) => {
    const chunks = backup[Symbol.asyncIterator]();
    return { first: chunks.next(), rest: { [Symbol.asyncIterator]: () => chunks } };
  });
  const [first] = await cluster.run(Promise.all([slow!.first, interrupted!.first]));
  for (const id of ['b', 'c']) cluster.world.crash(id);

  const backups = [a.backup(), backupStores(a), interrupted!.rest];
  const failures = await cluster.run(Promise.allSettled(backups.map(sizeOf)));
  const reason = { code: 'CLUSTER_TIMEOUT', message: expect.stringContaining('majority') };
  expect(failures).toMatchObject(backups.map(() => ({ reason })));
  expect(first.value.length + (await cluster.run(sizeOf(slow!.rest)))).toBe(size);
});
