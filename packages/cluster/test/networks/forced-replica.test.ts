import { expect, it } from 'vitest';
import { FIVE, Network } from './network.ts';

it('a forced replica that missed an alteration serves the new layout and its new index', async () => {
  await using network = new Network(FIVE);
  await network.started();
  const { world } = network;
  const options = { encoding: 'json' } as const;
  await network.run(network.at('a').store('s', { topology: 'raft', shards: 2 }, options));
  const replicas = (await network.run(network.at('a').stores.list()))[0]!.shards[0]!.members;
  const [survivor, ...lost] = replicas as [string, ...string[]];
  const operator = network.at(FIVE.find((id) => !replicas.includes(id))!);
  const store = await network.run(operator.store('s', undefined, options));
  const keys = Array.from({ length: 12 }, (_, i) => `key/${i}`);
  await network.run(store.batch(keys.map((key) => ({ type: 'put', key, value: { n: 1 } }))));
  await world.runFor(500);

  world.crash(survivor);
  await world.runFor(4_000);
  const indexes = { byN: { fields: ['n'], scope: 'local' } } as const;
  await network.run(operator.stores.alter('s', { shards: 1, indexes }));
  world.restart(survivor);
  for (const id of lost) world.crash(id);
  await world.runFor(5_000);
  for (const id of lost) await network.run(operator.remove(id));
  await network.run(operator.stores.promote('s', survivor, { force: true }));
  await world.runFor(2_000);

  const { entries: kept } = await network.run(store.range({}));
  expect(kept.length).toBeGreaterThan(0);
  expect((await network.run(store.query('byN', {}))).entries).toHaveLength(kept.length);
  await network.run(Promise.all(keys.map((key) => store.put(key, { n: 2 }))));
  expect((await network.run(store.range({}))).entries).toHaveLength(keys.length);
});
