/** Starts a contender's program once for each process of a deployment, and measures them together. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RoundReport } from '../bench.ts';
import { median } from '../comparison.ts';
import { isSelected } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { serverCpuMs } from '../saga/costs.ts';
import { startPostgres } from '../saga/postgres.ts';
import { type Command, type OpenShop, type Role, type Sample, serve } from './shop.ts';

export type Deployment = 'one process' | 'web and two workers';
type Figure = 'rate' | 'latency' | 'cpu' | 'queries';

/** The last process places the orders. */
const ROLES: Record<Deployment, readonly Role[]> = {
  'one process': ['both'],
  'web and two workers': ['worker', 'worker', 'web'],
};
const STEPS_PER_ORDER = 4;

/** DBOS polls once a second by default, which would dominate its figures. */
const ALONE = { inFlight: 1, warmUpMs: 1_000, durationMs: 2_500, pollMs: 10 };
/** It spans two of our heartbeats, so that it includes the work that follows in the background. */
const LOADED = { inFlight: 64, warmUpMs: 5_000, durationMs: 10_000, pollMs: 100 };

export function rowsOf(deployment: Deployment): Record<Figure, string> {
  return {
    rate: `${deployment}: orders, 64 in flight`,
    latency: `${deployment}: a lone order, p50`,
    cpu: `${deployment}: CPU time per order, 64 in flight`,
    queries: `${deployment}: queries of a lone order`,
  };
}

export async function runDeployments(
  about: Omit<RoundReport, 'figures'>,
  open: OpenShop,
): Promise<void> {
  const isForked = process.send !== undefined;
  if (isForked) return serve(open);

  const figures: Record<string, number> = {};
  for (const deployment of Object.keys(ROLES) as Deployment[]) {
    const rows = rowsOf(deployment);
    if (!isSelected(...Object.values(rows))) continue;
    const measured = await inFolder((folder) => measure(ROLES[deployment], folder));
    for (const [figure, value] of Object.entries(measured)) figures[rows[figure as Figure]] = value;
  }
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

async function measure(roles: readonly Role[], folder: string): Promise<Record<Figure, number>> {
  const postgres = await startPostgres(folder);
  const url = postgres.url.replace('/bench?', '/postgres?');
  const children: ChildProcess[] = [];
  const exits: Promise<unknown>[] = [];
  try {
    for (const role of roles) {
      const child = fork(process.argv[1]!, [role, url], { execArgv: ['--no-deprecation'] });
      children.push(child);
      exits.push(once(child, 'exit'));
      await replyOf(child);
    }

    const { latency, queries } = await underLoad(children, folder, ALONE);
    const { rate, cpu } = await underLoad(children, folder, LOADED);
    const { orders, steps } = await sampleAll(children, folder);
    if (steps !== STEPS_PER_ORDER * orders) throw new Error(`${orders} orders ran ${steps} steps`);
    return { rate, latency, cpu, queries };
  } finally {
    for (const child of children) if (child.connected) child.disconnect();
    await Promise.all(exits);
    await postgres.stop();
  }
}

async function underLoad(
  children: readonly ChildProcess[],
  folder: string,
  { inFlight, warmUpMs, durationMs, pollMs }: typeof ALONE,
): Promise<Record<Figure, number>> {
  for (const child of children) await ask(child, { do: 'poll', intervalMs: pollMs });
  await ask(children.at(-1)!, { do: 'begin', inFlight });
  await sleep(warmUpMs);

  const before = await sampleAll(children, folder);
  await sleep(durationMs);
  const after = await sampleAll(children, folder);
  await ask(children.at(-1)!, { do: 'end' });

  const perOrder = (name: 'atMs' | 'cpuMs' | 'queries'): number =>
    (after[name] - before[name]) / after.latenciesMs.length;
  return {
    rate: 1_000 / perOrder('atMs'),
    latency: median(after.latenciesMs),
    cpu: perOrder('cpuMs'),
    queries: perOrder('queries'),
  };
}

/** The sums over all processes, with the server's CPU time. */
async function sampleAll(
  children: readonly ChildProcess[],
  folder: string,
): Promise<Sample & { readonly atMs: number }> {
  const samples = await Promise.all(children.map((child) => ask(child, { do: 'sample' })));
  const total = (name: 'steps' | 'queries' | 'cpuMs'): number =>
    samples.reduce((sum, sample) => sum + sample[name], 0);
  return {
    ...samples.at(-1)!,
    atMs: performance.now(),
    steps: total('steps'),
    queries: total('queries'),
    cpuMs: total('cpuMs') + serverCpuMs(folder),
  };
}

function ask(child: ChildProcess, command: Command): Promise<Sample> {
  child.send(command);
  return replyOf(child);
}

export function replyOf<Reply>(child: ChildProcess): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const onExit = (code: number): void => reject(new Error(`a process has ended with ${code}`));
    child.once('exit', onExit).once('message', (reply: Reply) => {
      child.off('exit', onExit);
      resolve(reply);
    });
  });
}
