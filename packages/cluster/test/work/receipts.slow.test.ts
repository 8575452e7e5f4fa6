import { saga } from '@ds/saga';
import { expect, it, onTestFinished, vi } from 'vitest';
import { inspectorOf } from '../../src/operator/admin/journal-inspector.ts';
import { openQueue, openSagas } from '../../src/services.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const JSON_VALUES = { encoding: 'json' } as const;
const KEPT = { retentionMs: 60_000 };

/** A member with a store, and a client that has not opened it. */
async function shopWith(options: object = KEPT) {
  const cluster = new SimulatedCluster({ members: ['a'] });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const member = await cluster.member('a');
  const client = await cluster.connect('x');
  const shop = await cluster.run(
    member.store('shop', { topology: 'raft', shards: 3 }, JSON_VALUES),
  );
  const queue = await cluster.run(openQueue<number>(member, 'jobs', options));
  const elsewhere = await cluster.run(openQueue<number>(client, 'jobs'));
  const add = (data: number, more?: object) =>
    shop.transaction((transaction) => queue.add(data, { ...more, transaction }));
  const elapse = (ms: number) => new Promise<void>((resolve) => cluster.world.after(ms, resolve));
  return { cluster, member, client, shop, queue, elsewhere, add, elapse };
}

it('another process gets, cancels and awaits a job as soon as it is committed', async () => {
  const { cluster, queue, elsewhere, add } = await shopWith();
  expect((await cluster.run(add(1).then((id) => elsewhere.get(id))))?.data).toBe(1);
  expect(await cluster.run(add(2).then((id) => elsewhere.cancel(id)))).toBe(true);
  queue.work(({ data }) => 10 * data);
  expect((await cluster.run(add(3).then((id) => elsewhere.waitFor(id))))?.result).toBe(30);
});

it('the id of a job that was dropped as a duplicate leads to the original', async () => {
  const { cluster, queue, elsewhere, add, elapse } = await shopWith();
  const first = await cluster.run(add(1, { deduplicationId: 'd' }));
  const second = await cluster.run(add(2, { deduplicationId: 'd' }));
  expect((await cluster.run(elsewhere.get(second)))?.id).toBe(first);
  queue.work(({ data }) => elapse(100).then(() => data));
  await cluster.world.runFor(2_000);
  expect(await cluster.run(elsewhere.waitFor(second))).toMatchObject({ id: first, result: 1 });
});

it.each(['in its transaction', 'before complete', 'in a later one', 'directly'])(
  'a completion frees the deduplication id for a job that is added %s',
  async (how) => {
    const { cluster, shop, queue, add, elapse } = await shopWith();
    const seen: number[] = [];
    queue.work(
      async ({ data }, { complete }) => {
        seen.push(data);
        // Each key takes the job through another shard than the completion.
        const options = { deduplicationId: 'd', key: `key ${data}` };
        const next = (transaction?: object) =>
          data < 5 && queue.add(data + 1, { ...options, transaction });
        await shop.transaction(async (transaction) => {
          if (how === 'before complete') await next(transaction);
          await complete({ transaction });
          if (how === 'in its transaction') await next(transaction);
        });
        if (how === 'in a later one')
          await shop.transaction(async (transaction) => next(transaction));
        if (how === 'directly') await next();
        await elapse(500);
      },
      { concurrency: 5 },
    );
    await cluster.run(add(1, { deduplicationId: 'd' }));
    await cluster.world.runFor(5_000);
    expect(seen).toEqual([1, 2, 3, 4, 5]);
    expect((await cluster.run(queue.counts())).completed).toBe(5);
  },
);

it.each(['throws', 'never returns'])(
  'a job is retained with the result of its transaction if its handler then %s',
  async (what) => {
    const options = { ...KEPT, maxAttempts: 1, leaseMs: 400, maxLeaseMs: 400 };
    const { cluster, shop, queue, elsewhere, add } = await shopWith(options);
    queue.work(
      async (_, { complete }) => {
        await shop.transaction((transaction) => complete({ transaction, result: 'stored' }));
        if (what === 'throws') throw new Error('after the commit');
        await new Promise(() => {});
      },
      { onError: () => {} },
    );
    const job = await cluster.run(add(1).then((id) => elsewhere.waitFor(id)));
    expect(job).toMatchObject({ state: 'completed', result: 'stored' });
  },
);

it('a reader that has previewed a completion still records it when it writes', async () => {
  const { cluster, shop, queue, elsewhere, add, elapse } = await shopWith({});
  let hasFailed = false;
  const worker = queue.work(
    (_, { complete }) => {
      // The handler ends before its transaction commits, so the job waits for a retry.
      void shop.transaction(async (transaction) => {
        await complete({ transaction });
        hasFailed = true;
        await elapse(300);
      });
      return elapse(100).then(() => Promise.reject(new Error('too early')));
    },
    { onError: () => {} },
  );
  const id = await cluster.run(add(1));
  await cluster.until(() => hasFailed);
  await cluster.run(worker.close());
  await cluster.world.runFor(1_000);
  expect(await cluster.run(elsewhere.get(id))).toBe(undefined);
  await cluster.run(elsewhere.add(2, { deduplicationId: 'd' }));
  const expected = { waiting: 1, delayed: 0, leased: 0, dead: 0, completed: 1 };
  for (const each of [elsewhere, queue]) expect(await cluster.run(each.counts())).toEqual(expected);
});

it('a drop delivers every job that was committed, also while it was under way', async () => {
  const { cluster, member, queue, add, elapse } = await shopWith();
  let [acknowledged, tried] = [0, 0];
  const write = async (): Promise<void> => {
    for (; ; acknowledged += 1) await add(++tried);
  };
  const writing = Promise.allSettled([write(), write()]);
  const reports: unknown[] = [];
  const onProgress = (report: unknown): void => void reports.push(report);
  await cluster.run(elapse(200).then(() => member.stores.drop('shop', { onProgress })));
  await cluster.run(writing);
  expect(reports).toEqual([{ undelivered: [] }]);
  expect(acknowledged).toBeGreaterThan(10);
  expect((await cluster.run(queue.counts())).waiting).toBe(acknowledged);
});

it('status reports an outbox that is stalled, and a drop what it could not deliver', async () => {
  const { cluster, member, add } = await shopWith();
  const failure = Object.assign(new Error('the disk is full'), { code: 'JOURNAL_FAILED' });
  const append = vi.spyOn(member.journal, 'append').mockRejectedValue(failure);
  onTestFinished(() => append.mockRestore());
  await cluster.run(add(1));
  await cluster.world.runFor(11_000);
  const { stores } = await cluster.run(member.stores.status());
  expect(stores[0]!.problems).toEqual([expect.stringContaining('1 entries with jobs')]);
  await cluster.run(member.stores.drop('shop'));
  expect(cluster.alerts.join()).toMatch(
    /may not have been delivered: up to 1 entries in the outbox/,
  );
});

it('a client sees a saga as soon as its start is committed, and learns of a refusal', async () => {
  const { cluster, member, client, shop } = await shopWith();
  const ship = saga<string>('ship').signal<'paid', number>('paid');
  const sagas = await cluster.run(openSagas(member, [ship]));
  const elsewhere = await cluster.run(openSagas(client, []));
  const start = (id: string, input: string) =>
    shop.transaction((transaction) => sagas.start(ship, id, input, { transaction }));
  await cluster.run(start('c', 'tea').then(() => elsewhere.cancel('c')));
  await cluster.run(start('s', 'tea').then(() => elsewhere.signal('s', 'paid', 4)));
  const other = await cluster.run(start('s', 'coffee'));
  expect(await cluster.run(elsewhere.receipt('s', other.requestId!))).toMatchObject({
    status: 'refused',
    error: { code: 'SAGA_ID_TAKEN' },
  });
  await expect(cluster.run(other.result())).rejects.toMatchObject({ code: 'SAGA_ID_TAKEN' });
  expect(await cluster.run(elsewhere.receipt('s', 'unknown'))).toBe(undefined);
  const again = shop.transaction((transaction) =>
    sagas.start(ship, 's', 'rum', { transaction, reuseId: true }),
  );
  await cluster.run(again.then(() => sagas.cancel('s')));
  const { sagaRequests } = await cluster.run(inspectorOf(member).survey());
  expect(sagaRequests).toEqual({ refused: 1, refusedLately: true, waitingMs: 0 });
});
