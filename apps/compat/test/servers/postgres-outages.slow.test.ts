/**
 * Every component on PostgreSQL (the rows), in every outage (the columns). A pool has default
 * options unless its column names one.
 *
 * In each cell, every call ends, and its error names the true cause. Nothing acknowledged is lost, the
 * sessions stay within their stated number, and the component recovers once the fault ends.
 * Only the start of a saga waits for the end of the fault, and `status()` names the cause meanwhile.
 * A component that must refuse gives no advice that destroys data.
 *
 * Most of the time is spent waiting for timeouts. So the rows share each outage, and the columns run
 * concurrently, each on a server of its own.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  hasPooler,
  type PostgresServer,
  postgresProgram,
} from '../../../../packages/journal/test/postgres/server.ts';
import { type Component, ROWS } from './outages/components.ts';
import { eventually, openSite, prepareOriginal, type Site, sql } from './outages/site.ts';
import {
  DESTRUCTIVE_ADVICE,
  type Findings,
  messageOf,
  SILENCE,
  underLoad,
} from './outages/under-load.ts';

type Column = (site: Site) => Promise<Findings>;

const NAMES = Object.keys(ROWS);
const LOST_CONNECTION =
  /Connection terminated|terminating connection|ECONNRESET|EPIPE|not queryable|the database system is/;
const NO_ROW = 'has no row that this role can see';

/** Runs statements for every table of the components, in one transaction per row. `%1$s` is the table. */
async function forEachTable({ server }: Site, statements: string): Promise<void> {
  const text = (row: string) => `DO $$ DECLARE each record; BEGIN
    FOR each IN SELECT oid::regclass AS name, 'kept_' || oid AS copy, (
        SELECT string_agg(quote_ident(attname), ',') FROM pg_attribute
        WHERE attrelid = c.oid AND attnum > 0 AND attgenerated = '') AS columns
      FROM pg_class c WHERE relkind = 'r' AND relnamespace = '${row}'::regnamespace
    LOOP EXECUTE format('${statements}', each.name, each.copy, each.columns); END LOOP; END $$`;
  // The locks can deadlock with the load's, and the attempt is then repeated.
  for (const row of NAMES) {
    expect(await eventually(() => sql(server, `SET deadlock_timeout = 50; ${text(row)}`))).toBe(
      true,
    );
  }
}

async function eachRow(find: (row: string) => Promise<string[]>): Promise<Findings> {
  const findings: Findings = {};
  for (const row of NAMES) findings[row] = await find(row).catch((error) => [messageOf(error)]);
  return findings;
}

const OUTAGES: Record<string, Column> = {
  'a handshake that is never answered': (site) =>
    underLoad(site, {
      cause: SILENCE,
      sideEffect: LOST_CONNECTION,
      hasBurst: true,
      async begin() {
        site.address.isSilent = true;
        site.address.reset();
      },
      end: async () => (site.address.isSilent = false),
    }),

  'a frozen server': (site) =>
    underLoad(site, {
      cause: SILENCE,
      begin: async () => site.server.signal('SIGSTOP'),
      end: async () => site.server.signal('SIGCONT'),
    }),

  'a synchronous standby that is down': (site) => underLoad(site, withoutStandby(site)),

  "a synchronous standby that is down, with pg's query_timeout": withQueryTimeout,

  'a read-only database': (site) => {
    // A session keeps the default with which it began.
    const setReadOnly = (value: string) =>
      sql(site.server, `ALTER DATABASE postgres SET default_transaction_read_only = ${value}`);
    return underLoad(site, {
      cause: /(cannot execute [A-Z ]+ in a )?read.only/,
      sideEffect: LOST_CONNECTION,
      servesReads: NAMES,
      async begin() {
        await setReadOnly('on');
        site.address.reset();
      },
      end: () => setReadOnly('off'),
    });
  },

  'a restart after a crash': (site) =>
    underLoad(site, {
      cause: LOST_CONNECTION,
      begin: () => site.server.halt('SIGQUIT'),
      end: () => site.server.resume(),
    }),

  'a former primary': async (site) => {
    const { server, address } = site;
    const successor = await server.startReplica();
    return underLoad(site, {
      cause: /connected to a standby|(cannot execute [A-Z ]+ in a )?read-only transaction/,
      sideEffect: LOST_CONNECTION,
      async begin() {
        await server.halt('SIGINT');
        await sql(successor, 'SELECT pg_promote()');
        await server.resume(successor);
      },
      // The open connections stay on the former primary.
      end: async () => (address.folder = successor.folder),
    });
  },

  'a primary that is lost while its commits wait': async (site) => {
    const { server, address } = site;
    const successor = await server.startReplica();
    const fault = withoutStandby(site);
    return underLoad(site, {
      ...fault,
      async end() {
        const [{ lsn }] = await sql(server, 'SELECT pg_current_wal_flush_lsn() AS lsn');
        const replayed = `SELECT WHERE pg_last_wal_replay_lsn() >= '${lsn}'`;
        await eventually(async () => (await sql(successor, replayed)).length);
        await sql(successor, 'SELECT pg_promote()');
        address.folder = successor.folder;
        address.cutAll();
      },
    });
  },

  'truncated tables': (site) =>
    underLoad(site, {
      cause: new RegExp(NO_ROW),
      isHarmlessTo: 'limiter',
      begin: () => forEachTable(site, 'LOCK %1$s; CREATE TABLE %2$s AS TABLE %1$s; TRUNCATE %1$s'),
      end: () =>
        forEachTable(
          site,
          'INSERT INTO %1$s (%3$s) OVERRIDING SYSTEM VALUE SELECT %3$s FROM %2$s ON CONFLICT DO NOTHING',
        ),
    }),

  'row-level security': (site) =>
    underLoad(site, {
      cause: /row-level security/,
      begin: () =>
        forEachTable(site, 'ALTER TABLE %1$s ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY'),
      end: () => forEachTable(site, 'ALTER TABLE %1$s DISABLE ROW LEVEL SECURITY'),
    }),

  'a schema-only copy of the database': async (site) => {
    const { server } = site;
    await sql(server, 'CREATE DATABASE staging OWNER app');
    const target = ['-h', server.folder, '-U', 'postgres'];
    const file = ['-f', join(server.folder, 'schema.sql')];
    await promisify(execFile)(postgresProgram('pg_dump'), [...target, ...file, '--schema-only']);
    await promisify(execFile)(postgresProgram('psql'), [...target, ...file, 'staging']);
    site.config.database = 'staging';

    return eachRow(async (row) => {
      const refusal = await site.open(row).then(() => undefined, messageOf);
      // Only counts may start again from nothing without a word.
      if (row === 'limiter') expect(refusal).toBeUndefined();
      else {
        expect(refusal).toMatch(new RegExp(`${NO_ROW}.*rename the schema`));
        expect(refusal).not.toMatch(DESTRUCTIVE_ADVICE);
        await sql(server, `ALTER SCHEMA ${row} RENAME TO copied_${row}`, 'staging');
      }
      const component = await site.open(row).catch(() => site.open(row));
      await eventually(() => component.write('first').then(() => true));
      return (await eventually(() => component.has('first'))) ? [] : ['it does not work'];
    });
  },

  ...(hasPooler && {
    'PgBouncer with its default pool size': async (site) => {
      Object.assign(site.config, { host: await site.server.startPooler(), port: 6432 });
      return underLoad(site);
    },

    'a synchronous standby that is down, behind PgBouncer': async (site) => {
      Object.assign(site.config, { host: await site.server.startPooler(), port: 6432 });
      return underLoad(site, withoutStandby(site));
    },

    "a synchronous standby that is down, with pg's query_timeout behind PgBouncer": async (
      site,
    ) => {
      Object.assign(site.config, { host: await site.server.startPooler(), port: 6432 });
      return withQueryTimeout(site);
    },
  }),
};

function withoutStandby({ server }: Site) {
  const requireStandby = async (names: string) => {
    await sql(server, `ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
    await sql(server, 'SELECT pg_reload_conf()');
  };
  return {
    cause: /synchronous standby/,
    servesReads: ['journal', 'sagas', 'kv'],
    // Long enough for a limiter to replace its connections twice.
    minDurationMs: 26_000,
    begin: () => requireStandby('absent'),
    end: () => requireStandby(''),
  };
}

/**
 * The driver ends each wait before a component's own timeout does. So a journal that waits for the locks
 * of another row's commit never gets to ask the server why.
 */
function withQueryTimeout(site: Site): Promise<Findings> {
  site.config.query_timeout = 3_000;
  return underLoad(site, {
    ...withoutStandby(site),
    cause: /synchronous standby|Query read timeout/,
  });
}

/** 200 tenants in 20 schemas make one call each. Returns the errors. */
async function crowd(site: Site, row: string): Promise<string[]> {
  const pool = site.pool(row);
  const components: Component[] = [];
  while (components.length < 200) {
    const opening = Array.from({ length: 20 }, (_, nth) => {
      const name = `tenant-${components.length + nth}`;
      // A busy machine can make an open time out.
      const open = () => site.open(row, pool, `${row}_${nth}`, name);
      return open().catch(open).catch(open);
    });
    components.push(...(await Promise.all(opening)));
  }

  site.address.delayMs = 10;
  let errors: string[] = [];
  // A stall of the machine may spoil an attempt.
  for (let attempt = 0; attempt === 0 || (attempt < 3 && errors.length > 0); attempt += 1) {
    const calls = components.map((each, nth) => each.write(`call-${attempt}-${nth}`));
    errors = (await Promise.allSettled(calls)).flatMap((outcome) =>
      outcome.status === 'rejected' ? messageOf(outcome.reason) : [],
    );
  }
  site.address.delayMs = 0;
  return errors;
}

let original: PostgresServer;

function testColumn(title: string, column: Column): void {
  it(title, { timeout: 900_000 }, async () => {
    const site = await openSite(original);
    const findings = await column(site).finally(site.close);
    const broken = NAMES.flatMap((row) => findings[row]!.map((finding) => `${row}: ${finding}`));
    expect(broken, broken.join('\n')).toEqual([]);
  });
}

vi.setConfig({ maxConcurrency: Object.keys(OUTAGES).length });

describeWithPostgres('outages of PostgreSQL', () => {
  beforeAll(async () => {
    original = await prepareOriginal();
    return () => original.stop();
  });

  describe.concurrent('every component bears', () => {
    for (const [title, column] of Object.entries(OUTAGES)) testColumn(title, column);
  });

  // These keep the machine busy, so each runs alone.
  it.each(NAMES)(
    '%s: 200 share one pool, 20 ms from the server',
    { timeout: 900_000 },
    async (row) => {
      const site = await openSite(original);
      const errors = await crowd(site, row).finally(site.close);
      expect(errors.length, errors[0]).toBe(0);
    },
  );
});
