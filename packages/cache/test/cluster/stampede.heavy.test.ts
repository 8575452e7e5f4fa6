/**
 * Cache stampede: many callers on many nodes miss one key concurrently. One node loads it, and
 * another takes over if that node crashes.
 */
import { sleep } from '@ds/clock';
import { type NodeEnvironment, World } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { ClusterCache } from '../../src/cluster.ts';
import { SmallCluster } from './small-cluster.ts';

const NODES = ['a', 'b', 'c', 'd', 'e'];
const CALLERS = 2_000;
const LEASE_MS = 1_000;
const LOAD_MS = 100;

interface Load {
  readonly node: string;
  readonly atMs: number;
}

interface Herd {
  readonly world: World;
  readonly loads: Load[];
  readonly answers: string[];
}

/** Starts all callers as soon as the key's owner, 'a', begins serving. */
async function stampede(): Promise<Herd> {
  const world = new World({ seed: 1 });
  const loads: Load[] = [];
  const answers: string[] = [];
  const view = { epoch: 1, nodes: NODES, ownerOf: () => ({ node: 'a' }) };
  const open = async ({ self, transport, clock, random }: NodeEnvironment): Promise<void> => {
    const times = { leaseMs: LEASE_MS, viewLagMs: 100 };
    const ports = { transport, clock, random, view: () => view };
    const cache = new ClusterCache<string>({ maxEntries: 100, ...ports, ...times });
    const load = async (): Promise<string> => {
      loads.push({ node: self, atMs: world.now });
      await sleep(clock, LOAD_MS);
      return `from ${self}`;
    };
    // The owner comes a little later, so that another node loads.
    await sleep(clock, self === 'a' ? 210 : 200);
    for (let n = 0; n < CALLERS; n += 1) {
      void cache.fetch('key', load).then((value) => answers.push(value));
    }
  };
  for (const id of NODES) world.addNode(id, open);
  await world.runUntil(() => loads.length > 0, { withinMs: 1_000 });
  return { world, loads, answers };
}

describe('10,000 callers on five nodes miss one key concurrently', () => {
  it('and it is loaded once', async () => {
    const { world, loads, answers } = await stampede();
    await world.runUntil(() => answers.length === 5 * CALLERS, { withinMs: 5_000 });
    expect(loads).toHaveLength(1);
    expect(new Set(answers).size).toBe(1);
  });

  it('and if the loading node crashes, exactly one other loads it', async () => {
    const { world, loads, answers } = await stampede();
    const [{ node, atMs }] = loads as [Load];
    expect(node).not.toBe('a');
    await world.runFor(20);
    world.crash(node);
    await world.runUntil(() => answers.length === 4 * CALLERS, { withinMs: 5_000 });
    expect(loads).toHaveLength(2);
    expect(loads[1]!.atMs - atMs).toBeGreaterThanOrEqual(LEASE_MS);
  });
});

it('callers with a tag each cause one reload together, and the value gets every tag', async () => {
  const cluster = new SmallCluster();
  await cluster.world.runFor(2 * LEASE_MS);
  const cache = cluster.cache<number>('b');
  let loads = 0;
  const fetches = Array.from({ length: 50 }, (_, nth) =>
    cache.fetch('key', () => ++loads, { tags: [`cart ${nth}`] }),
  );
  await cluster.done(Promise.all(fetches));
  expect([loads, cache.get('key')]).toEqual([2, 2]);
  await cluster.done(cluster.cache('c').deleteTag('cart 37'));
  expect(cache.get('key')).toBeUndefined();
});

it('a burst of misses on different keys does not bypass the cache', async () => {
  // More than the 4,096 requests that a transport's exchange admits by default.
  const keys = Array.from({ length: 5_000 }, (_, nth) => `product ${nth}`);
  const cluster = new SmallCluster({ maxEntries: keys.length });
  await cluster.world.runFor(2 * LEASE_MS);
  let loads = 0;
  for (const node of ['b', 'c']) {
    const cache = cluster.cache<number>(node);
    await cluster.done(Promise.all(keys.map((key) => cache.fetch(key, () => ++loads))));
  }
  expect(loads).toBe(keys.length);
});
