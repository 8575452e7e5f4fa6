/**
 * One tenant enqueues 5,000 jobs, which share a rate limit with all others. Another tenant then enqueues five,
 * several times over, because its wait depends on the moment within the limit's period.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CALLS_PER_SECOND, type Call } from './process.ts';

export interface FloodSite {
  enqueue(count: number, tenant: string): Promise<unknown>;
  /** The calls of all workers so far. */
  calls(): Promise<readonly Call[]>;
}

const FLOOD = 5_000;
const BATCH = 500;
const ALONE_MS = 10_000;
const FEW = 5;
const TRIALS = 7;

export async function floodRows({ enqueue, calls }: FloodSite): Promise<Record<string, number>> {
  const timesOf = async (tenant: string): Promise<number[]> =>
    (await calls()).filter((call) => call.tenant === tenant).map(({ atMs }) => atMs);
  const floodCalls = async (fromMs: number, untilMs: number): Promise<number> =>
    (await timesOf('flood')).filter((atMs) => atMs >= fromMs && atMs < untilMs).length;

  for (let count = 0; count < FLOOD; count += BATCH) await enqueue(BATCH, 'flood');
  await sleep(1_000);
  const startMs = Date.now();
  await sleep(ALONE_MS);
  const alone = await floodCalls(startMs, startMs + ALONE_MS);

  const waits: number[] = [];
  for (let trial = 0; trial < TRIALS; trial += 1) {
    await sleep((1_000 * trial) / TRIALS);
    const [tenant, fromMs] = [`small-${trial}`, Date.now()];
    await enqueue(FEW, tenant);
    while ((await timesOf(tenant)).length < FEW) await sleep(100);
    waits.push(await floodCalls(fromMs, Math.max(...(await timesOf(tenant)))));
  }
  if ((await timesOf('flood')).length >= FLOOD) throw new Error('the flood has ended too early');

  waits.sort((a, b) => a - b);
  return {
    'percent of the limit, for the flood alone':
      (100 * alone) / ((CALLS_PER_SECOND * ALONE_MS) / 1_000),
    "the flood's calls before five others, median": waits[Math.floor(TRIALS / 2)]!,
    "the flood's calls before five others, most": waits.at(-1)!,
  };
}
