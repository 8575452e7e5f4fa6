import { saga } from '@ds/saga';
import { expect, it } from 'vitest';
import { openSagas } from '../../src/services.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const JSON_VALUES = { encoding: 'json' } as const;

it('each committed signal reaches its saga once and in order, although three workers apply it', async () => {
  await using cluster = new SimulatedCluster();
  const received = new Map<string, number>();
  const tally = saga<number>('tally')
    .signal<'item', number>('item')
    .step('note', {
      run: ({ input: round, results }) => void received.set(String(round), results.item!),
      compensate: () => {},
    })
    .continueAsNew(({ input }) => input + 1);
  for (const id of 'abc') await cluster.run(openSagas(await cluster.member(id), [tally]));
  const client = await cluster.connect('x');
  const sagas = await cluster.run(openSagas(client, []));
  const shop = await cluster.run(
    client.store('shop', { topology: 'raft', shards: 2 }, JSON_VALUES),
  );
  const send = (item: number, isAbandoned = false) =>
    shop.transaction(async (tx) => {
      await tx.put(`item/${item}`, item);
      await sagas.signalWithStart('tally', 't', {
        input: 0,
        name: 'item',
        payload: item,
        transaction: tx,
      });
      if (isAbandoned) throw new Error('abandoned');
    });
  for (let item = 0; item < 12; item += 1) {
    await expect(cluster.run(send(100 + item, true))).rejects.toThrow('abandoned');
    await cluster.run(send(item));
    if (item === 5) cluster.world.crash('a');
  }
  await cluster.until(() => received.size >= 12);
  await cluster.world.runFor(5_000);
  expect([...received]).toEqual(Array.from({ length: 12 }, (_, item) => [String(item), item]));
});

it('a saga starts with its record, and a request that it refuses is kept and reported', async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const member = await cluster.member('a');
  const ship = saga<string>('ship').signal<'paid', number>('paid');
  const sagas = await cluster.run(openSagas(member, [ship]));
  const shop = await cluster.run(member.store('shop', { topology: 'raft' }, JSON_VALUES));
  const shipOnce = async (paid: number) => {
    const run = await shop.transaction((tx) =>
      sagas.start(ship, 's', 'tea', { transaction: tx, reuseId: true }),
    );
    await shop.transaction((tx) => sagas.signal('s', 'paid', paid, { transaction: tx }));
    return run;
  };
  expect(await cluster.run((await cluster.run(shipOnce(4))).result())).toEqual({ paid: 4 });
  const again = await cluster.run(
    shop.transaction((tx) => sagas.start(ship, 's', 'tea', { transaction: tx, reuseId: true })),
  );
  const result = again.result();
  await cluster.run(shop.transaction((tx) => sagas.signal('s', 'paid', 5, { transaction: tx })));
  expect(await cluster.run(result)).toEqual({ paid: 5 });
  await cluster.run(
    shop.transaction((tx) => sagas.signal('unknown', 'paid', 1, { transaction: tx })),
  );
  await cluster.world.runFor(1_000);
  expect(await cluster.run(sagas.result('s'))).toEqual({ paid: 5 });
  expect(await cluster.run(member.journal.head('saga-refused/requests'))).toBe(1);
  expect(cluster.alerts).toEqual([expect.stringContaining("there is no saga 'unknown'")]);
});
