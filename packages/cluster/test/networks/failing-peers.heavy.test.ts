import { expect, it } from 'vitest';
import { exactly, Network, THREE } from './network.ts';

/** Every leader is on 'a', and returns there whenever it may. */
async function start(seed = 1) {
  const network = new Network(THREE, (self) => ({ zone: self, leaderZone: 'a' }), { seed });
  await network.started();
  const definition = { topology: 'raft' } as const;
  const store = await network.run(network.at('b').store('s', definition, { encoding: 'json' }));
  const leaders = () => [network.leaders().cluster, ...network.leaders().shards];
  await network.until(() => leaders().join() === 'a,a');
  const setLoss = (one: string, others: string[], loss: number) => {
    for (const other of others) {
      network.world.link(one, other).configure({ loss });
      network.world.link(other, one).configure({ loss });
    }
  };
  return { network, world: network.world, store, leaders, setLoss };
}

it('reads avoid a follower whose disk hangs, and return once it has recovered', async () => {
  const { network, world, store } = await start();
  await using _ = network;
  world.node('b').disk.configure({ sync: exactly(30_000) });
  let value = 0;
  const readMs = async () => {
    await network.run(store.put('k', ++value));
    await world.runFor(500);
    return network.time(async () => expect((await store.get('k'))?.value).toBe(value));
  };
  expect(await readMs()).toBeGreaterThan(2_000);
  for (let i = 0; i < 40; i += 1) expect(await readMs()).toBeLessThan(200);
  const stale = await network.run(store.get('k', { consistency: 'stale' }));
  expect(stale?.value).not.toBe(value);

  world.node('b').disk.configure({ sync: exactly(1) });
  for (let i = 0; i < 50; i += 1) await readMs();
  world.pause('a');
  expect(await network.time(() => store.get('k', { consistency: 'session' }))).toBeLessThan(50);
});

it.each([1, 2, 3])(
  'leadership leaves lossy links, and returns when they heal (seed %i)',
  async (seed) => {
    const { network, world, store, leaders, setLoss } = await start(seed);
    await using _ = network;
    setLoss('a', ['b', 'c'], 0.3);
    await world.runFor(30_000);
    for (let i = 0; i < 60; i += 1) {
      expect(leaders()).not.toContain('a');
      expect(await network.time(() => store.put('k', i))).toBeLessThan(2_000);
      await world.runFor(500);
    }
    setLoss('a', ['b', 'c'], 0);
    await world.runUntil(() => leaders().join() === 'a,a', { withinMs: 90_000 });
  },
);

it('a leader stays while only its link to one follower is lossy', async () => {
  const { network, world, leaders, setLoss } = await start();
  await using _ = network;
  setLoss('c', ['a', 'b'], 0.3);
  for (let i = 0; i < 80; i += 1) {
    await world.runFor(500);
    expect(leaders()).toEqual(['a', 'a']);
  }
});
