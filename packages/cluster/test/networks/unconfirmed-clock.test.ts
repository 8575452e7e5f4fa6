import { expect, it } from 'vitest';
import { AgreedClock } from '../../src/member/network/agreed-clock.ts';
import { Network, THREE } from './network.ts';

it('a member that boots alone with a clock that is ahead deletes no key', async () => {
  await using network = new Network(THREE);
  await network.started();
  const { world } = network;
  await network.run(network.at('a').store('s', { topology: 'single' }));
  const host = network.leaders().shards[0]!;
  const others = THREE.filter((id) => id !== host);
  const store = await network.run(network.at(others[0]!).store('s'));
  await network.run(store.put('session', 'open', { ttlMs: 3_600_000 }));
  await world.runFor(1_000);

  world.crash(host);
  world.node(host).clock.step(7_200_000);
  world.partition([[host], others]);
  world.restart(host);
  await world.runFor(5_000);
  expect(network.leaders().shards).toEqual([host]);
  world.heal();
  await world.runFor(3_000);
  expect(await network.run(store.get('session'))).toBeDefined();
});

it('of two members that disagree, only the one that is behind may delete', () => {
  const isConfirmed = (peerMs: number): boolean => {
    const local = { now: () => 60_000, monotonic: () => 0, setTimer: () => ({ cancel() {} }) };
    const clock = new AgreedClock(local, 'a');
    clock.observe('b', peerMs, 0);
    clock.compare(['a', 'b']);
    return clock.isConfirmed;
  };
  expect([0, 60_000, 120_000].map(isConfirmed)).toEqual([false, true, true]);
});
