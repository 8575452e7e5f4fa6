import { expect, it } from 'vitest';
import type { BatchOperation } from '../../src/index.ts';
import { openManualCluster } from '../manual-cluster.ts';

it('a key with a TTL expires unless it is written again', async () => {
  const { a, pass, settled } = await openManualCluster();
  const keys = async () => (await settled(a.entries('ttl/'))).map(({ key }) => key);
  for (const key of ['gone', 'kept', 'renewed']) {
    await settled(a.put(`ttl/${key}`, 1, { ttlMs: 2_000 }));
  }
  await settled(a.put('ttl/kept', 2));
  await settled(a.put('ttl/renewed', 2, { ttlMs: 60_000 }));
  const late = settled(a.put('ttl/kept', 3, { ttlMs: 1, ifVersion: 0 }));
  await expect(late).rejects.toMatchObject({ code: 'CLUSTER_CONFLICT', key: 'ttl/kept' });
  await pass(1_500);
  expect(await keys()).toHaveLength(3);
  await pass(2_500);
  expect(await keys()).toEqual(['ttl/kept', 'ttl/renewed']);
});

it('a batch applies all of its operations or none', async () => {
  const { group, a, settled } = await openManualCluster();
  const client = group.connect();
  const ifVersion = await settled(a.put('x/from', 5));
  const move: BatchOperation[] = [
    { type: 'put', key: 'x/to', value: 5 },
    { type: 'delete', key: 'x/from', ifVersion },
  ];
  const checked = client.batch([...move, { type: 'check', key: 'started', ifVersion: 0 }]);
  await expect(settled(checked)).rejects.toMatchObject({
    code: 'CLUSTER_CONFLICT',
    key: 'started',
  });
  const former = await settled(a.lock('job', (held) => held));
  const fenced = settled(client.batch(move, { fence: former }));
  await expect(fenced).rejects.toMatchObject({ code: 'CLUSTER_LOCK_LOST' });
  expect(await settled(a.entries('x/'))).toEqual([{ key: 'x/from', value: 5, version: ifVersion }]);
  const version = await settled(a.lock('job', (fence) => client.batch(move, { fence })));
  expect(await settled(a.entries('x/'))).toEqual([{ key: 'x/to', value: 5, version }]);
  const again = settled(a.lock('job', (fence) => client.batch(move, { fence })));
  await expect(again).rejects.toMatchObject({ key: 'x/from', version: 0 });
});

it('a batch that would protect nothing or is too large is rejected', async () => {
  const { a } = await openManualCluster();
  const bad = (operation: object) => a.batch([operation as BatchOperation]);
  await expect(bad({ type: 'check', key: 'k' })).rejects.toThrow('must have ifVersion');
  await expect(bad({ type: 'delete', key: 'k', ifVersion: undefined })).rejects.toThrow(
    'undefined',
  );
  for (const value of [undefined, new Uint8Array(1_000_001)]) {
    await expect(bad({ type: 'put', key: 'k', value })).rejects.toThrow(
      'batch: operation 0: the value',
    );
  }
  const half = { type: 'put', key: 'k', value: new Uint8Array(500_000) } as const;
  await expect(a.batch([half, half])).rejects.toThrow('split it into several batches');
});
