/** Positions continue after a clean restart, and skip a range wherever records may be lost. */
import { execFileSync } from 'node:child_process';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { openPostgresJournal } from '../../src/postgres.ts';
import {
  describeWithPostgres,
  type PostgresNode,
  type PostgresServer,
  postgresProgram,
  startPostgres,
} from './server.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const LOST_CURSOR = { code: 'JOURNAL_REMOVED', isHistoryLost: true };

function poolOf({ folder }: PostgresNode, user = 'postgres'): pg.Pool {
  // No connection is reused, so none is left from before a restart.
  const pool = new pg.Pool({ host: folder, user, database: 'postgres', maxUses: 1 }).on(
    'error',
    () => {},
  );
  onTestFinished(() => pool.end());
  return pool;
}

async function open(pool: pg.Pool, schema: string) {
  const journal = await openPostgresJournal({ pool, schema, onHistoryLost() {} });
  onTestFinished(() => journal.close());
  return {
    journal,
    append: async () =>
      (await journal.append([{ stream: 'a', records: [{ type: 't' }] }])).position,
    read: (after: number) => journal.read({ after })[Symbol.asyncIterator]().next(),
  };
}

describeWithPostgres('positions', () => {
  let server: PostgresServer;
  const restart = () => server.halt('SIGINT').then(() => server.resume());
  beforeAll(async () => {
    server = await startPostgres();
    const client = new pg.Client({ host: server.folder, user: 'postgres' });
    await client.connect();
    await client.query('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');
    await client.end();
  });
  afterAll(() => server.stop());

  it('continue after clean restarts, and skip after a crash, which a disk snapshot resembles', async () => {
    const { append } = await open(poolOf(server, 'app'), 'restarted');
    for (const position of [1, 2]) {
      await restart();
      expect(await append()).toBe(position);
    }
    await server.crash();
    await restart();
    const skipped = await append();
    expect(skipped).toBeGreaterThan(2 ** 20);
    expect(skipped).toBeLessThan(2 ** 22);
    await restart();
    expect(await append()).toBe(skipped + 1);
  });

  it('do not recur on a promoted standby that was copied from the stopped primary', async () => {
    const { append } = await open(poolOf(server), 'promoted');
    await append();
    await server.halt('SIGINT');
    const standby = await server.startReplica('files');
    await server.resume();
    const lost = await append();
    const pool = poolOf(standby);
    await pool.query('SELECT pg_promote()');
    const promoted = await open(pool, 'promoted');
    const skipped = await promoted.append();
    await expect(promoted.read(lost)).rejects.toMatchObject(LOST_CURSOR);
    await standby.halt('SIGINT');
    await standby.resume();
    expect(await promoted.append()).toBe(skipped + 1);
  });

  it('do not recur after a dump is restored into the running server', async () => {
    const pool = poolOf(server);
    const before = await open(pool, 'dumped');
    await before.append();
    const target = ['-h', server.folder, '-U', 'postgres', '-d', 'postgres'];
    const input = execFileSync(postgresProgram('pg_dump'), [...target, '-Fc', '-n', 'dumped']);
    const lost = await before.append();
    execFileSync(postgresProgram('pg_restore'), [...target, '--clean'], { input });
    const restored = await open(pool, 'dumped');
    for (let count = 0; count < 2; count += 1) await restored.append();
    await expect(restored.read(lost)).rejects.toMatchObject(LOST_CURSOR);
    await expect(before.journal.head('a')).rejects.toMatchObject({ isHistoryLost: true });
  });

  it('skip after a clean start if the operator has removed the lineage', async () => {
    const pool = poolOf(server);
    const { append } = await open(pool, 'copied');
    await restart();
    await pool.query("UPDATE copied.state SET epoch = epoch - 'lineage'");
    expect(await append()).toBeGreaterThan(2 ** 20);
  });

  it('skip after every start of a server that withholds its control file', async () => {
    await poolOf(server).query('REVOKE EXECUTE ON FUNCTION pg_control_checkpoint FROM PUBLIC');
    const { append } = await open(poolOf(server, 'app'), 'withheld');
    expect(await append()).toBe(1);
    await restart();
    expect(await append()).toBeGreaterThan(2 ** 20);
  });
});
