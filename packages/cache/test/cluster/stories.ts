/** Scripted interleavings that random runs rarely produce. */
import { SETTLED_MS, SmallCluster } from './small-cluster.ts';

/**
 * A node is partitioned during a load. The key is then written and deleted elsewhere, and a new
 * caller arrives at that node. Returns the violation, if any.
 */
export async function lateCaller(): Promise<string | undefined> {
  const cluster = new SmallCluster();
  const { world } = cluster;
  await world.runFor(SETTLED_MS);
  const cache = cluster.cache<number>('b');
  let finish: (value: number) => void = () => {};
  const early = cache.fetch('key', () => {
    return new Promise((resolve) => {
      finish = resolve;
    });
  });
  await world.runFor(10);
  world.partition([['a', 'c'], ['b']]);
  await cluster.done(cluster.cache('c').delete('key'));
  const late = cache.fetch('key', () => 2);
  await world.runFor(10);
  finish(1);
  await cluster.done(early);
  const value = await cluster.done(late);
  return value === 2 ? undefined : `a caller after the deletion got ${value}`;
}
