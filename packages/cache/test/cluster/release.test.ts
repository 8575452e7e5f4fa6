/** A new owner confirms deletions as soon as the previous owners have released their keys. */
import { expect, it } from 'vitest';
import * as stories from './release-stories.ts';
import { LEASE_MS } from './small-cluster.ts';

it.each([
  ['answers', false, 0, LEASE_MS / 5],
  ['is dead', true, LEASE_MS, 2 * LEASE_MS],
])('a deletion after a move, if the previous owner %s', async (_, isDead, leastMs, mostMs) => {
  const cluster = await stories.settledCluster();
  const { world } = cluster;
  await cluster.done(cluster.cache('c').fetch('key', () => 1));
  if (isDead) world.crash('a');
  cluster.view = stories.ownedBy('b', 2, ['b', 'c']);

  const startMs = world.now;
  await cluster.done(cluster.cache('b').delete('key'));
  expect(cluster.cache('c').get('key')).toBeUndefined();
  expect(world.now - startMs).toBeGreaterThan(leastMs);
  expect(world.now - startMs).toBeLessThan(mostMs);
});

it.each([
  stories.reachableSharer,
  stories.unreachableSharer,
  stories.laggingOwner,
  stories.ownerOfAnEarlierView,
  stories.restartedOwner,
  stories.lateRenewal,
  stories.lateValue,
  stories.replacedLease,
])('no deleted value is served after a move: %o', async (story) => {
  expect(await story()).toBeUndefined();
});
