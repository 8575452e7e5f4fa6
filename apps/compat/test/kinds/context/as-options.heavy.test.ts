/** The context that we hand to a user's function serves as the `{ signal }` of any other call. */
import { openBroker } from '@ds/broker';
import { Cache } from '@ds/cache';
import { ClusterCache } from '@ds/cache/cluster';
import * as services from '@ds/cluster/services';
import { openSimulatedMember } from '@ds/cluster/sim';
import { HashRing } from '@ds/hashring';
import { anything, checkOptions, signal } from '@ds/internal';
import { openJournal } from '@ds/journal';
import { jsonKv, openKv, update } from '@ds/kv';
import { openMemoryGroup } from '@ds/raft/memory';
import { ConcurrencyLimiter } from '@ds/ratelimit';
import { Bulkhead, retry } from '@ds/resilience';
import { openSagas, saga } from '@ds/saga';
import { Requests } from '@ds/transport';
import { openTransactions } from '@ds/txn';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createHost } from '../manual-host.ts';

interface Context {
  readonly signal: AbortSignal;
}
type Use = (context: Context) => Promise<unknown>;

const host = createHost();
const { own, clock, random } = host;
const same = (plain: unknown): unknown => plain;
const newCache = () => new Cache<string, unknown>({ maxEntries: 1, clock });

async function open() {
  const node = {
    self: 'a',
    transport: host.join('a'),
    fileSystem: host.disk.fileSystem,
    clock,
    random,
  };
  const member = own(await openSimulatedMember(node, { members: ['a'], bootstrap: true }));
  const journal = own(await openJournal({ store: await host.store('journal'), clock }));
  const broker = own(await openBroker({ journal, clock, random }));
  const queue = await broker.queue('sink');
  const kv = jsonKv<number>(own(await openKv({ store: await host.store('kv'), clock, random })));
  const db = own(
    await openTransactions({ store: await host.store('txn'), encoding: 'json', clock, random }),
  );
  const machine = {
    initial: { tea: 12 },
    execute: (_: object, item: string) => item,
    query: (_: object, __: string) => 12,
  };
  const prices = await own(await openMemoryGroup({ ...machine, clock })).leader();
  const empty = saga('empty', async () => {});
  const runner = own(
    await openSagas({ store: await host.store('runs'), sagas: [empty], clock, random }),
  );
  await runner.start(empty, 'a');

  const calls: Record<string, Use> = {
    'Cache.fetch': (context) => newCache().fetch('a', () => 1, context),
    'ConcurrencyLimiter.run': (context) =>
      new ConcurrencyLimiter({ limit: 1, clock }).run(() => 1, context),
    'Bulkhead.run': (context) => new Bulkhead({ maxConcurrent: 1 }).run(() => 1, context),
    'get of a Kv': (context) => kv.get('a', context),
    'put of a Kv': (context) => kv.put('a', 1, context),
    'range of a Kv': (context) => kv.range({}, context),
    'update of a Kv': (context) => update(kv, 'a', () => 2, context),
    'run of transactions': (context) => db.run((tx) => tx.get('a'), context),
    'get of a transaction': (context) => db.run((tx) => Reflect.apply(tx.get, tx, ['a', context])),
    'Journal.read': (context) => journal.read(context)[Symbol.asyncIterator]().next(),
    'Sagas.start': (context) => runner.start(empty, 'a', undefined, context),
    'Sagas.describe': (context) => runner.describe('a', context),
    'Sagas.find': (context) => runner.find(context),
    'query of a group': (context) => prices.query('tea', context),
    'propose of a group': (context) => prices.propose('tea', context),
    'get of a cluster': (context) => member.get('a', context),
    'put of a cluster': (context) => member.put('a', 1, context),
    'lock of a cluster': (context) => member.lock('a', () => 1, context),
    'openCache of a cluster': async (context) =>
      own(await services.openCache(member, 'a', context)),
  };
  for (const topology of [
    'raft',
    'single-leader',
    'leaderless',
    'multi-leader',
    'chain',
  ] as const) {
    const store = await member.store(topology, { topology, replicas: 1 } as { topology: 'raft' });
    calls[`get of a ${topology} store`] = (context) => store.get('a', context);
    calls[`put of a ${topology} store`] = (context) => store.put('a', 'b', context);
    calls[`delete of a ${topology} store`] = (context) => store.delete('a', context);
  }
  return { member, broker, queue, kv, db, calls };
}

let parts: Awaited<ReturnType<typeof open>>;
beforeAll(async () => {
  parts = await host.drive(open());
});
afterAll(host.close);

/** Resolves as the first call of the callback does that `register` gets. */
function once(register: (callback: Use) => unknown, use: Use): Promise<unknown> {
  const { promise, resolve, reject } = Promise.withResolvers();
  Promise.resolve(register((context) => use(context).then(resolve, reject))).catch(reject);
  return promise;
}

let topics = 0;

/** Each calls `use` from a callback of the user's, with that callback's context. */
const CONTEXTS: Readonly<Record<string, (use: Use) => unknown>> = {
  'a loader': (use) => newCache().fetch('a', (_, context) => use(context)),
  'a loader of a ClusterCache': (use) => {
    const view = new HashRing({ epoch: 1, nodes: ['x'] });
    const cache = own(new ClusterCache({ view, maxEntries: 1, clock, transport: host.join('x') }));
    return cache.fetch('a', (_, context) => use(context));
  },
  'a loader of a TieredCache': async (use) =>
    own(await services.openCache(parts.member, 'tiered')).fetch('a', (_, context) => use(context)),
  'an attempt': (use) => retry(use, { attempts: 1, clock }),
  'a job': async (use) => {
    const queue = await parts.broker.queue('jobs');
    queue.work((_, context) => use(context));
    await queue.add(1);
  },
  'a batch of messages': async (use) => {
    const topic = await parts.broker.topic(`events-${(topics += 1)}`, { partitions: 1 });
    topic.consume('group', (_, context) => use(context));
    await topic.publish({ value: 1 });
  },
  "a saga's step": async (use) => {
    const job = saga('job', (context) => context.step('send', { run: use }));
    const sagas = own(
      await openSagas({ store: await host.store('sagas'), sagas: [job], clock, random }),
    );
    await sagas.start(job, 'a');
  },
  'a request': (use) => {
    const options = { name: 'echo', decodeRequest: same, decodeResponse: same, clock };
    const server = own(new Requests({ ...options, transport: host.join('server') }));
    server.serve((_, __, context) => use(context));
    const client = own(new Requests({ ...options, transport: host.join('client') }));
    return client.request('server', 1, { timeoutMs: 1e6 });
  },
};

async function refusalsOf(context: Context): Promise<string[]> {
  const refusals: string[] = [];
  for (const [name, call] of Object.entries(parts.calls)) {
    try {
      await call(context);
    } catch (error) {
      refusals.push(`${name}: ${(error as Error).message}`);
    }
  }
  return refusals;
}

it.each(Object.entries(CONTEXTS))('every call accepts the context of %s', async (_, register) => {
  expect(await host.drive(once(register, refusalsOf))).toEqual([]);
});

it('every call sees the abort of a context whose signal is a getter of its class', async () => {
  const stop = new AbortController();
  const attempt = await retry((context) => context, { attempts: 1, signal: stop.signal });
  stop.abort(new Error('stopped'));
  const expected = Object.keys(parts.calls).map((name) => `${name}: stopped`);
  expect(await host.drive(refusalsOf(attempt))).toEqual(expected);
});

describe('a call still refuses', () => {
  const withLoader = (use: Use) => host.drive(CONTEXTS['a loader']!(use));

  it('a misspelled option beside the fields of a context', async () => {
    await withLoader((context) => parts.kv.put('b', 1, { ...context, if: 'absent' }));
    const misspelled: Use = (context) =>
      parts.kv.put('b', 1, { ...context, iff: 'absent' } as Context);
    await expect(withLoader(misspelled)).rejects.toThrow("'iff'");
  });

  it('a context in place of anything but options', async () => {
    await expect(withLoader((context) => parts.kv.range(context as never))).rejects.toThrow(
      TypeError,
    );
  });

  it('a context with a field that is also one of its options', async () => {
    const fields = { signal, with: anything };
    const use: Use = async (context) => checkOptions<object>('prune', context, fields);
    const register = CONTEXTS['a batch of messages']!;
    await expect(host.drive(once(register, use))).rejects.toThrow("has no option 'publish'");
  });

  it('a lock or a transaction, which would not guard its write', async () => {
    const put: Use = (context) => parts.kv.put('b', 1, context);
    await expect(host.drive(parts.member.lock('b', put))).rejects.toThrow(TypeError);
    await expect(host.drive(parts.db.run(put))).rejects.toThrow(TypeError);
  });
});
