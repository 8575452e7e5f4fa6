/** Starts a contender's program as workers and a web process, and measures them together. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RoundReport } from '../bench.ts';
import { inFolder } from '../folder.ts';
import { startPostgres } from '../saga/postgres.ts';
import { replyOf } from '../saga-orders/deployments.ts';
import { floodRows } from './flood.ts';
import {
  BLOCKED,
  type Command,
  type OpenQueue,
  type Order,
  PAID,
  type Sample,
  serve,
} from './process.ts';

export const ROWS = {
  rate: 'jobs, 120 enqueued concurrently',
  queries: 'queries per job',
  priorities: 'jobs, a third of them with a priority',
} as const;

const TENANTS = [PAID, 'globex', 'initech'];
const BATCH = 120;
const BACKLOG = 10_000;
/** A multiple of our heartbeat interval. */
const IDLE_MS = 10_000;

/** Prints one round's report, with `--costs` the figures that have no peer, or with `--flood` those of flood.ts. */
export async function runDeployment(
  about: Omit<RoundReport, 'figures'>,
  open: OpenQueue,
): Promise<void> {
  const isForked = process.send !== undefined;
  if (isForked) return serve(open);

  if (process.argv.includes('--costs')) {
    const backlog = await measureOn({ workers: 2, stepMs: 0 }, backlogRows);
    const slow = await measureOn({ workers: 5, stepMs: 400 }, jobRows);
    const name = 'queries per job, with five workers and steps of 400 ms';
    console.log(JSON.stringify({ ...backlog, [name]: slow[ROWS.queries] }));
  } else if (process.argv.includes('--flood')) {
    const rows = await measureOn({ workers: 3, stepMs: 0, order: 'turns' }, (processes) =>
      floodRows({
        enqueue: (count, tenant) =>
          ask(processes.at(-1)!, { do: 'enqueue', count, tenants: [tenant] }),
        calls: async () => (await total(processes)).calls,
      }),
    );
    console.log(JSON.stringify(rows));
  } else {
    const figures = await measureOn({ workers: 2, stepMs: 0 }, jobRows);
    const ranked = await measureOn({ workers: 2, stepMs: 0, order: 'priority' }, jobRows);
    figures[ROWS.priorities] = ranked[ROWS.rate]!;
    console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
  }
}

/** @param measure gets the workers, followed by the web process */
function measureOn(
  { workers, stepMs, order = 'start' }: { workers: number; stepMs: number; order?: Order },
  measure: (processes: readonly ChildProcess[]) => Promise<Record<string, number>>,
): Promise<Record<string, number>> {
  return inFolder(async (folder) => {
    const postgres = await startPostgres(folder);
    const url = postgres.url.replace('/bench?', '/postgres?');
    const processes: ChildProcess[] = [];
    try {
      for (const role of [...Array<string>(workers).fill('worker'), 'web']) {
        const execArgv = ['--no-deprecation', '--expose-gc'];
        processes.push(fork(process.argv[1]!, [role, url, String(stepMs), order], { execArgv }));
        await replyOf(processes.at(-1)!);
      }
      return await measure(processes);
    } finally {
      const running = processes.filter(({ connected }) => connected);
      const exits = running.map((each) => once(each, 'exit'));
      for (const each of running) each.disconnect();
      await Promise.all(exits);
      await postgres.stop();
    }
  });
}

/** The first batch warms up. A batch ends when its last step has run. */
async function jobRows(processes: readonly ChildProcess[]): Promise<Record<string, number>> {
  const runBatch = async (): Promise<void> => {
    const { steps } = await total(processes);
    await ask(processes.at(-1)!, { do: 'enqueue', count: BATCH, tenants: TENANTS });
    while ((await total(processes)).steps < steps + BATCH) await sleep(10);
  };
  await runBatch();

  const [before, startMs] = [await total(processes), performance.now()];
  await runBatch();
  await runBatch();
  const [after, endMs] = [await total(processes), performance.now()];
  return {
    [ROWS.rate]: (2 * BATCH * 1_000) / (endMs - startMs),
    [ROWS.queries]: (after.queries - before.queries) / (2 * BATCH),
  };
}

async function backlogRows(processes: readonly ChildProcess[]): Promise<Record<string, number>> {
  const idle = async (): Promise<{ rate: number; heapBytes: number }> => {
    await sleep(3_000);
    const before = await total(processes);
    await sleep(IDLE_MS);
    const rate = (((await total(processes)).queries - before.queries) * 1_000) / IDLE_MS;
    return { rate, heapBytes: (await ask(processes[0]!, { do: 'collect' })).heapBytes };
  };

  const without = await idle();
  for (let count = 0; count < BACKLOG; count += 500) {
    await ask(processes.at(-1)!, { do: 'enqueue', count: 500, tenants: [BLOCKED] });
  }
  const behind = await idle();
  return {
    'idle queries per second': without.rate,
    'idle queries per second, behind a backlog of 10,000': behind.rate,
    "MB of a worker's heap for that backlog": (behind.heapBytes - without.heapBytes) / 1e6,
  };
}

async function total(processes: readonly ChildProcess[]): Promise<Omit<Sample, 'heapBytes'>> {
  const samples = await Promise.all(processes.map((each) => ask(each, { do: 'sample' })));
  const sum = (name: 'steps' | 'queries'): number =>
    samples.reduce((all, each) => all + each[name], 0);
  return {
    steps: sum('steps'),
    queries: sum('queries'),
    calls: samples.flatMap(({ calls }) => calls),
  };
}

function ask(child: ChildProcess, command: Command): Promise<Sample> {
  child.send(command);
  return replyOf(child);
}
