/** A private PostgreSQL at SERIALIZABLE, loaded and driven by its own pgbench over a Unix socket. */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RoundReport } from '../bench.ts';
import { findPrograms, startPostgres } from '../saga/postgres.ts';
import { AGAINST_POSTGRES, abortsOf, LEVELS } from './names.ts';
import { CLIENTS, FOLDER, reportLoad, SCALE, SECONDS } from './workload.ts';

/** A sequential scan of a small table would lock all of it, and so conflict with every update. */
const SETTINGS = '-c default_transaction_isolation=serializable -c enable_seqscan=off';
const SUMS = `SELECT (SELECT sum(abalance) FROM pgbench_accounts),
  (SELECT sum(bbalance) FROM pgbench_branches), (SELECT sum(tbalance) FROM pgbench_tellers),
  (SELECT sum(delta) FROM pgbench_history)`;

const folder = join(FOLDER, 'postgres');
const isNew = !existsSync(folder);
chmodSync(FOLDER, 0o711);
mkdirSync(folder, { recursive: true });
const server = await startPostgres(folder);
try {
  if (isNew) {
    const start = performance.now();
    client('pgbench', ['--initialize', '--quiet', `--scale=${SCALE}`]);
    client('psql', ['-Xc', 'CHECKPOINT']);
    reportLoad('PostgreSQL', start);
  }
  pgbench(1);
  const output = pgbench(SECONDS);
  const sums = client('psql', ['-XAtc', SUMS]).trim().split('|');
  if (new Set(sums).size !== 1) throw new Error(`the balances do not add up: ${sums.join(', ')}`);

  const retries = figure(output, 'total number of retries:');
  const aborted = retries + figure(output, 'number of failed transactions:');
  const abortRate = (100 * aborted) / (aborted + figure(output, 'actually processed:'));
  const report: RoundReport = {
    name: 'PostgreSQL',
    version: server.version,
    configuration:
      'a server, at SERIALIZABLE, enable_seqscan off, otherwise defaults; pgbench with prepared statements and unlimited retries over a Unix socket',
    figures: {
      [AGAINST_POSTGRES]: figure(output, 'tps ='),
      ...Object.fromEntries(LEVELS.map((level) => [abortsOf(level), abortRate])),
    },
  };
  console.log(JSON.stringify(report));
} finally {
  await server.stop();
}

function pgbench(seconds: number): string {
  // By default pgbench vacuums the small tables and empties the history, which the check needs.
  client('psql', ['-Xc', 'VACUUM pgbench_branches, pgbench_tellers']);
  const how = ['--no-vacuum', '--builtin=tpcb-like', '--protocol=prepared', '--max-tries=0'];
  return client('pgbench', [...how, `--client=${CLIENTS}`, `--time=${seconds}`], SETTINGS);
}

/** Runs a client program without the caller's environment, which could name another server. */
function client(program: string, args: readonly string[], settings = ''): string {
  const env = {
    PGHOST: folder,
    PGPORT: process.env.PGPORT,
    PGUSER: 'postgres',
    PGOPTIONS: settings,
  };
  return execFileSync(join(findPrograms()!, program), args, {
    env,
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

function figure(output: string, label: string): number {
  const value = Number.parseFloat(output.split(label)[1] ?? '');
  if (Number.isNaN(value)) throw new Error(`pgbench printed no "${label}" in:\n${output}`);
  return value;
}
