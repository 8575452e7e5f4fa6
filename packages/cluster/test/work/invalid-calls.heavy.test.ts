import { saga } from '@ds/saga';
import { expect, it } from 'vitest';
import { openQueue, openSagas, openTopic } from '../../src/services.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

it('an invalid call aborts its transaction, although nothing awaits it', async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const member = await cluster.member('a');
  const shop = await cluster.run(member.store('shop', { topology: 'raft' }, { encoding: 'json' }));
  const queue = await cluster.run(openQueue(member, 'mails'));
  const topic = await cluster.run(openTopic(member, 'events'));
  const ship = saga<unknown>('ship').signal('paid');
  const sagas = await cluster.run(openSagas(member, [ship]));
  const calls: Record<string, (transaction: object) => Promise<unknown>> = {
    add: (transaction) => queue.add(1n, { transaction }),
    'add with an unknown option': (transaction) => queue.add(1, { transaction, x: 1 } as never),
    addMany: (transaction) => queue.addMany([{ data: 1 }, { data: 1n }], { transaction }),
    publish: (transaction) => topic.publish({ value: 1n }, { transaction }),
    start: (transaction) => sagas.start(ship, '', 1, { transaction }),
    startByName: (transaction) => sagas.startByName('ship', 's', 1n, { transaction }),
    signal: (transaction) => sagas.signal('s', 'paid', 1n, { transaction }),
    signalWithStart: (transaction) =>
      sagas.signalWithStart(ship, 's', { name: 'paid', payload: 1n, transaction }),
  };
  for (const [name, call] of Object.entries(calls)) {
    const placing = shop.transaction((tx) => {
      void tx.put(name, 1);
      void call(tx);
    });
    await expect(cluster.run(placing), name).rejects.toThrow(/^(add|publish|start|signal)/);
  }

  await cluster.run(queue.add('job'));
  const completing = new Promise((resolve) => {
    queue.work((_, { complete }) => {
      const storing = shop.transaction((transaction) => {
        void transaction.put('complete', 1);
        void complete({ transaction, x: 1 } as never);
      });
      return storing.then(resolve, resolve);
    });
  });
  expect(await cluster.run(completing)).toBeInstanceOf(TypeError);
  expect((await cluster.run(shop.range())).entries).toEqual([]);
});
