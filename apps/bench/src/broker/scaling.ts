/** `--scaling`: queries per job and throughput on PostgreSQL, with 2 and with 20 worker processes. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { openPostgresBroker } from '@ds/broker/postgres';
import type { Journal } from '@ds/journal';
import type { RunContext } from '../bench.ts';
import { openPool } from './scaling-pool.ts';
import { withServer } from './server.ts';

/** Without a duration, the journal is the only limit, and a run is short enough to need repeating. */
const LOADS = [
  { jobMs: 0, rounds: 9 },
  { jobMs: 50, rounds: 1 },
];
const JOBS = 1_000;
const POLL_MS = 25;

interface Figures {
  readonly queriesPerJob: number;
  readonly commitsPerJob: number;
  readonly conflictsPerJob: number;
  readonly jobsPerSecond: number;
}

async function ask(child: ChildProcess, message: string): Promise<number> {
  child.send(message);
  return (await once(child, 'message'))[0] as number;
}

/** Reads the log's last record. Asking every worker would cost twenty processes more than two. */
async function completed(journal: Pick<Journal, 'read'>): Promise<number> {
  for await (const [last] of journal.read({ stream: 'ds-queue/bench', reverse: true, limit: 1 })) {
    return (last!.data as { counters: { completed: number } }).counters.completed;
  }
  return 0;
}

/** The workers are idle when the jobs arrive. The clock stops when the last is acknowledged. */
async function measure(
  folder: string,
  host: string,
  processes: number,
  jobMs: number,
  round: number,
): Promise<Figures> {
  const schema = `scaling_${processes}_${jobMs}_${round}`;
  const pool = await openPool(host);
  const broker = await openPostgresBroker({ pool, schema });
  const queue = await broker.queue('bench');
  const children = Array.from({ length: processes }, () =>
    fork(`${folder}/scaling-worker.js`, [host, schema, String(jobMs)]),
  );
  for (const child of children) {
    // Ends the waits for its answers.
    child.once(
      'exit',
      (code) => code && child.emit('error', new Error(`a worker exited with ${code}`)),
    );
  }
  const sum = async (name: string): Promise<number> =>
    (await Promise.all(children.map((child) => ask(child, name)))).reduce((a, b) => a + b);
  try {
    await Promise.all(children.map((child) => once(child, 'message')));
    const [queries, startMs] = [await sum('queries'), performance.now()];
    await queue.addMany(Array.from({ length: JOBS }, (_, data) => ({ data })));
    while ((await completed(broker.journal)) < JOBS) await setTimeout(POLL_MS);
    const jobsPerSecond = JOBS / ((performance.now() - startMs) / 1_000);
    return {
      queriesPerJob: ((await sum('queries')) - queries) / JOBS,
      commitsPerJob: (await broker.journal.head('ds-queue/bench')) / JOBS,
      conflictsPerJob: (await sum('conflicts')) / JOBS,
      jobsPerSecond,
    };
  } finally {
    const exits = children.map((child) => child.kill() && once(child, 'exit'));
    await Promise.all(exits);
    await broker.close();
    await pool.end();
  }
}

/** The round with the median rate. */
function median(rounds: readonly Figures[]): Figures {
  return rounds.toSorted((a, b) => a.jobsPerSecond - b.jobsPerSecond)[rounds.length >> 1]!;
}

export function scaling({ folder, progress }: RunContext): Promise<object> {
  return withServer(async (host) => {
    const rows = [];
    for (const { jobMs, rounds } of LOADS) {
      const [twos, twenties]: [Figures[], Figures[]] = [[], []];
      for (let round = 0; round < rounds; round += 1) {
        twos.push(await measure(folder, host, 2, jobMs, round));
        twenties.push(await measure(folder, host, 20, jobMs, round));
        progress(`jobs of ${jobMs} ms: ${JSON.stringify([twos[round], twenties[round]])}`);
      }
      const [two, twenty] = [median(twos), median(twenties)];
      const queries = twenty.queriesPerJob / two.queriesPerJob;
      const throughput = twenty.jobsPerSecond / two.jobsPerSecond;
      const ratios = twenties.map((each, at) => each.jobsPerSecond / twos[at]!.jobsPerSecond);
      const spread = [Math.min(...ratios), Math.max(...ratios)];
      const met = queries <= 2 && throughput >= 1;
      rows.push({ jobMs, two, twenty, queries, throughput, spread, met });
    }
    return { rows };
  });
}
