import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { journalConformance } from '@ds/journal/conformance';
import { openPostgresJournal, type PostgresClient, type PostgresPool } from '@ds/journal/postgres';
import { build } from 'esbuild';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
// @boundaries-ignore how programs are built for tests is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { describeWithPostgres, type PostgresServer, startPostgres } from './server.ts';
import { openSubject, newPool as poolOf, type Subject } from './subject.ts';

// Crash recovery of the server is slow on a busy machine.
vi.setConfig({ testTimeout: 240_000 });

describeWithPostgres('in PostgreSQL', () => {
  let server: PostgresServer;
  let schemas = 0;

  beforeAll(async () => {
    server = await startPostgres();
  }, 60_000);
  afterAll(() => server?.stop());

  const newPool = (): pg.Pool => poolOf(server.folder);

  const open = ({ pool, schema }: Pick<Subject, 'pool' | 'schema'>) =>
    openPostgresJournal<pg.PoolClient>({ pool, schema });

  async function create(): Promise<Subject> {
    schemas += 1;
    const schema = `journal_${schemas}`;
    const subject = await openSubject(server.folder, schema);
    await subject.pool.query(`CREATE TABLE ${schema}.numbers (name text PRIMARY KEY, value int)`);
    return subject;
  }

  const { uncovered } = journalConformance<Subject, pg.PoolClient>({
    describe,
    it,
    expect,
    create,
    steps: 150,
    awaitsWith: true,
    ownNumbers: {
      add: async (client, name, amount) => {
        // Uses the table in the schema of the journal that opened the transaction.
        await client.query(
          `INSERT INTO journal_${schemas}.numbers VALUES ($1, $2)
           ON CONFLICT (name) DO UPDATE SET value = numbers.value + $2`,
          [name, amount],
        );
      },
      read: async ({ pool, schema }, name) => {
        const { rows } = await pool.query(`SELECT value FROM ${schema}.numbers WHERE name = $1`, [
          name,
        ]);
        return rows[0]?.value ?? 0;
      },
    },
    async reopen(subject) {
      await subject.journal.close();
      subject.journal = await open(subject);
      return subject.journal;
    },
    async crash(subject) {
      const { journal } = subject;
      await server.crash();
      await journal.close();
      subject.journal = await open(subject);
      return subject.journal;
    },
  });

  it('runs the entire conformance suite', () => {
    expect(uncovered).toEqual([]);
  });

  /** Three writers append, some slowly, while a reader resumes from its last position. */
  async function readBesideMany(
    change: (pool: pg.Pool) => PostgresPool<pg.PoolClient>,
  ): Promise<{ seen: number[]; all: number[] }> {
    const subject = await create();
    const { schema, journal: own } = subject;
    await subject.pool.query(`CREATE SEQUENCE ${schema}.taken`);
    const pools = [newPool(), newPool(), newPool()];
    const journals = await Promise.all(
      pools.map((pool) => openPostgresJournal({ pool: change(pool), schema })),
    );
    const sleep = (client: pg.PoolClient) => client.query('SELECT pg_sleep(random() / 50)');
    let isBusy = true;
    const appending = journals.map(async (journal, process) => {
      for (let i = 0; i < 50; i += 1) {
        const write = (kind: string) => [
          { stream: `s-${process}/${kind}`, records: [{ type: 'noted' }] },
        ];
        await Promise.all([
          journal.append(write('slow'), { with: sleep }),
          ...['a', 'b', 'c'].map((kind) => journal.append(write(kind))),
        ]);
      }
    });
    const read = async (after: number): Promise<number[]> => {
      const found: number[] = [];
      for await (const page of own.read()) found.push(...page.map(({ position }) => position));
      return found.filter((position) => position > after);
    };
    const seen: number[] = [];
    const reading = (async () => {
      for (let isLast = false; !isLast;) {
        isLast = !isBusy;
        seen.push(...(await read(seen.at(-1) ?? 0)));
      }
    })();
    await Promise.all(appending);
    isBusy = false;
    await reading;
    const all = await read(0);
    for (const journal of journals) await journal.close();
    for (const pool of pools) await pool.end();
    await subject.close();
    return { seen, all };
  }

  it('a resuming reader skips no record of concurrent writers', async () => {
    const { seen, all } = await readBesideMany((pool) => pool);
    expect(all).toEqual(Array.from({ length: 600 }, (_, i) => i + 1));
    expect(seen).toEqual(all);
  });

  it('the same test fails if positions are assigned before the commit', async () => {
    const takeEarly = (text: string): string =>
      text
        .replace('LIMIT 1) s FOR UPDATE', 'LIMIT 1) s')
        .replace(
          /'position', s.position(.*FROM ("\w+")\.state ORDER BY format DESC LIMIT 1\) s)$/s,
          (_, rest, schema) => `'position', nextval('${schema}.taken') * 100${rest}`,
        )
        // Without timestamps, the disorder is not taken for a lost history.
        .replace("'nowMs', ", "'nowMs', 0, 'unused', ")
        .replace(/SET position = (\d+)/, 'SET position = greatest(position, $1)');
    const { seen, all } = await readBesideMany((pool) => ({
      async connect() {
        const client = await pool.connect();
        return new Proxy(client, {
          get(target, name) {
            const value = Reflect.get(target, name) as unknown;
            if (typeof value !== 'function') return value;
            if (name !== 'query') return value.bind(target) as unknown;
            return (text: string, values?: unknown[]) => target.query(takeEarly(text), values);
          },
        });
      },
    }));
    expect(seen.length).toBeLessThan(all.length);
  });

  it('an append fails if with has swallowed a query error', async () => {
    const subject = await create();
    const { journal } = subject;
    const { position } = await journal.append([{ stream: 'a', records: [{ type: 'noted' }] }]);
    const fail = (client: pg.PoolClient) => client.query('SELECT nonsense').catch(() => {});
    const moved = journal.moveCheckpoint('f', { from: 0, to: position }, { with: fail });
    await expect(moved).rejects.toMatchObject({ code: 'JOURNAL_FAILED' });
    const appended = journal.append([{ stream: 'a', records: [{ type: 'b' }] }], { with: fail });
    await expect(appended).rejects.toMatchObject({ code: 'JOURNAL_FAILED' });
    expect(await journal.head('a')).toBe(1);
    expect(await journal.checkpoint('f')).toBe(0);
    await subject.close();
  });

  it('nothing is appended if with ends the transaction or releases the client', async () => {
    const subject = await create();
    const { journal } = subject;
    const write = [{ stream: 'a', records: [{ type: 'noted' }] }];
    const ends = [
      (client: pg.PoolClient) => client.query('COMMIT'),
      (client: pg.PoolClient) => client.query('ROLLBACK; BEGIN'),
      (client: pg.PoolClient) => client.release(),
    ];
    for (const end of ends) {
      await expect(journal.append(write, { with: end })).rejects.toThrow(
        /^with must not .*: the journal/,
      );
    }
    expect(await journal.head('a')).toBe(0);
    await journal.append(write, { with: (client) => client.query('SELECT 1') });
    expect(await journal.head('a')).toBe(1);
    await subject.close();
  });

  it('requires a pool, not a client', async () => {
    const client = new pg.Client({ host: server.folder, user: 'postgres' });
    const opening = openPostgresJournal({ pool: client as never });
    await expect(opening).rejects.toThrow(/pool must be a pg Pool/);
  });

  it('reports whether a failed commit may have taken effect', async () => {
    const subject = await create();
    const { journal, pool, schema } = subject;
    let isOpen = false;
    const losing = await openPostgresJournal<pg.PoolClient>({
      schema,
      pool: {
        async connect() {
          const client = await pool.connect();
          const query = client.query.bind(client) as PostgresClient['query'];
          const lose: PostgresClient['query'] = async (text, values) => {
            const result = await query(text, values);
            if (text === 'COMMIT' && isOpen) throw new Error('Connection terminated');
            return result;
          };
          return Object.assign(client, { query: lose });
        },
      },
    });
    const write = [{ stream: 'a', records: [{ type: 'noted', id: 'x' }] }];
    isOpen = true;
    await expect(losing.append(write)).rejects.toThrow(/the outcome is unknown/);
    expect(await journal.append(write)).toMatchObject({ added: 0, versions: [1] });
    await pool.query(`CREATE TABLE ${schema}.late (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)`);
    const twice = (client: pg.PoolClient) =>
      client.query(`INSERT INTO ${schema}.late VALUES (1), (1)`);
    const refused = journal.append([{ stream: 'b', records: [{ type: 'noted' }] }], {
      with: twice,
    });
    await expect(refused).rejects.toThrow(/nothing has changed: duplicate key/);
    await losing.close();
    await subject.close();
  });

  it('a connection lost during a read is an error, not the end of the records', async () => {
    const subject = await create();
    const { schema } = subject;
    const pool = newPool();
    const journal = await openPostgresJournal({ pool, schema });
    // The only idle connection, which is therefore used next.
    const client = (await pool.connect()) as pg.PoolClient & {
      readonly connection: { readonly stream: Socket };
    };
    client.release();
    const asking = journal.head('a');
    await setImmediate();
    client.connection.stream.destroy(new Error('the cable was pulled'));
    await expect(asking).rejects.toMatchObject({ code: 'JOURNAL_FAILED' });
    expect(await journal.head('a')).toBe(0);
    await journal.close();
    await pool.end();
    await subject.close();
  });

  it('does not depend on database defaults', async () => {
    const subject = await create();
    const { schema } = subject;
    const options = '-c default_transaction_isolation=serializable -c synchronous_commit=off';
    const pool = new pg.Pool({ host: server.folder, user: 'postgres', options });
    const journals = [
      await openPostgresJournal<pg.PoolClient>({ pool, schema }),
      await openPostgresJournal<pg.PoolClient>({ pool, schema }),
    ];
    const write = [{ stream: 'a', records: [{ type: 'noted' }] }];
    for (let i = 0; i < 20; i += 1) {
      await Promise.all(journals.map((journal) => journal.append(write)));
    }
    expect(await subject.journal.head('a')).toBe(40);
    let commit: unknown;
    const look = async (client: pg.PoolClient): Promise<void> => {
      commit = (await client.query('SHOW synchronous_commit')).rows[0];
    };
    await journals[0]!.append(write, { with: look });
    expect(commit).toEqual({ synchronous_commit: 'local' });
    for (const journal of journals) await journal.close();
    await pool.end();
    await subject.close();
  });

  it('retention waits for a consumer that is creating its checkpoint', async () => {
    const subject = await create();
    const { journal } = subject;
    const records = Array.from({ length: 5 }, () => ({ type: 'noted' }));
    await journal.append([{ stream: 'a', records }]);
    let retaining: Promise<number> | undefined;
    const retainMeanwhile = async (client: pg.PoolClient): Promise<void> => {
      retaining = journal.retain('a', { maxRecords: 1 });
      await client.query('SELECT pg_sleep(0.1)');
    };
    await journal.moveCheckpoint('new', { from: 0, to: 2 }, { with: retainMeanwhile });
    expect(await retaining).toBe(2);
    await subject.close();
  });

  it('a recreated stream keeps the tombstone of its predecessor', async () => {
    const subject = await create();
    const { journal } = subject;
    const append = () => journal.append([{ stream: 'a/1', records: [{ type: 'noted' }] }]);
    await append();
    await journal.deleteStream('a/1');
    for (let i = 0; i < 5; i += 1) await append();
    expect(await journal.retain('a/1', { maxRecords: 1 })).toBe(4);
    const types: string[] = [];
    for await (const page of journal.read()) types.push(...page.map(({ type }) => type));
    expect(types).toEqual(['$deleted', 'noted']);
    await subject.close();
  });

  it('a reader detects a recreated stream, also if pg parses bigints as numbers', async () => {
    const subject = await create();
    const { schema } = subject;
    const types = {
      getTypeParser: (id: number) => (id === 20 ? Number : pg.types.getTypeParser(id)),
    };
    const pool = new pg.Pool({ host: server.folder, user: 'postgres', types } as pg.PoolConfig);
    const journal = await openPostgresJournal({ pool, schema });
    const append = () => journal.append([{ stream: 'a', records: [{ type: 'noted' }] }]);
    await append();
    const pages = journal.read({ stream: 'a', follow: true })[Symbol.asyncIterator]();
    await pages.next();
    await journal.deleteStream('a');
    await append();
    await append();
    await expect(pages.next()).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
    await journal.close();
    await pool.end();
    await subject.close();
  });

  it('concurrent page requests are served in order, and can be aborted', async () => {
    const subject = await create();
    const { journal, pool } = subject;
    const records = Array.from({ length: 1_500 }, () => ({ type: 'noted' }));
    await journal.append([{ stream: 'a', records }]);
    const pages = journal.read()[Symbol.asyncIterator]();
    const both = await Promise.all([pages.next(), pages.next()]);
    expect(both.map(({ value }) => value?.[0]?.position as number)).toEqual([1, 1_001]);
    const clients = await Promise.all(Array.from({ length: 20 }, () => pool.connect()));
    const reading = journal.read({ signal: AbortSignal.timeout(50) })[Symbol.asyncIterator]();
    await expect(reading.next()).rejects.toMatchObject({ name: 'TimeoutError' });
    for (const client of clients) client.release();
    await subject.close();
  });

  it('the command line imports every line', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'journal-import-'));
    const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
    await build(program({ bin: source('../../src/bin.ts') }, folder));
    const lines = Array.from({ length: 3_000 }, (_, i) => `{"stream":"a","type":"t","data":${i}}`);
    const place = `postgres://postgres@${encodeURIComponent(server.folder)}/postgres`;
    const run = (args: readonly string[], input?: string): string =>
      execFileSync(process.execPath, [join(folder, 'bin.mjs'), ...args], {
        cwd: source('.'),
        encoding: 'utf8',
        input,
      });
    run(['import', place], lines.join('\n'));
    expect(run(['streams', place, '--reverse'])).toMatch(/^a {2}3000 /);
    rmSync(folder, { recursive: true });
  });

  it('tombstones expire after consumers have read them', async () => {
    const subject = await create();
    const { journal, pool, schema } = subject;
    const comeAndGo = async (stream: string): Promise<void> => {
      await journal.append([{ stream, records: [{ type: 'noted' }] }]);
      await journal.deleteStream(stream);
    };
    const positions = async (after?: number): Promise<number[]> => {
      const found: number[] = [];
      for await (const page of journal.read({ after })) {
        found.push(...page.map(({ position }) => position));
      }
      return found;
    };
    await comeAndGo('a/1');
    await comeAndGo('a/2');
    await journal.moveCheckpoint('slow', { from: 0, to: 2 });
    await pool.query(`UPDATE ${schema}.records SET recorded_at = 0`);
    await comeAndGo('a/3');
    expect(await positions()).toEqual([4, 6]);
    await expect(positions(1)).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
    // A reader that starts at the beginning is unaffected.
    expect(await positions(0)).toEqual([4, 6]);
    await journal.moveCheckpoint('slow', { from: 2, to: 6 });
    await comeAndGo('a/4');
    expect(await positions()).toEqual([6, 8]);
    await subject.close();
  });
});
