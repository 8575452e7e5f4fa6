import { recordEvents } from '@ds/internal/channels';
import { expect, it, onTestFinished } from 'vitest';
import { Leaders } from './leaders.ts';

function leaders(): Leaders {
  const cluster = new Leaders();
  onTestFinished(() => cluster.close());
  return cluster;
}

it('each leader publishes a conflict between concurrent writes', async () => {
  const conflicts = recordEvents('ds:replication:conflict');
  const cluster = leaders();
  const [a, b] = [await cluster.start('a', ''), await cluster.start('b', '')];
  await Promise.all([a.put('both', '1'), a.put('one', '1'), b.put('both', '2')]);
  expect(conflicts).toEqual([]);
  a.setNeighbors(['b']);
  b.setNeighbors(['a']);
  await cluster.settle();
  const key = new TextEncoder().encode('both');
  expect(conflicts).toHaveLength(2);
  for (const node of 'ab') expect(conflicts).toContainEqual({ node, key, siblings: 2 });
});

it('a leader publishes the failure of its engine once', async () => {
  const errors = recordEvents('ds:replication:error');
  const cluster = leaders();
  const a = await cluster.start('a', '');
  cluster.stores.get('a')!.write = () => Promise.reject(new Error('I/O error'));
  for (const value of '12') await expect(a.put('key', value)).rejects.toThrow();
  expect(errors).toEqual([{ node: 'a', error: a.status().error }]);
});
