/** Isolation between callers that share a commit, a pool, a page or a replica. */
import { setTimeout } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import type { ReadOptions } from '@ds/journal';
import { openPostgresJournal } from '@ds/journal/postgres';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { describeWithPostgres, type PostgresServer, startPostgres } from './server.ts';
import { newPool, openSubject, type Subject } from './subject.ts';

/** How long a reader waits before it asks a lagging replica again. */
const LAG_LOOK_MS = 50;
const PATIENT = { timeout: 120_000, interval: 5 };

async function untilTrue(pool: pg.Pool, condition: string): Promise<void> {
  const holds = async () => (await pool.query(`SELECT ${condition} AS holds`)).rows[0].holds;
  await vi.waitUntil(holds, PATIENT);
}

describeWithPostgres('in PostgreSQL', () => {
  let server: PostgresServer;
  let schemas = 0;

  beforeAll(async () => {
    server = await startPostgres();
  }, 60_000);
  afterAll(() => server?.stop());

  const create = (): Promise<Subject> => {
    schemas += 1;
    return openSubject(server.folder, `journal_${schemas}`);
  };

  it('a page is bounded by its uncompressed size', async () => {
    const subject = await create();
    const { journal } = subject;
    const record = { type: 'noted', data: 'x'.repeat(200_000) };
    await journal.append([{ stream: 'a', records: Array.from({ length: 12 }, () => record) }]);
    const lengths: number[] = [];
    for await (const page of journal.read()) lengths.push(page.length);
    expect(lengths).toEqual([5, 5, 2]);
    expect(await journal.retain('a', { maxBytes: 700_000 })).toBe(9);
    await subject.close();
  });

  it('a rejected append does not fail others in the same commit', async () => {
    const subject = await create();
    const { journal, pool, schema } = subject;
    await pool.query(`ALTER TABLE ${schema}.records ADD CHECK (type <> 'refused')`);
    const types = ['a', 'b', 'refused', 'c', 'd', 'refused', 'e'];
    const appends = types.map((type) => journal.append([{ stream: 'a', records: [{ type }] }]));
    const ends = await Promise.allSettled(appends);
    expect(ends.map(({ status }) => status === 'fulfilled')).toEqual(
      types.map((type) => type !== 'refused'),
    );
    expect(ends[2]).toMatchObject({ reason: { code: 'JOURNAL_REFUSED' } });
    expect(await journal.head('a')).toBe(5);
    await subject.close();
  });

  it('any number of with callbacks can query the journal without deadlock', async () => {
    const subject = await create();
    const { schema } = subject;
    const clock = new ManualClock();
    const pool = newPool(server.folder, 3);
    const journal = await openPostgresJournal<pg.PoolClient>({ pool, schema, clock });
    const write = (stream: string) => [{ stream, records: [{ type: 'noted' }] }];
    const heads: number[] = [];
    const ask = async (): Promise<void> => void heads.push(await journal.head('a'));
    const streams = ['b', 'c', 'd', 'e', 'f'];
    await Promise.all(streams.map((stream) => journal.append(write(stream), { with: ask })));
    expect(heads).toEqual([0, 0, 0, 0, 0]);
    // Nested `with` calls would wait for each other indefinitely.
    const ends = ['g', 'h', 'i'].map((stream) =>
      journal.append(write(stream), {
        with: async () => {
          const inner = journal.append(write('a'), { with: ask });
          for (let i = 0; i < 10; i += 1) clock.advance(10_000);
          await inner;
        },
      }),
    );
    // The first and third calls are rejected, which frees a permit.
    const refused = (await Promise.allSettled(ends)).filter(({ status }) => status === 'rejected');
    expect(refused.length).toBeGreaterThanOrEqual(2);
    for (const end of refused) expect(end).toMatchObject({ reason: { code: 'JOURNAL_FAILED' } });
    await journal.close();
    await pool.end();
    await subject.close();
  });

  it('live readers of several journals leave a connection for transactions', async () => {
    const pool = newPool(server.folder, 3);
    const write = [{ stream: 'a', records: [{ type: 'noted' }] }];
    const journals = [];
    for (const schema of ['one', 'other'])
      journals.push(await openPostgresJournal({ pool, schema }));
    const readers = journals.map((journal) =>
      journal.read({ follow: true })[Symbol.asyncIterator](),
    );
    for (const version of [1, 2, 3]) {
      const pages = Promise.all(readers.map((reader) => reader.next()));
      for (const journal of journals) await journal.append(write, { with: () => {} });
      expect(await pages).toMatchObject([{ value: [{ version }] }, { value: [{ version }] }]);
    }
    for (const journal of journals) await journal.close();
    await pool.end();
  });

  it('a checkpoint move from 0 to 0 conflicts with a concurrent first move', async () => {
    const subject = await create();
    const { journal, pool } = subject;
    await journal.append([{ stream: 'a', records: [{ type: 'noted' }] }]);
    let outcome: unknown;
    let reset: Promise<unknown> | undefined;
    const race = async (): Promise<void> => {
      reset = journal.moveCheckpoint('table', { from: 0, to: 0 }).then(
        () => (outcome = 'moved'),
        (error: unknown) => (outcome = error),
      );
      const blocked = 'SELECT 1 FROM pg_locks WHERE NOT granted';
      while (outcome === undefined && (await pool.query(blocked)).rows.length === 0)
        await setTimeout(5);
    };
    await journal.moveCheckpoint('table', { from: 0, to: 1 }, { with: race });
    await reset;
    expect(outcome).toMatchObject({ code: 'JOURNAL_CONFLICT' });
    await subject.close();
  });

  it("does not depend on the pool's type parsers", async () => {
    const types = { getTypeParser: () => String } as pg.CustomTypesConfig;
    const pool = new pg.Pool({ host: server.folder, user: 'postgres', types });
    await (await openPostgresJournal({ pool, schema: 'unparsed' })).close();
    const journal = await openPostgresJournal({ pool, schema: 'unparsed' });
    const values = [new Uint8Array([0, 92, 255]), new Uint8Array(), 'a\0b', { a: 1 }];
    await journal.append([
      { stream: 'a', records: values.map((data) => ({ type: 'noted', data })) },
    ]);
    const found: unknown[] = [];
    for await (const page of journal.read()) found.push(...page.map(({ data }) => data));
    expect(found).toEqual(values);
    await journal.close();
    await pool.end();
  });

  it('a lagging replica is not reported as removed records', async () => {
    const subject = await create();
    const { journal, schema } = subject;
    const append = () => journal.append([{ stream: 'a', records: [{ type: 'noted' }] }]);
    await append();
    const { folder } = await server.startReplica();
    const pool = newPool(folder);
    const replicaClock = new ManualClock();
    const timers = vi.spyOn(replicaClock, 'setTimer');
    const replica = await openPostgresJournal({ pool, schema, clock: replicaClock });
    await pool.query('SELECT pg_wal_replay_pause()');
    await untilTrue(pool, "pg_get_wal_replay_pause_state() = 'paused'");
    for (let i = 0; i < 3; i += 1) await append();
    const found: (readonly number[])[] = [];
    const read = async (options: ReadOptions): Promise<void> => {
      for await (const page of replica.read(options)) {
        found.push(page.map(({ version }) => version));
        if (options.follow) return;
      }
    };
    const reading = [{ after: 3 }, { stream: 'a', after: 3 }].flatMap((options) => [
      read(options),
      read({ ...options, follow: true }),
    ]);
    // Each reader has found the replica behind, and waits for its next look.
    const waits = () => timers.mock.calls.filter(([delayMs]) => delayMs === LAG_LOOK_MS).length;
    await Promise.race([...reading, vi.waitUntil(() => waits() >= reading.length, PATIENT)]);
    expect(found).toEqual([]);
    await pool.query('SELECT pg_wal_replay_resume()');
    await untilTrue(pool, `(SELECT count(*) FROM ${schema}.records) = 4`);
    replicaClock.advance(LAG_LOOK_MS);
    await Promise.all(reading);
    expect(found).toEqual([[4], [4], [4], [4]]);
    // The replica cannot know whether the records are delayed or removed.
    const clock = new ManualClock();
    const patient = await openPostgresJournal({ pool, schema, clock });
    const waiting = patient.read({ stream: 'a', after: 9 })[Symbol.asyncIterator]().next();
    let outcome: unknown;
    const end = (result: unknown) => (outcome = result);
    waiting.then(end, end);
    while (outcome === undefined) {
      await setTimeout(5);
      clock.advance(5_000);
    }
    expect(outcome).toMatchObject({ code: 'JOURNAL_FAILED' });
    await patient.close();
    await replica.close();
    await pool.end();
    await subject.close();
  });

  it('binary data counts like JSON towards page and retention limits', async () => {
    const subject = await create();
    const { journal } = subject;
    const record = { type: 'noted', data: new Uint8Array(300_000) };
    await journal.append([{ stream: 'a', records: Array.from({ length: 7 }, () => record) }]);
    const lengths: number[] = [];
    for await (const page of journal.read()) lengths.push(page.length);
    expect(lengths).toEqual([3, 3, 1]);
    expect(await journal.retain('a', { maxBytes: 700_000 })).toBe(5);
    await subject.close();
  });

  it('large records are not grouped into one statement', async () => {
    const subject = await create();
    const { journal, pool, schema } = subject;
    const data = new Uint8Array(5 * 2 ** 20);
    const streams = ['a', 'b', 'c'];
    await Promise.all(
      streams.map((stream) => journal.append([{ stream, records: [{ type: 'noted', data }] }])),
    );
    const { rows } = await pool.query(
      `SELECT count(DISTINCT xmin::text)::int AS commits FROM ${schema}.records`,
    );
    expect(rows).toEqual([{ commits: 3 }]);
    await subject.close();
  });
});
