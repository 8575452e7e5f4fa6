/** The settings of queues, topics, stream jobs, sagas, event stores and write-behind. */
import { openBroker } from '@ds/broker';
import { Cache } from '@ds/cache';
import { openWriteBehind } from '@ds/cache/write-behind';
import { sleep } from '@ds/clock';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { openJournal } from '@ds/journal';
import { openSagas, saga } from '@ds/saga';
import { openJob, Pipeline, tumbling } from '@ds/streams';
import type { Host } from './deploys.ts';
import type { Entrance, Entrances } from './entrance.ts';

async function brokerOf({ own, store, clock, ports }: Host) {
  const journal = own(await openJournal({ store: store(), clock }));
  return { journal, broker: own(await openBroker({ journal, ...ports })) };
}

/** `changed` has the changes of the aggregate, the projection and the store under those names. */
const openEvents: Entrance['open'] = async ({ own, store, clock }, changed) => {
  const changes: { aggregate?: object; projection?: object; store?: object } = changed;
  const account = aggregate('account', {
    initialState: 0,
    decide: (amount: number) => ({ type: 'paid' as const, amount }),
    evolve: (sum, { amount }) => sum + amount,
    snapshotEvery: 1,
    ...changes.aggregate,
  });
  const total = projection('total', {
    of: account,
    initialValue: 0,
    project: (model, { amount }) => model.update('all', (sum) => sum + amount),
    ...changes.projection,
  });
  const options = { store: store(), projections: [total], clock, ...changes.store };
  const events = own(await openEventStore(options));
  return {
    write: async () =>
      events.model(total, { after: (await events.execute(account, 'ada', 7)).position }),
    async read() {
      const { state, position } = await events.execute(account, 'ada', 1);
      return [state, (await events.model(total, { after: position })).get('all')];
    },
  };
};

export const WORK: Entrances = {
  queue: {
    covers: ['openBroker', 'openQueue'],
    stored: ['first'],
    kept: [{ leaseMs: 1_000 }, { maxAttempts: 1 }, { retentionMs: 60_000 }, { cacheBytes: 65_536 }],
    async open(host, changed) {
      const queue = await (await brokerOf(host)).broker.queue('mails', changed);
      return {
        write: () => queue.add('first', { deduplicationId: 'welcome' }),
        async read() {
          const delivered: unknown[] = [];
          await queue.add('second', { deduplicationId: 'welcome' });
          queue.work(({ data }) => void delivered.push(data));
          await sleep(host.clock, 1_000);
          return delivered;
        },
      };
    },
  },
  topic: {
    covers: ['openTopic'],
    stored: 2,
    kept: [{ partitions: undefined }],
    refused: [
      [{ partitions: 1 }, /has 2 partitions/],
      [{ partitions: 3 }, /has 2 partitions/],
    ],
    async open(host, changed) {
      const { broker } = await brokerOf(host);
      const topic = await broker.topic('clicks', { partitions: 2, ...changed });
      return {
        write: () => topic.publish({ key: 'ada', value: 1 }),
        read: async () => (await topic.offsets()).length,
      };
    },
  },
  'consumer group': {
    covers: [],
    stored: ['second'],
    kept: [{ from: 'latest' }, { batchSize: 1 }, { sessionTimeoutMs: 2_000 }],
    async open(host, changed) {
      const topic = await (await brokerOf(host)).broker.topic<string>('clicks');
      const consumedAfter = async (value: string): Promise<string[]> => {
        const consumed: string[] = [];
        await topic.publish({ value });
        topic.consume('mail', (page) => void consumed.push(...page.map((it) => it.value)), changed);
        await sleep(host.clock, 5_000);
        return consumed;
      };
      return { write: () => consumedAfter('first'), read: () => consumedAfter('second') };
    },
  },
  'stream job': {
    covers: ['openJob'],
    stored: 1,
    kept: [{ batchSize: 1 }, { memoryBytes: 2 ** 20 }],
    refused: [
      [{ partitions: 2 }, /belongs to the partitions/],
      [{ windowMs: 1_000 }, /belongs to the pipeline/],
      [{ topic: 'other' }, /belong to the source/],
    ],
    async open(host, changed) {
      const {
        windowMs = 60_000,
        topic = 'clicks',
        ...rest
      }: { windowMs?: number; topic?: string } = changed;
      const { journal, broker } = await brokerOf(host);
      const clicks = await broker.topic(topic);
      const pipeline = new Pipeline();
      const byPage = pipeline.stream('clicks').keyBy(() => 'page');
      byPage.count({ name: 'views' });
      byPage.window(tumbling(windowMs)).count();
      const options = { ...host.ports, name: 'views', partitions: 1, pipeline, journal, ...rest };
      const job = host.own(await openJob({ ...options, sources: { clicks } }));
      return {
        write: () => clicks.publish({ value: 1 }).then(() => job.caughtUp()),
        read: () => job.caughtUp().then(() => job.query('views', 'page')),
      };
    },
  },

  sagas: {
    covers: ['openSagas', 'openMemorySagas'],
    stored: 'paid',
    kept: [
      { sagas: { retentionMs: 60_000 } },
      { sagas: { leaseMs: 1_000, maxRunning: 1 } },
      { concurrency: { limit: 2, per: 'tenant' } },
    ],
    refused: [
      [{ concurrency: { limit: 1, per: 'user' } }, /give the new steps version 2/],
      [{ concurrency: undefined }, /give the new steps version 2/],
    ],
    async open({ own, store, ports }, changed) {
      const { sagas: options, ...definition }: { sagas?: object } = changed;
      const input = { tenant: 'acme', user: 'ada' };
      const order = saga(
        'order',
        { concurrency: { limit: 1, per: 'tenant' }, ...definition },
        (context, _: typeof input) => context.receive('payment'),
      );
      const sagas = own(await openSagas({ store: store(), sagas: [order], ...ports, ...options }));
      return {
        write: () => sagas.start(order, '7', input),
        read: () => sagas.signal('7', 'payment', 'paid').then(() => sagas.result('7')),
      };
    },
  },
  'event store': {
    covers: ['openEventStore'],
    stored: [8, 8],
    kept: [
      { aggregate: { snapshotEvery: 50 } },
      { aggregate: { revision: 2 } },
      { projection: { inline: true } },
      { projection: { revision: 1 } },
      { store: { holdsRetention: false } },
    ],
    open: openEvents,
  },
  'write-behind': {
    covers: ['openWriteBehind'],
    stored: 'paid',
    kept: [{ delayMs: 60_000 }, { maxBatch: 1 }, { maxWaiting: 1 }],
    async open({ own, store, clock, ports }, changed) {
      const cache = new Cache<string, string>({ maxEntries: 10, clock });
      const write = () => Promise.reject(new Error('the database is down'));
      const options = { ...ports, cache, write, store: store(), onError() {} };
      const writer = await openWriteBehind({ ...options, ...changed });
      own({ close: () => writer.close({ signal: AbortSignal.abort() }).catch(() => {}) });
      return { write: () => writer.set('ada', 'paid'), read: () => writer.get('ada') };
    },
  },
};
