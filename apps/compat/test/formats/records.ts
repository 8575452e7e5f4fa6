/** Small records that packages keep in a store: write-behind log, quotas, idempotency keys. */

import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { Cache } from '@ds/cache';
import { openWriteBehind } from '@ds/cache/write-behind';
import { Quota } from '@ds/ratelimit';
import { IdempotentCalls } from '@ds/resilience/idempotency';
import { clockFrom, closing, DAY_MS, defineFormat, type Format, withOpen } from './format.ts';
import { openLsm } from './storage.ts';

async function openQueue(directory: string) {
  const store = await openLsm(directory);
  const flushed: Record<string, unknown> = {};
  const queue = await openWriteBehind({
    store,
    name: 'profiles',
    cache: new Cache<string, NonNullable<unknown>>({ maxEntries: 10 }),
    delayMs: DAY_MS,
    async write(changes) {
      for (const { key, value } of changes) flushed[key] = value ?? null;
    },
  });
  return { queue, flushed, close: closing(queue, store) };
}

/** Closing flushes the log, so pending changes only exist in a copy of an open store. */
function copyOpenStore(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !path.endsWith('lock') });
}

const writeBehind: Format = {
  name: 'write-behind',
  write: (directory) =>
    withOpen(openQueue(`${directory}.scratch`), async ({ queue }) => {
      await queue.set('theme', 'light');
      await queue.set('theme', 'dark');
      await queue.set('layout', { columns: [2, 1] });
      await queue.delete('avatar');
      copyOpenStore(`${directory}.scratch`, directory);
      return { theme: 'dark', layout: { columns: [2, 1] }, avatar: null };
    }),
  async check(directory, records) {
    const crashed = `${directory}.scratch`;
    await withOpen(openQueue(directory), async ({ queue, flushed }) => {
      await queue.flush();
      assert.deepEqual(flushed, records);
      await queue.set('added', 'later');
      copyOpenStore(directory, crashed);
    });
    await withOpen(openQueue(crashed), async ({ queue, flushed }) => {
      await queue.flush();
      assert.equal(flushed.added, 'later');
    });
  },
};

const quota = defineFormat({
  name: 'quota',
  async open(directory) {
    const store = await openLsm(directory);
    const quota = new Quota({ store, name: 'api', limit: 500, per: 'month', clock: clockFrom() });
    return { quota, close: closing(quota, store) };
  },
  async fill({ quota }) {
    // The second save checks only some of these for expiry, and stores where to continue.
    for (let n = 0; n < 20; n += 1) quota.decide(`other ${n}`);
    await quota.flush();
    quota.decide('light', 12);
    quota.decide('exhausted', 500);
  },
  read: ({ quota }) => ({
    light: quota.peek('light', 0).remaining,
    exhausted: quota.peek('exhausted', 0).remaining,
  }),
  update({ quota }, before) {
    quota.decide('light', 8);
    return { ...before, light: before.light - 8 };
  },
});

const idempotency = defineFormat({
  name: 'idempotency',
  async open(directory) {
    const store = await openLsm(directory);
    return {
      calls: new IdempotentCalls({ prefix: 'idempotency/', store, clock: clockFrom() }),
      close: closing(store),
    };
  },
  async fill({ calls }) {
    await calls.run('answered', () => ({ invoice: 17 }), { request: 'POST /invoices' });
    await calls.run('void', () => undefined);
    const lost = () => Promise.reject(new Error('connection lost'));
    await assert.rejects(calls.run('uncertain', lost, { isUncertain: () => true }));
  },
  async read({ calls }) {
    const retry = (key: string, options = {}): Promise<unknown> =>
      calls.run(key, () => 'ran again', options).catch(({ code }) => ({ code }));
    return {
      answered: await retry('answered', { request: 'POST /invoices' }),
      otherRequest: await retry('answered', { request: 'POST /refunds' }),
      void: (await retry('void')) ?? null,
      uncertain: await retry('uncertain'),
    };
  },
  async update({ calls }, before) {
    await calls.run('uncertain', () => 'ran again', { whenUncertain: () => 'resolved' });
    return { ...before, uncertain: 'resolved' };
  },
});

export const RECORD_FORMATS: readonly Format[] = [writeBehind, quota, idempotency];
