/** Processes that compete for one key of a store that has had a transaction. */
import { expect, it } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

it.each([1, 2])(
  'a process that writes a key without pause starves no other (shards: %i)',
  async (shards) => {
    await using cluster = new SimulatedCluster();
    const stores = [];
    for (const id of 'abc') {
      const member = await cluster.member(id);
      stores.push(await cluster.run(member.store('s', { topology: 'single-leader', shards })));
    }
    const client = await cluster.run((await cluster.connect('x')).store('s'));
    await cluster.run(client.transaction((tx) => tx.get('k')));
    for (const id of 'abc') cluster.world.slow(id, 4);

    const counts = [0, 0, 0, 0];
    const writers = [...stores, client].map(async (store, i) => {
      for (; Math.min(...counts) < 4; counts[i]! += 1) await store.put('k', `${i}`);
    });
    await cluster.run(Promise.all(writers));

    // The requests to yield stay in the store, but neither recovery nor a scan sees them.
    await cluster.run((await cluster.member('a')).stores.repair('s'));
    const { entries } = await cluster.run(client.range());
    expect(entries.map(({ key }) => Buffer.from(key).toString())).toEqual(['k']);
  },
);
