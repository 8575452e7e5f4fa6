/** Writes are refused only on certain evidence: an abandoned commit of ours that waits for a standby. */
import { ManualClock } from '@ds/clock/memory';
import { openPostgresJournal } from '@ds/journal/postgres';
import { openPostgresKv } from '@ds/kv/postgres';
import { openPostgresLimiter } from '@ds/ratelimit/postgres';
import pg from 'pg';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  hasPooler,
  type PostgresServer,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { addressOf } from './failover/address.ts';
import { eventually, sql } from './outages/site.ts';

const KEY = Uint8Array.of(1);
const APPEND = [{ stream: 'orders', records: [{ type: 'placed' }] }];
const TIMEOUT_MS = 2_000;

vi.setConfig({ testTimeout: 180_000 });

describeWithPostgres('abandoned sessions', () => {
  let server: PostgresServer;
  let pooler: pg.PoolConfig;
  let schemas = 0;

  beforeAll(async () => {
    server = await startPostgres();
    await sql(server, 'ALTER SYSTEM SET fsync = off');
    await sql(server, 'SELECT pg_reload_conf()');
    if (hasPooler) pooler = { host: await server.startPooler(), port: 6432 };
    return () => server.stop();
  }, 120_000);

  function newPool(config?: pg.PoolConfig): pg.Pool {
    const defaults = { host: server.folder, user: 'postgres', database: 'postgres' };
    const pool = new pg.Pool({ ...defaults, ...config }).on('error', () => {});
    onTestFinished(() => void pool.end());
    return pool;
  }

  async function untilSessions(count: number, condition: string): Promise<void> {
    const find = () => sql(server, `SELECT FROM pg_stat_activity WHERE ${condition}`);
    expect(await eventually(async () => (await find()).length >= count)).toBe(true);
  }

  async function configure(name: string, value: string): Promise<void> {
    await sql(server, `ALTER SYSTEM SET ${name} = '${value}'`);
    await sql(server, 'SELECT pg_reload_conf()');
  }

  /** A role's setting would outlast the test in the pooler's connections. */
  async function commitLocally(): Promise<void> {
    await configure('synchronous_commit', 'local');
    onTestFinished(() => configure('synchronous_commit', 'on'));
  }

  /** Returns once another application's commit has waited for longer than any timeout. */
  async function stopStandby(): Promise<void> {
    await configure('synchronous_standby_names', 'absent');
    onTestFinished(() => configure('synchronous_standby_names', ''));
    const other = newPool({ options: '-c synchronous_commit=on' });
    // Commits pass until the server has applied the setting.
    const isWaiting = `wait_event = 'SyncRep'`;
    await eventually(async () => {
      other.query(`CREATE TABLE other_${++schemas} ()`).catch(() => {});
      return (await sql(server, `SELECT FROM pg_stat_activity WHERE ${isWaiting}`)).length;
    });
    await untilSessions(1, `${isWaiting} AND query_start < now() - interval '${TIMEOUT_MS} ms'`);
  }

  /** Returns a function that releases the locks. */
  async function lock(tables: string): Promise<() => Promise<unknown>> {
    const locker = await newPool().connect();
    await locker.query(`BEGIN; LOCK ${tables} IN EXCLUSIVE MODE`);
    return () => locker.query('ROLLBACK').finally(() => locker.release());
  }

  it.each(['read', 'write'])('a %s that is still running refuses no write', async (kind) => {
    const [pool, schema] = [newPool({ max: 1 }), `slow_${++schemas}`];
    const slow = await openPostgresKv({ pool, schema, timeoutMs: TIMEOUT_MS });
    const healthy = await openPostgresKv({ pool, schema: `${schema}_neighbour` });
    const isSleeping = `wait_event = 'PgSleep'`;
    onTestFinished(async () => {
      await sql(server, `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE ${isSleeping}`);
      await Promise.all([slow.close(), healthy.close()]);
    });
    const slowReads = `ALTER TABLE ${schema}.state RENAME TO kept;
      CREATE VIEW ${schema}.state AS SELECT kept.* FROM ${schema}.kept, pg_sleep(600)`;
    const slowWrites = `ALTER TABLE ${schema}.entries ADD CHECK (pg_sleep(600) IS NOT NULL) NOT VALID`;
    await sql(server, kind === 'read' ? slowReads : slowWrites);

    const abort = new AbortController();
    const call = kind === 'read' ? slow.get(KEY, { signal: abort.signal }) : slow.put(KEY, KEY);
    const outcome = Promise.allSettled([call]);
    await untilSessions(1, isSleeping);
    abort.abort();
    expect(await outcome).toMatchObject([{ status: 'rejected' }]);
    await healthy.put(KEY, KEY);
  });

  describe.each(hasPooler ? ['directly', 'through a pooler'] : ['directly'])('%s', (route) => {
    it("another application's wait for a standby stops no local commit", async () => {
      await commitLocally();
      const [schema, clock] = [`local_${++schemas}`, new ManualClock()];
      const options = { pool: newPool(route === 'directly' ? {} : pooler), timeoutMs: TIMEOUT_MS };
      const journal = await openPostgresJournal({ ...options, schema });
      const kv = await openPostgresKv({ ...options, schema: `${schema}_kv` });
      const policy = {
        name: 'api',
        limit: 9,
        per: 'day',
        schema: `${schema}_limits`,
        onProblem() {},
      } as const;
      const limiter = await openPostgresLimiter({
        ...options,
        ...policy,
        clock,
        whenUnavailable: 'local',
      });
      await stopStandby();

      const unlock = await lock(
        `${schema}.state, ${schema}_kv.state, ${schema}_limits.ratelimit_counts`,
      );
      const appending = journal.append(APPEND);
      const deciding = limiter.decide('ada');
      await expect(kv.put(KEY, KEY)).rejects.toThrow(/timeout|timed out|within/i);
      await untilSessions(2, `wait_event_type = 'Lock' AND query_start < now() - interval '3 s'`);
      // The limiter abandons its statement, and then its probe.
      await clock.run(20_000);
      await deciding;
      const probing = limiter.decide('ada');
      await untilSessions(1, `wait_event_type = 'Lock' AND query LIKE '%LOCK TABLE%'`);
      await clock.run(20_000);
      await Promise.all([probing, unlock()]);

      await appending;
      await kv.put(KEY, KEY);
      await limiter.penalize('ada');
      await Promise.all([journal.close(), kv.close()]);
    });

    it('a limiter counts again once new commits wait for no standby', async () => {
      const pool = newPool({ ...(route === 'directly' ? {} : pooler), query_timeout: TIMEOUT_MS });
      const policy = {
        name: 'api',
        limit: 9,
        per: 'day',
        whenUnavailable: 'deny',
        onProblem() {},
      } as const;
      const limiter = await openPostgresLimiter({ ...policy, pool, schema: `back_${++schemas}` });
      await stopStandby();
      const isRefused = () =>
        limiter.decide(`key ${++schemas}`).then(
          () => false,
          ({ message }) => message.includes('synchronous standby'),
        );
      expect(await eventually(isRefused)).toBe(true);

      await commitLocally();
      expect(await eventually(() => limiter.decide(`key ${++schemas}`))).toBe(true);
    });
  });

  describe.runIf(hasPooler)('behind a pooler', () => {
    it("no statement of the process's next client is cancelled", async () => {
      const address = await addressOf(server, '.s.PGSQL.6432');
      const pool = newPool({ host: '127.0.0.1', port: address.port });
      const kv = await openPostgresKv({ pool, schema: 'lost_answer', timeoutMs: TIMEOUT_MS });
      await sql(server, 'CREATE TABLE stock ()');
      const unlock = await lock('stock');

      // The pooler reuses the server connection that was released last.
      address.cutAfter = /COMMIT\0/;
      const writing = expect(kv.put(KEY, KEY)).rejects.toMatchObject({ code: 'KV_UNCERTAIN' });
      const isCommitted = async () => (await sql(server, 'TABLE lost_answer.entries')).length;
      expect(await eventually(isCommitted)).toBe(true);
      const deleting = newPool(pooler).query('DELETE FROM stock');
      await writing;
      await kv.get(KEY);
      await Promise.all([deleting, unlock(), kv.close()]);
    });

    it('an append that was left waiting for the lock of a stuck commit counts', async () => {
      const open = () =>
        openPostgresJournal({ pool: newPool(pooler), schema: 'behind', timeoutMs: TIMEOUT_MS });
      const [first, second] = [await open(), await open()];
      await stopStandby();
      const appending = expect(first.append(APPEND)).rejects.toThrow('is unknown');
      await untilSessions(1, `wait_event = 'SyncRep' AND query = 'COMMIT'`);
      for (let call = 0; call < 3; call += 1) {
        await expect(second.append(APPEND)).rejects.toThrow('synchronous standby');
      }
      const waiters = `SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'`;
      expect(await sql(server, waiters)).toHaveLength(1);
      await Promise.all([appending, first.close(), second.close()]);
    });

    it('once new commits wait for no standby, such appends refuse their journal, and others at twice the limit', async () => {
      const options = {
        pool: newPool({ ...pooler, max: 3 }),
        schema: 'released',
        timeoutMs: TIMEOUT_MS,
      };
      await using journal = await openPostgresJournal(options);
      await sql(server, 'CREATE TABLE counted AS SELECT 1 AS count');
      await stopStandby();
      const update = 'UPDATE counted SET count = 2';
      newPool()
        .query(update)
        .catch(() => {});
      await untilSessions(1, `wait_event = 'SyncRep' AND query = '${update}'`);
      const blocked = () => journal.append(APPEND, { with: (client) => client.query(update) });
      await expect(blocked()).rejects.toThrow('synchronous standby');

      await commitLocally();
      expect(await eventually(() => journal.append(APPEND))).toBe(true);
      await Promise.allSettled([blocked(), blocked()]);
      await expect(journal.append(APPEND)).rejects.toThrow('synchronous standby');
      await using other = await openPostgresJournal({ ...options, schema: 'neighbour' });
      await other.append(APPEND);

      await using third = await openPostgresJournal({ ...options, schema: 'third' });
      const blockOther = () => other.append(APPEND, { with: (client) => client.query(update) });
      for (let round = 0; round < 2; round += 1)
        await Promise.allSettled([blockOther(), blockOther()]);
      await expect(third.append(APPEND)).rejects.toThrow('synchronous standby');
    });
  });

  it("a Kv's quorum writes are refused although the session's own commits are local", async () => {
    const standby = await server.startReplica();
    onTestFinished(() => standby.halt('SIGINT'));
    await configure('synchronous_standby_names', '*');
    onTestFinished(() => configure('synchronous_standby_names', ''));
    const pool = newPool({ options: '-c synchronous_commit=local' });
    const isSynchronous = `SELECT FROM pg_stat_replication WHERE sync_state = 'sync'`;
    expect(await eventually(async () => (await sql(server, isSynchronous)).length)).toBe(true);
    const kv = await openPostgresKv({ pool, schema: 'quorum', timeoutMs: TIMEOUT_MS });
    await standby.halt('SIGINT');
    await expect(kv.put(KEY, KEY)).rejects.toMatchObject({ code: 'KV_UNCERTAIN' });
    await expect(kv.put(KEY, KEY)).rejects.toThrow('synchronous standby');
    await kv.close();
  });

  it('a role without pg_blocking_pids may run a slow statement', async () => {
    await sql(
      server,
      `CREATE ROLE plain LOGIN; GRANT CREATE ON DATABASE postgres TO plain;
      REVOKE EXECUTE ON FUNCTION pg_blocking_pids FROM PUBLIC`,
    );
    const restore = 'GRANT EXECUTE ON FUNCTION pg_blocking_pids TO PUBLIC';
    onTestFinished(async () => void (await sql(server, restore)));
    const options = { pool: newPool({ user: 'plain' }), schema: 'plain', timeoutMs: TIMEOUT_MS };
    await using journal = await openPostgresJournal(options);
    const slow = `SELECT pg_sleep(${(TIMEOUT_MS + 700) / 1_000})`;
    const appending = journal.append(APPEND, { with: (client) => client.query(slow) });
    await expect(appending).resolves.toMatchObject({ added: 1 });
  });

  it('a role that was set with SET ROLE sees its commits wait for a standby', async () => {
    await sql(
      server,
      `CREATE ROLE app; GRANT CREATE ON DATABASE postgres TO app;
      CREATE ROLE rotating LOGIN IN ROLE app; ALTER ROLE rotating SET role = app`,
    );
    const options = { pool: newPool({ user: 'rotating' }), schema: 'role', timeoutMs: TIMEOUT_MS };
    const journal = await openPostgresJournal(options);
    await stopStandby();
    await expect(journal.append(APPEND)).rejects.toThrow(/is unknown.*synchronous standby/);
    await expect(journal.append(APPEND)).rejects.toThrow(
      /nothing has changed.*synchronous standby/,
    );
    await journal.close();
  });

  it('appends that queue behind a commit which waits for a standby name it', async () => {
    const open = () =>
      openPostgresJournal({ pool: newPool(), schema: 'queue', timeoutMs: TIMEOUT_MS });
    const journals = [await open(), await open(), await open()];
    await stopStandby();
    await Promise.all(
      journals.map((each) => expect(each.append(APPEND)).rejects.toThrow('synchronous standby')),
    );
    await Promise.all(journals.map((each) => each.close()));
  });
});
