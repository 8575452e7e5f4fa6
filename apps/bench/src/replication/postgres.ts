/** PostgreSQL with one synchronous standby: a prepared upsert per write, over a Unix socket. */
import { chmodSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { RoundReport } from '../bench.ts';
import { peer, peerVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { keyName, VALUE } from '../kv-store/store.ts';
import { startPostgres } from '../saga/postgres.ts';
import { measure, type Subject } from './load.ts';
import { EMBEDDED, SYNCHRONOUS } from './names.ts';

interface Client {
  connect(): Promise<unknown>;
  query(query: string | object): Promise<{ rows: unknown[] }>;
  end(): Promise<void>;
}

const UPSERT = 'INSERT INTO kv VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = $2';
/** Linux counts a process's time in hundredths of a second. */
const TICK_US = 10_000;

const { default: pg } = await peer<{ default: { Client: new (options: object) => Client } }>('pg');
let version = 'unknown';

await inFolder(async (folder) => {
  const figures = await measure({ [SYNCHRONOUS]: () => start(folder) });
  if (SYNCHRONOUS in figures) figures[EMBEDDED] = figures[SYNCHRONOUS]!;
  const configuration = `one synchronous standby, otherwise defaults, a Unix socket, pg ${peerVersion('pg')}`;
  const report: RoundReport = { name: 'PostgreSQL', version, configuration, figures };
  console.log(JSON.stringify(report));
});

async function start(folder: string): Promise<Subject> {
  const folders = [join(folder, 'primary'), join(folder, 'standby')] as const;
  chmodSync(folder, 0o711);
  for (const each of folders) mkdirSync(each);
  const primary = await startPostgres(folders[0]);
  process.once('exit', () => void primary.stop());
  const standby = await startPostgres(folders[1], folders[0]);
  process.once('exit', () => void standby.stop());
  version = primary.version;
  const connect = async (): Promise<Client> => {
    const client = new pg.Client({ host: folders[0], user: 'postgres' });
    await client.connect();
    return client;
  };
  const admin = await connect();
  await admin.query('CREATE TABLE kv (key TEXT COLLATE "C" PRIMARY KEY, value BYTEA)');
  await admin.query("ALTER SYSTEM SET synchronous_standby_names = '*'");
  await admin.query('SELECT pg_reload_conf()');
  const synchronous = "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'";
  for (let attempt = 0; (await admin.query(synchronous)).rows.length === 0; attempt += 1) {
    if (attempt === 200) throw new Error('the standby does not become synchronous');
    await setTimeout(50);
  }
  await admin.end();
  return {
    servers: {
      cpuUs: () => cpuUs(folders),
      // A failed server fails its clients' queries.
      check: () => undefined,
      stop: () => primary.stop().then(() => standby.stop()),
    },
    async connect() {
      const client = await connect();
      return {
        put: (key) => client.query({ name: 'put', text: UPSERT, values: [keyName(key), VALUE] }),
        close: () => client.end(),
      };
    },
  };
}

/** The time of both postmasters' child processes. */
function cpuUs(folders: readonly string[]): number {
  const postmasters = folders.map(
    (folder) => readFileSync(join(folder, 'data', 'postmaster.pid'), 'utf8').split('\n')[0],
  );
  let ticks = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      if (postmasters.includes(fields[1])) ticks += Number(fields[11]) + Number(fields[12]);
    } catch (error) {
      // The process has ended since it was listed.
      if (!['ENOENT', 'ESRCH'].includes((error as { code: string }).code)) throw error;
    }
  }
  return ticks * TICK_US;
}
