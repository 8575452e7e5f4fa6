import { type Kv, scan } from '@ds/kv';
import { connectEtcdKv } from '@ds/kv/etcd';
import { openPostgresKv } from '@ds/kv/postgres';
import pg from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests own the private PostgreSQL server
import { describeWithPostgres, startPostgres } from '../../../journal/test/postgres/server.ts';
// @boundaries-ignore the tests of @ds/kv own the private etcd cluster
import { describeWithEtcd, startEtcd } from '../../../kv/test/servers/etcd-cluster.ts';
import { openDistributed } from '../../src/distributed/open.ts';
import type { Transaction } from '../../src/index.ts';

const TITLE =
  'keeps the total of more accounts than fit a batch of etcd, under concurrent transfers';

async function bank(stores: readonly Kv[]): Promise<void> {
  const options = { encoding: 'json', timeoutMs: 60_000 } as const;
  const clients = await Promise.all(stores.map((kv) => openDistributed({ kv, ...options })));
  const accounts = 140;
  const name = (i: number): string => `account/${String(i).padStart(4, '0')}`;
  await clients[0]!.run((tx) =>
    Promise.all(Array.from({ length: accounts }, (_, i) => tx.put(name(i), 10))),
  );
  const total = async (tx: Transaction<'json'>, limit?: number): Promise<number> =>
    (await tx.range({ prefix: 'account/', limit })).reduce((sum, { value }) => sum + value, 0);
  await Promise.all(
    [...clients, ...clients].map(async (db, client) => {
      for (let i = client; i < client + 6; i += 1) {
        await db.run(async (tx) => {
          // A range rules out the commit in one batch, so both kinds of commit race.
          if (i % 2 === 0) await total(tx, 4);
          await tx.put(name(i % 4), (await tx.get(name(i % 4))) - 1);
          await tx.put(name((i + 1) % 4), (await tx.get(name((i + 1) % 4))) + 1);
          await tx.put('transfers', ((await tx.get('transfers')) ?? 0) + 1);
        });
        expect(await db.run((tx) => total(tx, 4))).toBe(40);
      }
    }),
  );
  const result = await clients[1]!.run(async (tx) => [await total(tx), await tx.get('transfers')]);
  expect(result).toEqual([accounts * 10, 24]);
  await Promise.all(clients.map((db) => db.close()));
  const db = await openDistributed({ kv: stores[0]!, ...options });
  await db.recover({ retentionMs: 0 });
  await db.close();
  for await (const { key } of scan(stores[0]!, { prefix: '\0txn/r/' })) expect(key).toBeUndefined();
  await Promise.all(stores.map((kv) => kv.close()));
}

describeWithPostgres('transactions on PostgreSQL', () => {
  it(TITLE, async () => {
    const server = await startPostgres();
    const pool = new pg.Pool({
      host: server.folder,
      port: 5432,
      user: 'postgres',
      database: 'postgres',
    });
    onTestFinished(() => pool.end().then(() => server.stop()));
    const open = () => openPostgresKv({ pool, schema: 'kv', timeoutMs: 60_000 });
    await bank([await open(), await open()]);
  });
});

describeWithEtcd('transactions on etcd', () => {
  it(TITLE, async () => {
    const cluster = await startEtcd(1);
    onTestFinished(() => cluster.stop());
    const connect = () =>
      connectEtcdKv({ endpoints: cluster.endpoints, prefix: 'txn/', timeoutMs: 60_000 });
    await bank([await vi.waitFor(connect, { timeout: 60_000 }), await connect()]);
  });
});
