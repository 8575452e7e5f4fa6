/** The workload of every contender: closed-loop callers that overwrite 10,000 keys. */
import { setTimeout } from 'node:timers/promises';
import type { RoundReport } from '../bench.ts';
import { isSelected } from '../contender.ts';
import type { Servers } from '../kv-store/servers.ts';
import { keyName } from '../kv-store/store.ts';
import { perSecond } from '../timing.ts';

export const TOPOLOGIES = [
  'cluster.put',
  'cluster.kv',
  'cluster.store',
  'cluster.store x8',
  'cluster.store transactions',
  'multi-paxos',
  'single leader',
  'leaderless',
] as const;
export type Topology = (typeof TOPOLOGIES)[number];

const CALLERS = 64;
export const MANY: string = `puts, ${CALLERS} callers`;
export const COLD: string = `${MANY}, cold`;
export const ONE = 'puts, 1 caller';
export const FIRST_SECOND = 'puts, 1 caller, first second';
export const SERVER_CPU: string = `server CPU per put, ${CALLERS} callers`;

const setting = (name: string): string | undefined =>
  process.argv.find((arg) => arg.startsWith(`--${name}=`))?.split('=')[1];

/** The seconds of load from many callers before the steady measurement. */
export const DEFAULT_WARM_UP = '30';
/** `--scale` shortens the warm-up and the measurements, except for the first second. */
const SCALE = Number(setting('scale') ?? 1);
const WARM_UP_MS = 1_000 * Number(setting('warm-up') ?? DEFAULT_WARM_UP) * SCALE;
/** The load before the cold measurement. */
const COLD_AFTER_MS = 4_000 * SCALE;
const DURATION_MS = 2_000 * SCALE;
const START_TIMEOUT_MS = 20_000;

export type Put = (key: string) => Promise<unknown>;
export type Figures = Record<string, number>;

/** The topologies that `--rows` selects. A colon ends the name: `--rows cluster.store:`. */
export function selected(): Topology[] {
  return TOPOLOGIES.filter((name) => isSelected(`${name}:`));
}

/** Repeats `attempt` while the servers are starting. */
export async function whenReady<T>(servers: Servers, attempt: () => Promise<T>): Promise<T> {
  for (const endMs = performance.now() + START_TIMEOUT_MS; ; await setTimeout(100)) {
    servers.check();
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > endMs) throw error;
    }
  }
}

/** The servers and the client must be fresh, because the first second is measured. */
export async function measure(servers: Servers, put: Put): Promise<Figures> {
  await whenReady(servers, () => put('first'));
  const first = await run(servers, put, 1, 1_000);
  const loadStartMs = performance.now();
  const measureAfter = async (loadMs: number): ReturnType<typeof run> => {
    await run(servers, put, CALLERS, loadStartMs + loadMs - performance.now());
    return run(servers, put, CALLERS, DURATION_MS);
  };
  const cold = await measureAfter(COLD_AFTER_MS);
  const many = WARM_UP_MS > COLD_AFTER_MS ? await measureAfter(WARM_UP_MS) : cold;
  const one = await run(servers, put, 1, DURATION_MS);
  return {
    [FIRST_SECOND]: first.rate,
    [COLD]: cold.rate,
    [MANY]: many.rate,
    [SERVER_CPU]: many.cpuUs,
    [ONE]: one.rate,
  };
}

/** Prints the report, with each topology's name before those of its figures. */
export function report(
  about: Omit<RoundReport, 'figures'>,
  byTopology: readonly (readonly [topology: string, Figures])[],
): void {
  const figures = Object.fromEntries(
    byTopology.flatMap(([topology, own]) =>
      Object.entries(own).map(([name, figure]) => [`${topology}: ${name}`, figure]),
    ),
  );
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

async function run(
  servers: Servers,
  put: Put,
  callers: number,
  durationMs: number,
): Promise<{ rate: number; cpuUs: number }> {
  const startUs = servers.cpuUs();
  let puts = 0;
  const rate = await perSecond(callers, durationMs, () => put(keyName(puts++)));
  servers.check();
  return { rate, cpuUs: (servers.cpuUs() - startUs) / puts };
}
