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

/**
 * A node loses its view, and then a key moves to a node that this view did not have. The first node
 * deletes the key's tag. Returns the violation, if any.
 */
export async function lapsedView(): Promise<string | undefined> {
  const cluster = new SmallCluster();
  const { world } = cluster;
  cluster.view = { epoch: 2, nodes: ['a'], ownerOf: () => ({ node: 'a' }) };
  await world.runFor(SETTLED_MS);

  cluster.views.set('b', undefined);
  cluster.view = { epoch: 3, nodes: ['a', 'c'], ownerOf: () => ({ node: 'c' }) };
  await world.runFor(2 * SETTLED_MS);
  await cluster.done(cluster.cache('c').fetch('key', () => 1, { tags: ['tag'] }));

  const [deletion] = await cluster.done(Promise.allSettled([cluster.cache('b').deleteTag('tag')]));
  const isStale = deletion.status === 'fulfilled' && cluster.cache('c').get('key') !== undefined;
  return isStale ? 'the value outlived the confirmed deletion of its tag' : undefined;
}
