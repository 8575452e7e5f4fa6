/** The journal on a server that it does not own: roles, replication, poolers and failovers. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Journal } from '@ds/journal';
import { migratePostgresJournal, openPostgresJournal } from '@ds/journal/postgres';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { failed } from '../../src/postgres/client.ts';
import { expectNoRepeat, fillJournal, observe, useCli } from '../cli.ts';
import { describeWithPostgres, hasPooler, type PostgresServer, startPostgres } from './server.ts';

vi.setConfig({ testTimeout: 120_000 });

const WRITE = [{ stream: 'a', records: [{ type: 'noted' }] }];

it('errors are classified by SQLSTATE, in any language', () => {
  expect(failed({ severity: 'FEHLER', code: '23514' }).code).toBe('JOURNAL_REFUSED');
  expect(failed({ severity: 'ERROR', code: '57014' }).code).toBe('JOURNAL_FAILED');
});

describeWithPostgres('on a shared PostgreSQL server', () => {
  const { run } = useCli({ withPg: true });
  let server: PostgresServer;
  let admin: pg.Pool;
  let url: string;

  beforeAll(async () => {
    server = await startPostgres();
    admin = new pg.Pool({ host: server.folder, user: 'postgres' }).on('error', () => {});
    url = `postgres://postgres@${encodeURIComponent(server.folder)}/postgres`;
  }, 120_000);
  afterAll(async () => {
    await admin?.end();
    await server?.stop();
  });

  async function open(
    schema: string,
    config: pg.PoolConfig = {},
    timeoutMs?: number,
  ): Promise<Journal<pg.PoolClient>> {
    const pool = new pg.Pool({
      host: server.folder,
      user: 'postgres',
      database: 'postgres',
      ...config,
    }).on('error', () => {});
    onTestFinished(() => pool.end());
    const journal = await openPostgresJournal<pg.PoolClient>({ pool, schema, timeoutMs });
    onTestFinished(() => journal.close());
    return journal;
  }

  it('the documented privileges suffice, in a schema named by a reserved word', async () => {
    await admin.query('CREATE ROLE app LOGIN');
    await expect(open('order', { user: 'app' })).rejects.toThrow('ds-journal migrate');
    run(['migrate', url, '--schema', 'order']);
    await admin.query(`GRANT USAGE ON SCHEMA "order" TO app;
      GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA "order" TO app`);
    const journal = await open('order', { user: 'app' });
    await fillJournal(journal as Journal<never>);
    expect(await journal.head('log/web')).toBe(45);
  });

  it('an append does not cost a query for each live reader of another stream', async () => {
    const journal = await open('many');
    const queries = vi.spyOn(pg.Client.prototype, 'query');
    onTestFinished(() => queries.mockRestore());
    const streams = Array.from({ length: 40 }, (_, number) => `order/${number}`);
    const readers = streams.map((stream) =>
      journal.read({ stream, follow: true })[Symbol.asyncIterator](),
    );
    const pages = readers.map((reader) => reader.next());
    for (const [number, stream] of streams.entries()) {
      await journal.append([{ stream, records: [{ type: 'paid' }] }]);
      expect((await pages[number]!).value).toMatchObject([{ stream, version: 1 }]);
    }
    const reads = queries.mock.calls.filter(([text]) => String(text).includes('AS forgotten'));
    expect(reads.length).toBeGreaterThanOrEqual(streams.length);
    expect(reads.length).toBeLessThan(4 * streams.length);

    const [deleted, continued] = [readers[0]!.next(), readers[1]!.next()];
    await Promise.all([
      expect(deleted).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' }),
      journal.deleteStream('order/0'),
    ]);
    await journal.append([{ stream: 'order/1', records: [{ type: 'sent' }] }]);
    expect((await continued).value).toMatchObject([{ version: 2 }]);
  });

  it('tables without a replica identity get one, but opening never waits for that', async () => {
    await migratePostgresJournal({ pool: admin, schema: 'old' });
    await admin.query('ALTER TABLE old.state DROP CONSTRAINT state_pkey');
    const maintenance = await admin.connect();
    await maintenance.query('BEGIN; ANALYZE old.state');
    await (await open('old')).append(WRITE);
    await maintenance.query('COMMIT');
    maintenance.release();
    await admin.query('CREATE PUBLICATION everything FOR ALL TABLES');
    for (const schema of ['old', 'new']) await fillJournal((await open(schema)) as Journal<never>);
  });

  it('text that JSON operators reject is read back exactly, and spoils no query', async () => {
    const journal = await open('text');
    const data = { total: 2, notes: ['a\0b', '\ud83c', '\\u0000', '\u{1f370}'] };
    await journal.append([{ stream: 'a', records: [{ type: 't', data, metadata: data }] }]);
    const { value } = await journal.read()[Symbol.asyncIterator]().next();
    expect(value).toMatchObject([{ data, metadata: data }]);
    const { rows } = await admin.query(
      "SELECT data->>'total' AS a, metadata->>'total' AS b FROM text.records",
    );
    expect(rows).toEqual([{ a: '2', b: '2' }]);
  });

  it('a silent connection times out and is replaced, but a slow statement completes', async () => {
    const pairs: [near: Socket, far: Socket][] = [];
    const relay = createServer((near) => {
      const far = connect(join(server.folder, '.s.PGSQL.5432'));
      pairs.push([near, far]);
      for (const socket of [near, far]) socket.on('error', () => socket.destroy());
      near.pipe(far).pipe(near);
    }).listen(0, '127.0.0.1');
    await once(relay, 'listening');
    onTestFinished(() => void relay.close());
    const silence = (): void => {
      for (const [near, far] of pairs.splice(0)) {
        near.unpipe().resume();
        far.unpipe().destroy();
      }
    };
    await migratePostgresJournal({ pool: admin, schema: 'failover' });
    const { port } = relay.address() as AddressInfo;
    const journal = await open('failover', { host: '127.0.0.1', port }, 4_000);
    silence();
    await expect(journal.head('a')).rejects.toThrow('did not answer within 4000 ms');
    const cutOff = (client: pg.PoolClient) => {
      silence();
      return client.query('SELECT 1');
    };
    await expect(journal.append(WRITE, { with: cutOff })).rejects.toThrow('nothing has changed');
    await journal.append(WRITE, { with: (client) => client.query('SELECT pg_sleep(4.5)') });
    expect(await journal.head('a')).toBe(1);
  });

  it.runIf(hasPooler)('works behind PgBouncer in transaction mode, without LISTEN', async () => {
    const host = await server.startPooler();
    const journal = await open('pooled', { host, port: 6432 });
    const pages = journal.read({ follow: true })[Symbol.asyncIterator]();
    const first = pages.next();
    const queries = vi.spyOn(pg.Client.prototype, 'query');
    const sent = () => queries.mock.calls.map(([text]) => String(text));
    await vi.waitFor(
      () =>
        expect(sent().filter((text) => text.includes('AS forgotten')).length).toBeGreaterThan(2),
      60_000,
    );
    expect(sent().filter((text) => text.startsWith('LISTEN'))).toEqual([]);
    queries.mockRestore();
    await journal.append(WRITE, { with: (client) => client.query('SELECT 1') });
    expect((await first).value).toMatchObject([{ stream: 'a' }]);
    await fillJournal(journal as Journal<never>);
    expect(await journal.checkpoint('mailer')).toBe(60);
  });

  it('a copy is indistinguishable from its source, also by way of a directory', async () => {
    const source = (await open('source')) as Journal<never>;
    await fillJournal(source);
    const exported = run(['export', url, '--schema', 'source']);
    const into = ['import', url, '--schema', 'copy'];
    expect(() => run(into, `${exported}{}`)).toThrow('a line must have a stream');
    run(['import', 'directory'], exported);
    run(into, run(['export', 'directory']));
    expect(run(['export', url, '--schema', 'copy'])).toBe(exported);
    expect(await observe((await open('copy')) as Journal<never>)).toEqual(await observe(source));
  });

  it('an import gives the positions of later records to no others', async () => {
    const lost = (await open('lost')) as Journal<never>;
    await fillJournal(lost);
    run(['import', url, '--schema', 'restored'], run(['export', url, '--schema', 'lost']));
    await expectNoRepeat(lost, (await open('restored')) as Journal<never>);
  });

  it('data that the target cannot hold is dropped only on request', () => {
    const lines = '{"stream":"a","type":"t"}\n{"entry":{"key":"AQ==","value":""}}';
    expect(() => run(['import', url], lines)).toThrow(/line 2: .*--journal-only/);
    run(['import', url, '--journal-only'], lines);
    expect(run(['streams', url])).toMatch(/^a {2}1 /);
  });
});
