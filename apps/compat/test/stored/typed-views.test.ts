/** A package takes the result of an engine's opener, which then reopens that package's data. */
import { openJournal } from '@ds/journal';
import { openKv, textKv } from '@ds/kv';
import { Quota } from '@ds/ratelimit';
import { IdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas, saga } from '@ds/saga';
import type { TypedView } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openBtree } from '@ds/storage-btree';
import { openHash } from '@ds/storage-hash';
import { StoreLevel } from '@ds/storage-level';
import { openLsm } from '@ds/storage-lsm';
import { openTransactions } from '@ds/txn';
import { describe, expect, it } from 'vitest';

/** Each does some work, and returns whether an earlier run has left its data. */
const USERS: Record<string, (store: TypedView) => Promise<boolean>> = {
  async journal(store) {
    await using journal = await openJournal({ store });
    const append = journal.append([{ stream: 's', records: [{ type: 'a' }], expectedVersion: 0 }]);
    return await append.then(
      () => false,
      () => true,
    );
  },
  async kv(store) {
    await using kv = textKv(await openKv({ store }));
    const earlier = await kv.get('k');
    await kv.put('k', 'v');
    return earlier !== undefined;
  },
  async txn(store) {
    await using db = await openTransactions({ store, encoding: 'json' });
    return await db.run(async (tx) => {
      const earlier = await tx.get('k');
      await tx.put('k', 1);
      return earlier !== undefined;
    });
  },
  async saga(store) {
    let hasRun = false;
    const run = (): void => {
      hasRun = true;
    };
    const order = saga('order').pivot('send', { run });
    await using sagas = await openSagas({ store, sagas: [order] });
    await (await sagas.start(order, 'order-17')).result();
    return !hasRun;
  },
  async ratelimit(store) {
    await using quota = new Quota({ limit: 1, per: 'month', store });
    return !quota.decide('acme').allowed;
  },
  async resilience(store) {
    let hasRun = false;
    await new IdempotentCalls({ prefix: 'idempotency/', store }).run(
      'k',
      async () => (hasRun = true),
      { request: 'r' },
    );
    return !hasRun;
  },
  async 'storage-level'(store) {
    const db = new StoreLevel(async () => store);
    const earlier = await db.get('k');
    await db.put('k', 'v');
    await db.close();
    return earlier !== undefined;
  },
};

describe.each(Object.entries({ openLsm, openBtree, openHash }))('%s', (_name, opener) => {
  const open = opener as unknown as typeof openHash;

  it.each(Object.entries(USERS))('stores and reopens the data of %s', async (_package, use) => {
    const fileSystem = new MemoryFileSystem();
    for (const isRestart of [false, true]) {
      await using store = await open('data', { fileSystem });
      expect(await use(store)).toBe(isRestart);
    }
  });
});
