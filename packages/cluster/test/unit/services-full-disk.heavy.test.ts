/** The services in the cluster's journal, through a shortage of disk space. */
import { aggregate, projection } from '@ds/eventstore';
import { saga } from '@ds/saga';
import type { SimDisk } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { openEventStore, openQueue, openSagas, openTopic } from '../../src/services.ts';
import { MEMBERS } from '../simulated-member.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const PADDING = 'x'.repeat(3_000);

/** Each begins a shortage, and returns the function that ends it. */
const SHORTAGES: Readonly<Record<string, (disk: SimDisk) => () => void>> = {
  'a full disk': (disk) => {
    disk.configure({ capacityBytes: disk.status().bytes });
    return () => disk.configure({ capacityBytes: 2 ** 30 });
  },
  'a disk without room even in preallocated space': (disk) => {
    const takesSpace = ['write', 'preallocate'];
    disk.onCall(({ operation }) => (takesSpace.includes(operation) ? 'full' : 'ok'));
    return () => disk.onCall(undefined);
  },
};

const order = saga('order').step('ship', { run: () => 'shipped', compensate: null });
const account = aggregate('account', {
  initialState: { balance: 0 },
  decide: ({ amount }: { amount: number }) => ({ type: 'deposited', amount }),
  evolve: ({ balance }, { amount }) => ({ balance: balance + amount }),
});
const balances = projection('balances', {
  of: account,
  initialValue: 0,
  project: (model, event, { id }) => model.update(id, (sum) => sum + event.amount),
});

describe.each(Object.keys(SHORTAGES))('after %s', (shortage) => {
  it.each([[['a']], [MEMBERS]])('on %j, every service continues without a restart', async (ids) => {
    await using cluster = new SimulatedCluster();
    const { world } = cluster;
    const a = await cluster.member('a');
    const done = new Set<string>();
    const queue = await cluster.run(openQueue<[string, string]>(a, 'emails'));
    queue.work(({ data }) => void done.add(`job ${data[0]}`), { onError: () => {} });
    const topic = await cluster.run(openTopic<string>(a, 'orders'));
    topic.consume(
      'billing',
      (messages) => {
        for (const { key } of messages) done.add(`message ${key}`);
      },
      { onError: () => {} },
    );
    const sagas = await cluster.run(openSagas(a, [order], { leaseMs: 2_000 }));
    const events = await cluster.run(openEventStore(a, { projections: [balances] }));
    const use = (id: string) => [
      queue.add([id, PADDING]).then(() => `job ${id}`),
      topic.publish({ key: id, value: PADDING }).then(() => `message ${id}`),
      sagas.start(order, id).then(async () => {
        await sagas.result(id);
        done.add(`saga ${id}`);
        return `saga ${id}`;
      }),
      events.execute(account, id, { amount: 40 }).then(async ({ position }) => {
        const model = await events.model(balances, { after: position });
        if (model.get(id) === 40) done.add(`deposit ${id}`);
        return `deposit ${id}`;
      }),
    ];
    await cluster.run(Promise.all(use('before')));

    const endings = ids.map((id) => SHORTAGES[shortage]!(world.node(id).disk));
    const during: Promise<PromiseSettledResult<string>[]>[] = [];
    for (let round = 0; round < 14; round += 1) {
      during.push(Promise.allSettled(use(`during ${round}`)));
      await world.runFor(3_000);
    }
    expect(cluster.alerts.join()).toMatch(/disk full|waits for disk space/);
    for (const end of endings) end();

    const outcomes = (await cluster.run(Promise.all(during))).flat();
    await world.runFor(5_000);
    const acknowledged = [
      ...outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : [])),
      ...(await cluster.run(Promise.all(use('after')))),
    ];
    await cluster.until(() => acknowledged.every((work) => done.has(work)));
    expect(a.status()).toMatchObject({ isHealthy: true, problem: undefined });

    for (const id of MEMBERS) world.crash(id);
    for (const id of MEMBERS) world.restart(id);
    const reopened = await cluster.run(openSagas(await cluster.member('a'), []));
    expect(await cluster.run(reopened.result('after'))).toEqual({ ship: 'shipped' });
  });
});

it('a member closes while one of its writes waits for space', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  await cluster.run(a.put('k', 1));
  cluster.world.node('a').disk.onCall(({ operation }) => (operation === 'write' ? 'full' : 'ok'));
  await cluster.run((await cluster.member('b')).put('k', 2));
  await cluster.until(() => cluster.alerts.join().includes('waits for disk space'));
  const startMs = cluster.world.now;
  await cluster.run(Promise.allSettled([a.close()]));
  expect(cluster.world.now - startMs).toBeLessThan(10_000);
  expect([...a.transport.peers()]).toEqual([]);
});
