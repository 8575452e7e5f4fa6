import { expect, it } from 'vitest';
import { exactly, Network, THREE } from './network.ts';

it('leadership stays away from a slow disk in the leader zone, and returns once it has recovered', async () => {
  await using network = new Network(THREE, (self) => ({ zone: self, leaderZone: 'a' }));
  await network.started();
  const { world } = network;
  const writer = network.at('b');
  const store = await network.run(writer.store('s', { topology: 'raft' }, { encoding: 'json' }));
  const leaders = (): unknown[] => [network.leaders().cluster, ...network.leaders().shards];
  await network.until(() => leaders().join() === 'a,a');
  const write = async (): Promise<void> => {
    await network.run(Promise.all([writer.put('k', 1), store.put('k', 1)]));
    await world.runFor(250);
  };

  world.node('a').disk.configure({ sync: exactly(400) });
  for (const endMs = world.now + 10_000; world.now < endMs;) await write();
  for (const endMs = world.now + 15_000; world.now < endMs; await write()) {
    expect(leaders()).not.toContain('a');
  }

  world.node('a').disk.configure({ sync: exactly(1) });
  await world.runFor(15_000);
  expect(leaders()).toEqual(['a', 'a']);
});
