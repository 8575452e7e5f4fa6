/** An insert and pg-boss's `send` in one transaction, on the default pool of ten connections. */
import { withDatabase } from '../broker/database.ts';
import { peer, peerVersion } from '../contender.ts';
import { ORDER, report } from './workload.ts';

interface Boss {
  start(): Promise<unknown>;
  createQueue(name: string): Promise<void>;
  send(name: string, data: object, options: object): Promise<unknown>;
  stop(options: object): Promise<void>;
}

interface Client {
  query(text: string, values?: readonly unknown[]): Promise<unknown>;
  release(): void;
}

const { PgBoss } = await peer<{ PgBoss: new (options: object) => Boss }>('pg-boss');
await withDatabase('pgboss', async ({ connection, pool, version }) => {
  const boss = new PgBoss({ ...connection });
  await boss.start();
  await boss.createQueue('mails');
  await pool.query('CREATE TABLE pgboss.orders (id bigint PRIMARY KEY, body jsonb)');
  const about = {
    name: 'pg-boss',
    version: peerVersion('pg-boss'),
    configuration: `PostgreSQL ${version}`,
  };
  await report(about, async (id, hasJob) => {
    const client = (await pool.connect()) as unknown as Client;
    try {
      await client.query('BEGIN');
      await client.query('INSERT INTO pgboss.orders VALUES ($1, $2)', [id, ORDER]);
      const db = { executeSql: (text: string, values: unknown[]) => client.query(text, values) };
      if (hasJob) await boss.send('mails', { id }, { db });
      await client.query('COMMIT');
    } finally {
      client.release();
    }
  });
  await boss.stop({ graceful: false });
});
