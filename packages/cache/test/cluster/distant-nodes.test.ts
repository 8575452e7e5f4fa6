/** A cluster cache with default options, whose nodes are far apart or misnamed. */
import { World } from '@ds/sim';
import { expect, it } from 'vitest';
import { ClusterCache } from '../../src/cluster.ts';

async function threeNodes(roundTripMs: number, nodes: readonly string[]) {
  const world = new World({
    seed: 1,
    network: { delay: { kind: 'constant', ms: roundTripMs / 2 } },
  });
  const view = { epoch: 1, nodes, ownerOf: () => ({ node: nodes[0]! }) };
  const problems: string[] = [];
  const onProblem = (problem: string) => void problems.push(problem);
  for (const id of ['a', 'b', 'c']) {
    world.addNode(id, ({ transport, clock, random }) => {
      return new ClusterCache({ maxEntries: 10, view, transport, clock, random, onProblem });
    });
  }
  await world.runFor(6_000);
  const cache = (id: string) => world.node<ClusterCache<number>>(id).handle;
  const within = async <T>(withinMs: number, work: Promise<T>): Promise<T> => {
    let isSettled = false;
    const settled = Promise.allSettled([work]).then(() => (isSettled = true));
    await world.runUntil(() => isSettled, { withinMs });
    await settled;
    return work;
  };
  return { world, cache, within, problems };
}

it.each([220, 400, 600])(
  'it loads once and stays coherent at a round trip of %i ms',
  async (ms) => {
    const { world, cache, within, problems } = await threeNodes(ms, ['a', 'b', 'c']);
    let loads = 0;
    const fetchAll = () => Promise.all(['b', 'c'].map((id) => cache(id).fetch('k', () => ++loads)));
    expect(await within(2 * ms + 50, fetchAll())).toEqual([1, 1]);
    // The leases are renewed without a gap.
    for (let i = 0; i < 100; i += 1) {
      await world.runFor(100);
      expect([cache('b').get('k'), cache('c').get('k')]).toEqual([1, 1]);
    }
    await within(2 * ms + 50, cache('b').delete('k'));
    expect(cache('c').get('k')).toBeUndefined();
    expect(await within(2 * ms + 50, fetchAll())).toEqual([2, 2]);
    expect(problems).toEqual([]);
  },
);

it('a view with other names than the transport is reported once', async () => {
  const { cache, within, problems } = await threeNodes(2, ['node-a', 'node-b', 'node-c']);
  for (const key of ['k', 'l'])
    await within(
      5_000,
      cache('b').fetch(key, () => 1),
    );
  expect(problems).toEqual([
    expect.stringMatching(/'node-a' has never been connected.*not cached/),
  ]);
});

it('an owner that joins late gets time to connect before it is reported', async () => {
  const { world, cache, problems } = await threeNodes(2, ['d', 'a', 'b', 'c']);
  const values: Promise<number>[] = [];
  const fetchFor = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      values.push(cache('b').fetch('k', () => 1));
      await world.runFor(1_000);
    }
  };
  await fetchFor(4);
  expect(problems).toEqual([]);
  await fetchFor(10);
  expect(problems).toEqual([expect.stringMatching(/'d' has never been connected/)]);
  await world.runFor(5_000);
  expect(new Set(await Promise.all(values))).toEqual(new Set([1]));
});

it('an owner that has crashed is not reported as misnamed', async () => {
  const { world, cache, within, problems } = await threeNodes(2, ['a', 'b', 'c']);
  world.crash('a');
  await within(
    5_000,
    cache('b').fetch('k', () => 1),
  );
  expect([cache('b').status().loadsAlone, problems]).toEqual([1, []]);
});
