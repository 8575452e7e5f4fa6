import { execFileSync } from 'node:child_process';
import { Socket } from 'node:net';
import pg from 'pg';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests own the private PostgreSQL server
import {
  describeWithPostgres,
  hasPooler,
  type PostgresServer,
  postgresProgram,
  startPostgres,
} from '../../../journal/test/postgres/server.ts';
import { kvConformance } from '../../src/conformance.ts';
import { Bookmark, type Guarantees, jsonKv, textKv, update } from '../../src/index.ts';
import { openPostgresKv, type PostgresKv, type PostgresKvOptions } from '../../src/postgres.ts';
import { code, watching } from './watching.ts';

const GUARANTEES: Guarantees = {
  reads: ['linearizable'],
  acks: ['one'],
  atomic: 'store',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 2_048,
  maxBatchBytes: 4 * 2 ** 20,
  maxBatchWrites: 1_000,
};
const PATIENT = { timeout: 60_000, interval: 10 };

describeWithPostgres('a Kv on PostgreSQL', () => {
  let server: PostgresServer;
  let admin: pg.Pool;
  let schemas = 0;
  const pools: pg.Pool[] = [];
  const stores: PostgresKv[] = [];

  function poolOf(config: pg.PoolConfig = {}): pg.Pool {
    const base = { host: server.folder, port: 5432, user: 'postgres', database: 'postgres' };
    const pool = new pg.Pool({ ...base, ...config }).on('error', () => {});
    pools.push(pool);
    return pool;
  }

  async function open(options: Partial<PostgresKvOptions> = {}): Promise<PostgresKv> {
    schemas += 1;
    const base = { pool: admin, schema: `s${schemas}`, pollIntervalMs: 5, timeoutMs: 60_000 };
    const kv = await openPostgresKv({ ...base, ...options });
    stores.push(kv);
    return kv;
  }

  async function subject(pool: pg.Pool) {
    const kv = await open({ pool });
    const again = () => open({ pool, schema: kv.status().schema });
    const reopen = () => kv.close().then(again);
    return { kv, others: [await again()], reopen, close: () => kv.close() };
  }

  async function setStandbys(names: string): Promise<void> {
    await admin.query(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
    await admin.query('SELECT pg_reload_conf()');
    await vi.waitFor(async () => {
      const { rows } = await admin.query(
        `SELECT current_setting('synchronous_standby_names') AS n`,
      );
      expect(rows).toEqual([{ n: names }]);
      // The WAL sender has reloaded too.
      const senders = await admin.query('SELECT sync_priority > 0 AS s FROM pg_stat_replication');
      for (const { s } of senders.rows) expect(s).toBe(names === '*');
    }, PATIENT);
  }

  function waitingFor(event: string): Promise<number> {
    return vi.waitFor(async () => {
      const text = 'SELECT pid FROM pg_stat_activity WHERE wait_event = $1';
      return (await admin.query(text, [event])).rows[0].pid as number;
    }, PATIENT);
  }

  beforeAll(async () => {
    server = await startPostgres();
    admin = poolOf();
  });
  afterEach(async () => {
    await Promise.all(stores.splice(0).map((kv) => kv.close()));
  });
  afterAll(async () => {
    await Promise.all(pools.map((pool) => pool.end()));
    await server?.stop();
  });

  let unusual: pg.Pool | undefined;
  kvConformance({ describe, it }, 'with unusual defaults and type parsers', {
    guarantees: GUARANTEES,
    open() {
      unusual ??= poolOf({
        options:
          '-c default_transaction_isolation=serializable -c synchronous_commit=off -c bytea_output=escape -c search_path=nowhere',
        types: { getTypeParser: (oid: number) => (oid === 25 ? String : () => 'parsed') } as never,
      });
      return subject(unusual);
    },
  });

  it('rejects invalid options', async () => {
    await expect(open({ pool: new pg.Client() as never })).rejects.toThrow(TypeError);
    await expect(open({ schema: 'a"b' })).rejects.toThrow(RangeError);
    await expect(open({ timeoutMs: 0 })).rejects.toThrow(RangeError);
    await expect(open({ table: 'a' } as never)).rejects.toThrow(TypeError);
  });

  it('lets one of many processes claim absent keys, in any order of keys', async () => {
    const all = await Promise.all([0, 1, 2, 3].map(() => open({ schema: 'order' })));
    for (let round = 0; round < 10; round += 1) {
      const claims = all.map((kv, at) => {
        const [mine, other] = at % 2 ? ['a', 'b'] : ['b', 'a'];
        return kv.batch([
          { type: 'check', key: `${other}${round}`, if: 'absent' },
          { type: 'put', key: `${mine}${round}`, value: '', if: 'absent' },
        ]);
      });
      const outcomes = await Promise.all(
        claims.map((c) =>
          c.then(
            () => 'ok',
            (e) => e.code,
          ),
        ),
      );
      expect(outcomes.sort()).toEqual(['KV_CONFLICT', 'KV_CONFLICT', 'KV_CONFLICT', 'ok']);
    }
  });

  it('works for a role without DDL privileges, and for one that may only read', async () => {
    await admin.query('CREATE ROLE app LOGIN; CREATE ROLE viewer LOGIN');
    const options = { pool: poolOf({ user: 'app', max: 1 }), schema: 'shop' };
    await expect(open(options)).rejects.toMatchObject(code('KV_REJECTED'));
    await open({ schema: 'shop' });
    await expect(open(options)).rejects.toMatchObject(code('KV_REJECTED'));
    await admin.query(`GRANT USAGE ON SCHEMA shop TO app, viewer;
      GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA shop TO app;
      GRANT SELECT ON ALL TABLES IN SCHEMA shop TO viewer`);
    await (await open(options)).put('a', '1');
    const viewer = await open({ pool: poolOf({ user: 'viewer' }), schema: 'shop' });
    expect(await watching(viewer)(2)).toEqual(['a=1', 'current']);
    await expect(viewer.put('a', '2')).rejects.toMatchObject(code('KV_REJECTED'));
  });

  it('leaves foreign tables and newer formats untouched', async () => {
    await admin.query('CREATE SCHEMA other; CREATE TABLE other.entries (a int)');
    await expect(open({ schema: 'other' })).rejects.toMatchObject(code('KV_REJECTED'));
    const { rows } = await admin.query(
      "SELECT tablename FROM pg_tables WHERE schemaname = 'other'",
    );
    expect(rows).toEqual([{ tablename: 'entries' }]);
    await open({ schema: 'newer' });
    await admin.query('UPDATE newer.store SET kv_format = 2');
    await expect(open({ schema: 'newer' })).rejects.toThrow(/format 2/);
  });

  if (hasPooler) {
    it('works behind PgBouncer in transaction mode', async () => {
      const { kv, others } = await subject(
        poolOf({ host: await server.startPooler(), port: 6432 }),
      );
      const next = watching(others[0]!);
      expect(await next(1)).toEqual(['current']);
      const counters = [kv, kv, others[0]!, others[0]!].map((each) => jsonKv<number>(each));
      await Promise.all(counters.map((each) => update(each, 'n', (n = 0) => n + 1)));
      expect(await next(1)).toEqual(['n=4']);
    });
  }

  it('pages listings and changes, and resets a watcher that missed deletes', async () => {
    const kv = await open({ retainedRevisions: 2 });
    const next = watching(kv);
    await next(1);
    const keys = ['a', 'b', 'c'];
    await kv.batch(keys.map((key) => ({ type: 'put', key, value: 'x'.repeat(600_000) })));
    expect((await next(3)).map((change) => change[0])).toEqual(keys);
    expect((await watching(kv)(4)).map((change) => change.slice(0, 2))).toEqual([
      'a=',
      'b=',
      'c=',
      'cu',
    ]);
    expect(await kv.range({ reverse: true })).toMatchObject({ entries: { length: 1 }, more: true });
    await kv.batch(keys.map((key) => ({ type: 'delete', key })));
    for (const value of '123') await kv.put('d', value);
    expect(await next(3)).toEqual(['reset', 'd=3', 'current']);
  });

  it('reports a write that never got the lock as having no effect', async () => {
    const kv = await open();
    const holder = await admin.connect();
    await holder.query(`BEGIN; SELECT FROM ${kv.status().schema}.state FOR UPDATE`);
    const controller = new AbortController();
    const write = kv.put('a', '1', { signal: controller.signal });
    await waitingFor('transactionid');
    controller.abort(new Error('stop'));
    await expect(write).rejects.toBe(controller.signal.reason);
    await holder.query('COMMIT');
    holder.release();
    await kv.put('b', '1');
    expect(await kv.get('a')).toBeUndefined();
  });

  it('works in binary mode on one connection, with another encoding and server timeouts', async () => {
    await admin.query("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
    const options = '-c statement_timeout=30s -c lock_timeout=1 -c standard_conforming_strings=off';
    const pool = poolOf({ database: 'latin', max: 1, options, binary: true } as pg.PoolConfig);
    const kv = textKv(await open({ pool, schema: 'select' }));
    const key = "鍵'\\$json$\0";
    const version = await kv.put(key, key, { if: 'absent' });
    expect((await kv.range()).entries).toEqual([{ key, value: key, version }]);
    await kv.delete(key, { if: { version } });
  });

  it('rejects writes, and serves reads, if transactions are read-only by default', async () => {
    const pool = poolOf({ options: '-c default_transaction_read_only=on' });
    await expect(open({ pool })).rejects.toMatchObject(code('KV_REJECTED'));
    const version = await (await open({ schema: 'archive' })).put('a', '1');
    const kv = await open({ pool, schema: 'archive' });
    expect(await kv.get('a')).toMatchObject({ version });
    await expect(kv.put('a', '2')).rejects.toMatchObject(code('KV_REJECTED'));
  });

  it('never reuses a version after a restore, and ends sessions when the id is changed', async () => {
    const kv = await open({ schema: 'restored' });
    const bookmark = new Bookmark();
    const version = await kv.put('a', 'lost', { bookmark });
    const next = watching(kv);
    await next(2);
    await admin.query('TRUNCATE restored.entries; UPDATE restored.state SET revision = 0');
    expect(await kv.put('a', 'new')).not.toBe(version);
    await admin.query('UPDATE restored.state SET id = left(md5(random()::text), 12)');
    await expect(kv.get('a', { bookmark })).rejects.toMatchObject(code('KV_INVALID_BOOKMARK'));
    expect(await next(3)).toEqual(['reset', 'a=new', 'current']);
  });

  it('detects a dump that is restored into the running server', async () => {
    const kv = await open({ schema: 'dumped' });
    await kv.put('a', 'kept');
    const target = ['-h', server.folder, '-U', 'postgres', '-d', 'postgres'];
    const input = execFileSync(postgresProgram('pg_dump'), [...target, '-Fc', '-n', 'dumped']);
    const bookmark = new Bookmark();
    await kv.put('a', 'lost', { bookmark });
    execFileSync(postgresProgram('pg_restore'), [...target, '--clean'], { input });
    for (const value of ['new', 'newer']) await kv.put('a', value);
    await expect(kv.get('a', { bookmark })).rejects.toMatchObject(code('KV_INVALID_BOOKMARK'));
  });

  it('detects a restored copy of the cleanly stopped server', async () => {
    const own = await startPostgres();
    onTestFinished(() => own.stop());
    // No connection is reused, so none is left from before a restart.
    const kv = await open({ pool: poolOf({ host: own.folder, maxUses: 1 }) });
    await kv.put('a', 'kept');
    const restore = await own.coldBackup();
    const bookmark = new Bookmark();
    await kv.put('a', 'lost', { bookmark });
    const next = watching(kv);
    await next(2);
    await restore();
    expect(await next(3)).toEqual(['reset', 'a=kept', 'current']);
    for (const value of ['new', 'newer']) await kv.put('a', value);
    await expect(kv.get('a', { bookmark })).rejects.toMatchObject(code('KV_INVALID_BOOKMARK'));
  });

  it('leaves no backend waiting after a read of a locked table has timed out', async () => {
    await open({ schema: 'locked' });
    const kv = await vi.waitFor(() => open({ schema: 'locked', timeoutMs: 300 }), PATIENT);
    const holder = await admin.connect();
    onTestFinished(() => holder.release(true));
    await holder.query('BEGIN; LOCK TABLE locked.entries');
    await expect(kv.get('a')).rejects.toMatchObject(code('KV_UNAVAILABLE'));
    await vi.waitFor(async () => {
      expect((await admin.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount).toBe(0);
    }, PATIENT);
  });

  it('frees the lock of a client that freezes while it sends a statement', async () => {
    const kv = await open({ schema: 'frozen', timeoutMs: 30_000 });
    let isFrozen = false;
    const stream = () => {
      const socket = new Socket();
      const [write, destroy] = [socket.write.bind(socket), socket.destroy.bind(socket)];
      onTestFinished(() => void destroy());
      // `connect` restores the socket's own `write`.
      return socket.once('connect', () => {
        socket.write = (chunk: Uint8Array) => {
          if (isFrozen) return true;
          isFrozen = chunk.length > 50_000;
          if (isFrozen) socket.destroy = socket.end = () => socket;
          return write(chunk.subarray(0, 50_000));
        };
      });
    };
    const pool = new pg.Pool({ ...admin.options, stream });
    const frozen = await vi.waitFor(
      () => open({ pool, schema: 'frozen', timeoutMs: 500 }),
      PATIENT,
    );
    await vi.waitFor(async () => {
      await frozen.put('a', new Uint8Array(50_000)).catch((error) => error);
      expect(isFrozen).toBe(true);
    }, PATIENT);
    await kv.put('a', '1', { if: 'absent' });
  });

  it('keeps acknowledged writes and watches across a crash, despite synchronous_commit = off', async () => {
    const pool = poolOf({ options: '-c synchronous_commit=off' });
    const kv = await open({ pool });
    const { schema } = kv.status();
    await admin.query(`CREATE FUNCTION durable() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF current_setting('synchronous_commit') = 'off' THEN RAISE 'not durable'; END IF;
        RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER durable AFTER INSERT ON ${schema}.entries
        INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION durable()`);
    const next = watching(kv);
    await next(1);
    const version = await kv.put('a', '1');
    const changes = next(2);
    await server.crash();
    await vi.waitFor(() => kv.put('b', '2', { fence: [{ key: 'a', version }] }), PATIENT);
    expect(await changes).toEqual(['a=1', 'b=2']);
  });

  describe('with a standby', () => {
    let standby: pg.Pool;
    beforeAll(async () => {
      await setStandbys('*');
      await expect(open()).rejects.toMatchObject(code('KV_UNAVAILABLE'));
      standby = poolOf({ host: (await server.startReplica()).folder });
      await vi.waitFor(async () => {
        const text = "SELECT FROM pg_stat_replication WHERE sync_state = 'sync'";
        expect((await admin.query(text)).rowCount).toBe(1);
      }, PATIENT);
    });
    afterEach(() => setStandbys('*'));

    kvConformance({ describe, it }, 'that is synchronous', {
      guarantees: { ...GUARANTEES, acks: ['quorum', 'one'] },
      open: () => subject(admin),
    });

    it('refuses to open on the standby', async () => {
      await expect(open({ pool: standby })).rejects.toMatchObject(code('KV_REJECTED'));
    });

    it('offers quorum writes to a role that cannot see the state of replication', async () => {
      await admin.query('CREATE ROLE plain LOGIN; CREATE SCHEMA AUTHORIZATION plain');
      const kv = await open({ pool: poolOf({ user: 'plain' }), schema: 'plain' });
      expect(kv.guarantees.acks).toEqual(['quorum', 'one']);
    });

    type End = (pid: number, controller: AbortController) => unknown;
    it.each<[string, End]>([
      ['is cancelled', (pid) => admin.query('SELECT pg_cancel_backend($1)', [pid])],
      ['loses its connection', (pid) => admin.query('SELECT pg_terminate_backend($1)', [pid])],
      ['is released by a change of settings', () => setStandbys('')],
      ['is aborted', (_, controller) => controller.abort()],
    ])('reports KV_UNCERTAIN if the wait for the standby %s', async (_, end) => {
      const options = '-c client_min_messages=error -c synchronous_commit=local';
      const kv = await open({ pool: poolOf({ options }) });
      await setStandbys('absent');
      await kv.put('local', '1', { ack: 'one' });
      const controller = new AbortController();
      const outcome = kv.put('a', '1', { signal: controller.signal }).catch((error) => error);
      const pid = await waitingFor('SyncRep');
      await end(pid, controller);
      expect(await outcome).toMatchObject(code('KV_UNCERTAIN'));
      // After an abort the server is still waiting.
      await admin.query('SELECT pg_cancel_backend($1)', [pid]);
    });

    it('refuses a quorum write once no standby is required', async () => {
      const kv = await open();
      await setStandbys('');
      await expect(kv.put('a', '1')).rejects.toMatchObject(code('KV_UNAVAILABLE'));
      expect(await kv.get('a')).toBeUndefined();
      const asynchronous = await open();
      expect(asynchronous.status().replication).toBe('asynchronous');
      expect(asynchronous.guarantees.lossyFailover).toBe(true);
      expect(await asynchronous.health?.()).toEqual({
        usedBytes: expect.any(Number),
        lossyFailover: true,
      });
    });

    // The last test, because it promotes the standby.
    it('keeps quorum writes in a failover, and never reuses a lost version', async () => {
      let target = admin;
      const kv = await open({ pool: { connect: () => target.connect() } });
      const [early, late] = [new Bookmark(), new Bookmark()];
      const kept = await kv.put('kept', '1', { bookmark: early });
      target = standby;
      await vi.waitFor(() => expect(kv.get('kept')).rejects.toThrow(/standby/), PATIENT);
      await expect(kv.put('a', '')).rejects.toMatchObject(code('KV_UNAVAILABLE'));
      await standby.query('SELECT pg_promote()');

      target = admin;
      const lost = await kv.put('a', 'lost', { ack: 'one', bookmark: late });
      const next = watching(kv);
      expect(await next(3)).toEqual(['a=lost', 'kept=1', 'current']);

      target = standby;
      const one = { ack: 'one' } as const;
      expect(await kv.put('a', 'new', one)).not.toBe(lost);
      await expect(kv.put('a', '', { ...one, if: { version: lost } })).rejects.toMatchObject(
        code('KV_CONFLICT'),
      );
      expect(await textKv(kv).get('kept', { bookmark: early })).toMatchObject({ version: kept });
      await expect(kv.get('a', { bookmark: late })).rejects.toMatchObject(
        code('KV_INVALID_BOOKMARK'),
      );
      expect(await next(4)).toEqual(['reset', 'a=new', 'kept=1', 'current']);
    });
  });
});
