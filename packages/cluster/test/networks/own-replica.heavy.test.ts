import { expect, it } from 'vitest';
import * as storesModule from '../../src/stores/client/client-stores.ts';
import { connectSimulated } from '../simulated-member.ts';
import { Network, THREE } from './network.ts';

it.each(['member', 'thread'])(
  'a %s is served by its own replicas while the others are silent',
  async (id) => {
    await using network = new Network(THREE);
    await network.started();
    const { world } = network;
    // The application of a threaded member is a client that has the member's name.
    world.addNode('thread', (node) =>
      connectSimulated(node, undefined, { self: 'a', storesModule }),
    );
    const cluster = await network.member(id === 'member' ? 'a' : id);
    const options = { encoding: 'text' } as const;
    const carts = await network.run(
      cluster.store('carts', { topology: 'multi-leader', shards: 4 }, options),
    );
    const prices = await network.run(cluster.store('prices', { topology: 'raft' }, options));
    await network.run(network.at('a').stores.promote('prices', 'b'));
    await network.run(prices.put('tea', '2'));
    await world.runFor(1_000);

    for (const other of ['b', 'c']) world.pause(other);
    const keys = Array.from({ length: 16 }, (_, i) => `cart/${i}`);
    const waitMs = await network.time(async () => {
      await Promise.all(keys.map((key) => carts.put(key, 'tea')));
      expect((await prices.get('tea', { consistency: 'stale' }))?.value).toBe('2');
    });
    expect(waitMs).toBeLessThan(200);
  },
);
