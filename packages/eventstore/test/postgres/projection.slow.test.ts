/** Read models in the tables of a real PostgreSQL server. */
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { openPostgresJournal } from '@ds/journal/postgres';
import { MemoryStore } from '@ds/storage/memory';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  type PostgresServer,
  startPostgres,
} from '../../../journal/test/postgres/server.ts';
import { aggregate, openEventStore, PostgresProjection } from '../../src/index.ts';

describeWithPostgres('a projection into PostgreSQL tables', () => {
  let server: PostgresServer;
  let pool: pg.Pool;
  beforeAll(async () => {
    server = await startPostgres();
    pool = new pg.Pool({ host: server.folder, user: 'postgres', max: 20 });
  });
  afterAll(async () => {
    await pool?.end();
    await server?.stop();
  });

  async function setUp(name: string) {
    const of = aggregate(name, {
      initialState: 0,
      decide: (cents: number) => ({ type: 'paid', cents }),
      evolve: (sum: number, { cents }) => sum + cents,
    });
    await pool.query(`CREATE TABLE ${name} (id text, cents int)`);
    const journal = await openPostgresJournal<pg.PoolClient>({ pool });
    const events = await openEventStore({ store: new MemoryStore(), journal: journal as never });
    onTestFinished(() => events.close().then(() => journal.close()));
    const state = { failAt: -1, problems: [] as unknown[] };
    const start = (clock?: ManualClock) =>
      new PostgresProjection(name, {
        journal,
        of,
        clock,
        project: async (sql, { cents }, { id }) => {
          await sql.query(`INSERT INTO ${name} VALUES ($1, $2)`, [id, cents]);
          if (cents === state.failAt) throw new Error('a bug');
        },
        forget: (sql, { id }) => sql.query(`DELETE FROM ${name} WHERE id = $1`, [id]),
        onProblem: (problem) => state.problems.push(problem),
      });
    const pay = async (cents: number, id = 'a') => (await events.execute(of, id, cents)).position;
    const rows = async () =>
      (await pool.query(`SELECT cents FROM ${name} ORDER BY 1`)).rows.map(({ cents }) => cents);
    return { of, journal, events, state, start, pay, rows };
  }

  it('applies each event once when two processes run it', async () => {
    const { state, start, pay, rows } = await setUp('race');
    await using one = start();
    await using other = start();
    const all = Array.from({ length: 40 }, (_, cents) => cents);
    let position = 0;
    for (const cents of all) position = await pay(cents);
    await Promise.all([one.seen(position), other.seen(position)]);
    expect(await rows()).toEqual(all);
    expect(state.problems).toEqual([]);
  });

  it('applies events again whose effects a failover has lost, without a new event', async () => {
    const { start, pay, rows } = await setUp('lost');
    const clock = new ManualClock();
    await using projection = start(clock);
    await projection.seen(await pay(1));
    await pool.query("DELETE FROM lost; DELETE FROM journal.followers WHERE name LIKE '%/lost'");
    await vi.waitFor(async () => {
      clock.advance(10_000);
      expect(await rows()).toEqual([1]);
    }, 60_000);
  });

  it('rolls back a failing event, and applies it once it succeeds', async () => {
    const { state, start, pay, rows } = await setUp('failure');
    state.failAt = 2;
    await using projection = start();
    await projection.seen(await pay(1));
    const position = await pay(2);
    const code = 'EVENTSTORE_PROJECTION_FAILED';
    await expect(projection.seen(position)).rejects.toMatchObject({ code, version: 2 });
    expect(await rows()).toEqual([1]);
    state.failAt = -1;
    await expect.poll(rows, { timeout: 60_000 }).toEqual([1, 2]);
  });

  it('recovers from an outage without a new event', async () => {
    const { journal, state, start } = await setUp('outage');
    vi.spyOn(journal, 'checkpoint').mockRejectedValueOnce(new Error('the server is restarting'));
    await using projection = start();
    await expect.poll(() => state.problems, { timeout: 60_000 }).toHaveLength(1);
    await expect.poll(() => projection.status().problem, { timeout: 60_000 }).toBeUndefined();
  });

  it('forgets deleted aggregates, and rebuilds after a reset', async () => {
    const { of, events, start, pay, rows } = await setUp('rebuilt');
    await using projection = start();
    await projection.seen(await pay(1, 'gone'));
    await events.delete(of, 'gone');
    const position = await pay(2);
    await projection.seen(position);
    expect(await rows()).toEqual([2]);
    await pool.query("INSERT INTO rebuilt VALUES ('stray', 9)");
    await projection.reset((sql) => sql.query('DELETE FROM rebuilt'));
    await projection.seen(position);
    expect(await rows()).toEqual([2]);
  });

  it('notices a reset by another process', async () => {
    const { start, pay, rows } = await setUp('elsewhere');
    await using projection = start();
    const position = await pay(1);
    await projection.seen(position);
    const other = start();
    await other.reset((sql) => sql.query('DELETE FROM elsewhere'));
    await other.close();
    await projection.seen(position);
    expect(await rows()).toEqual([1]);
  });

  it('serves new tables only from all events, unless it accepts a trimmed history', async () => {
    const { of, journal, start, pay, rows } = await setUp('trimmed');
    await pay(1);
    const position = await pay(2);
    await journal.retain('trimmed/a', { maxRecords: 1 });
    await using strict = start();
    await expect(strict.seen(position)).rejects.toThrow(/acceptsTrimmedHistory/);
    await strict.close();
    expect(await rows()).toEqual([]);

    await using accepting = new PostgresProjection('trimmed', {
      journal,
      of,
      acceptsTrimmedHistory: true,
      project: (sql, { cents }) => sql.query("INSERT INTO trimmed VALUES ('a', $1)", [cents]),
    });
    await accepting.seen(position);
    expect(await rows()).toEqual([2]);
  });

  it('reads several aggregates despite retention in another, and stops at a deletion without forget', async () => {
    const { of, journal, events, pay, rows } = await setUp('several');
    await pay(1);
    await journal.append([{ stream: 'noise/1', records: [{ type: 'a' }, { type: 'b' }] }]);
    await journal.retain('noise/1', { maxRecords: 1 });
    await using projection = new PostgresProjection('several', {
      journal,
      of: [of, { ...of, name: 'unused' }],
      project: (sql, { cents }) => sql.query("INSERT INTO several VALUES ('a', $1)", [cents]),
      onProblem() {},
    });
    await projection.seen(await pay(2));
    expect(await rows()).toEqual([1, 2]);

    await events.delete(of, 'a');
    await expect(projection.seen(await pay(3))).rejects.toThrow(/give it a forget function/);
  });

  it('rejects a journal that is not in PostgreSQL', async () => {
    const { of } = await setUp('embedded');
    const journal = await openJournal({ store: new MemoryStore() });
    expect(() => new PostgresProjection('a', { journal, of, project() {} })).toThrow(
      'journal must be the result of openPostgresJournal()',
    );
  });
});
