import { expect, it } from 'vitest';
import { exactly, FIVE, Network, THREE } from './network.ts';

it('a client goes around a silent link to the leader, although its transport still reports it as up', async () => {
  await using network = new Network(THREE, undefined, { network: { detect: exactly(60_000) } });
  await network.started();
  const client = await network.client('client');
  const store = await network.run(client.store('s', { topology: 'raft' }, { encoding: 'json' }));
  await network.run(store.increment('count', 1));

  network.cut('client', network.leaders().shards[0]!);
  const slow: number[] = [];
  for (let second = 0; second < 40; second += 1) {
    const waitMs = await network.time(() => store.increment('count', 1));
    if (waitMs > 1_000) slow.push(Math.round(waitMs / 1_000));
    await network.world.runFor(1_000);
  }
  // It tries the link again after 15 s, and then avoids it for 30 s.
  expect(slow).toEqual([5, 5]);
  expect((await network.run(store.get('count')))?.value).toBe(41);
});

it('a client finds its one working link without waiting for each of the others', async () => {
  await using network = new Network(FIVE);
  await network.started();
  const client = await network.client('client');
  await network.run(client.put('k', 0));

  // The last in the client's round-robin order.
  const working = FIVE.at(FIVE.indexOf(network.leaders().cluster!) - 1);
  for (const id of FIVE) if (id !== working) network.cut('client', id);
  expect(await network.time(() => client.put('k', 1))).toBeLessThan(4_500);
  expect(await network.time(() => client.get('k'))).toBeLessThan(100);
});
