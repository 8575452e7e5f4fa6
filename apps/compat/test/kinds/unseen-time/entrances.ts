/**
 * Every call that hands out something for a limited time. A row obtains it, and returns a probe that
 * tells whether it is still in force: served, held or, for a deadline, still being worked on.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openBroker } from '@ds/broker';
import { Cache } from '@ds/cache';
import { ClusterCache } from '@ds/cache/cluster';
import type { Clock } from '@ds/clock';
import { openGateway } from '@ds/gateway';
import { HashRing } from '@ds/hashring';
import { openJournal } from '@ds/journal';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { openMemoryGroup } from '@ds/raft/memory';
import { Quota } from '@ds/ratelimit';
import { retry } from '@ds/resilience';
import { IdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas, saga } from '@ds/saga';
import { openTables, table } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openLsm } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { onTestFinished } from 'vitest';
import type { Host } from './host.ts';

export type Probe = () => boolean | Promise<boolean>;

export interface Entrance {
  /** The options that it covers, each as `package option`. */
  readonly covers: readonly string[];
  begin(host: Host): Probe | Promise<Probe>;
}

/** Shorter than the time that the test lets pass, and longer than any that a row lets pass. */
const HOUR_MS = 3_600_000;

function closedLater<T extends { close(): unknown }>(handle: T): T {
  onTestFinished(async () => void (await handle.close()));
  return handle;
}

function counter(): () => number {
  let count = 0;
  return () => (count += 1);
}

/** A value that is loaded by `counter` is in force until it is loaded again. */
async function firstValue(read: () => unknown): Promise<Probe> {
  const first = await read();
  return async () => (await read()) === first;
}

async function gatewayCache(clock: Clock, route: object, headers = {}): Promise<Probe> {
  const next = counter();
  const shop = createServer((_, response) => response.writeHead(200, headers).end(`${next()}`));
  await once(closedLater(shop).listen(0, '127.0.0.1'), 'listening');
  const settings = {
    gateways: { edge: { listen: '127.0.0.1:0' } },
    services: { shop: [`http://127.0.0.1:${(shop.address() as AddressInfo).port}`] },
    routes: { '/': { service: 'shop', public: true, ...route } },
  };
  const gateway = closedLater(await openGateway({ settings, cache: { clock } }));
  return firstValue(async () => (await fetch(gateway.url)).text());
}

export const ENTRANCES: Readonly<Record<string, Entrance>> = {
  'the TTL of a Cache': {
    covers: ['cache ttlMs'],
    begin(clock) {
      const cache = new Cache<string, number>({ clock, maxEntries: 1, ttlMs: HOUR_MS });
      cache.set('token', 1);
      return () => cache.has('token');
    },
  },
  'the expiry of a record in a table': {
    covers: [],
    async begin(clock) {
      const store = await openLsm('data', { fileSystem: new MemoryFileSystem() });
      const sessions = table<{ token: string; until: number }>({ key: 'token', expires: 'until' });
      const db = closedLater(await openTables(store, { tables: { sessions }, clock }));
      await db.sessions.put({ token: 'a', until: clock.now() + HOUR_MS });
      return () => db.sessions.get({ token: 'a' }) !== undefined || db.sessions.find().length > 0;
    },
  },
  'the time for which a Cache serves stale values': {
    covers: ['cache staleWhileRevalidateMs'],
    begin(clock) {
      const times = { ttlMs: HOUR_MS, staleWhileRevalidateMs: HOUR_MS };
      const cache = new Cache<string, number>({ clock, maxEntries: 1, ...times });
      const load = counter();
      return firstValue(() => cache.fetch('token', load));
    },
  },
  'the time for which a Cache hides errors': {
    covers: ['cache staleIfErrorMs'],
    begin(clock) {
      const times = { ttlMs: HOUR_MS, staleIfErrorMs: HOUR_MS };
      const cache = new Cache<string, boolean>({ clock, maxEntries: 1, ...times });
      cache.set('token', true);
      return () => cache.fetch('token', () => Promise.reject(new Error('down'))).catch(() => false);
    },
  },
  'the TTL of a missing value': {
    covers: ['cache missingTtlMs'],
    async begin(clock) {
      const cache = new Cache<string, number | null>({
        clock,
        maxEntries: 1,
        missingTtlMs: HOUR_MS,
      });
      await cache.fetch('user', () => null);
      return async () => (await cache.fetch('user', () => 1)) === null;
    },
  },
  'a record in a table of a Raft group': {
    covers: [],
    async begin(clock) {
      const opening = openMemoryGroup({
        clock,
        members: ['a'],
        tables: { sessions: table<{ id: number; until: number }>({ key: 'id', expires: 'until' }) },
        commands: {
          logIn: (db, _: undefined, { now }) => db.sessions.put({ id: 1, until: now + HOUR_MS }),
        },
        queries: { isLoggedIn: (db) => db.sessions.get({ id: 1 }) !== undefined },
      });
      const group = await clock.until(opening);
      closedLater({ close: () => clock.until(group.close()) });
      const { propose, query } = group.member('a');
      await clock.until(propose(['logIn']));
      return () => query(['isLoggedIn']);
    },
  },
  'the TTL of a ClusterCache': {
    covers: ['cache leaseMs'],
    begin(clock) {
      const transport = closedLater(new MemoryNetwork().join('a'));
      const view = new HashRing({ epoch: 1, nodes: ['a'] });
      const options = { clock, transport, view, maxEntries: 10, ttlMs: HOUR_MS };
      const cache = closedLater(new ClusterCache<number>(options));
      const load = counter();
      // A new owner grants nothing at first.
      return clock
        .run(10_000)
        .then(() => firstValue(() => clock.until(cache.fetch('token', load))));
    },
  },

  "a response's max-age in the gateway": {
    covers: ['gateway staleWhileRevalidateMs', 'gateway staleIfErrorMs'],
    begin: (clock) => gatewayCache(clock, { cache: {} }, { 'cache-control': 'max-age=3600' }),
  },
  "a route's defaultTtlMs": {
    covers: ['gateway defaultTtlMs'],
    begin: (clock) => gatewayCache(clock, { cache: { defaultTtlMs: HOUR_MS } }),
  },
  "a route's cacheMs": {
    covers: ['gateway cacheMs'],
    begin: (clock) => gatewayCache(clock, { cacheMs: HOUR_MS }),
  },

  'the period of a Quota': {
    covers: [],
    async begin(clock) {
      const quota = closedLater(
        new Quota({ clock, limit: 1, per: 'hour', store: new MemoryStore() }),
      );
      await quota.decide('ada');
      return async () => !(await quota.peek('ada')).allowed;
    },
  },

  'the deadline of retry': {
    covers: ['resilience deadlineMs'],
    begin(clock) {
      let attempts = 0;
      const fail = (): never => {
        attempts += 1;
        throw new Error('down');
      };
      const backoff = { initialMs: 1_000, maxMs: 1_000, jitter: 'none' } as const;
      retry(fail, { clock, backoff, deadlineMs: HOUR_MS }).catch(() => {});
      return async () => {
        const before = attempts;
        await clock.run(1_500);
        return attempts > before;
      };
    },
  },
  'the retention of IdempotentCalls': {
    covers: ['resilience retentionMs'],
    begin(clock) {
      const store = new MemoryStore();
      const calls = new IdempotentCalls({ clock, store, prefix: 'charges/', retentionMs: HOUR_MS });
      const charge = counter();
      return firstValue(() => calls.run('order', charge));
    },
  },

  'the lease under which a saga worker starts steps': {
    covers: ['saga leaseMs'],
    async begin(clock) {
      let steps = 0;
      let endStep = (): void => {};
      const run = (): Promise<void> => {
        steps += 1;
        return new Promise((resolve) => (endStep = resolve));
      };
      const order = saga('order', async (ctx) => {
        for (const name of ['reserve', 'charge', 'ship']) await ctx.step(name, { run });
      });
      // Only workers that share a journal have leases.
      const network = new MemoryNetwork();
      const served = closedLater(await openJournal({ clock, store: new MemoryStore() }));
      closedLater(
        await serveJournal({ journal: served, transport: closedLater(network.join('db')) }),
      );
      const transport = closedLater(network.join('worker'));
      const journal = closedLater(await connectJournal({ transport, to: 'db' }));
      const sagas = await clock.until(openSagas({ clock, journal, sagas: [order] }));
      closedLater({ close: () => clock.until(sagas.close({ graceMs: 0 })) });
      await clock.until(sagas.start(order, 'order-17', undefined));
      while (steps === 0) await clock.run(10);
      return async () => {
        const before = steps;
        endStep();
        for (let turn = 0; turn < 20; turn += 1) await clock.run(1);
        return steps > before;
      };
    },
  },

  'the delay of a job': {
    covers: [],
    async begin(clock) {
      const journal = closedLater(await openJournal({ clock, store: new MemoryStore() }));
      const broker = await openBroker({ clock, journal });
      closedLater({ close: () => clock.until(broker.close()) });
      const emails = await broker.queue('emails');
      let hasRun = false;
      emails.work(() => void (hasRun = true));
      await clock.until(emails.add('reminder', { delayMs: HOUR_MS }));
      return () => clock.run(60_000).then(() => !hasRun);
    },
  },
};
