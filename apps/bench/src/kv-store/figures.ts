/**
 * One round of either store: what is measured, in which order and for how long.
 *
 * Both stores run this schedule. A round starts one cluster and measures one part:
 *
 * - `load`: every load on the freshly started cluster, a warm-up, then every load again.
 * - `leases`: the same for reads, with leader leases if the store has them.
 * - `failover`: the write gap after SIGKILL of the leader.
 */
import { parseArgs } from 'node:util';
import type { RoundReport } from '../bench.ts';
import { CLIENTS, type LoadResult, run } from './load.ts';
import type { Store } from './store.ts';
import { writeGap } from './write-gap.ts';

export const PHASES = ['fresh', 'warm'] as const;
export type Phase = (typeof PHASES)[number];
export type Part = 'load' | 'leases' | 'failover';

export interface Workload {
  readonly name: string;
  readonly part: Part;
  readonly via: 'native' | 'http';
  readonly kind: 'put' | 'get';
}

/** HTTP puts come first, so that the longest code path meets the coldest server. */
export const WORKLOADS: readonly Workload[] = [
  { name: 'puts over HTTP', part: 'load', via: 'http', kind: 'put' },
  { name: 'linearizable reads over HTTP', part: 'load', via: 'http', kind: 'get' },
  { name: 'puts', part: 'load', via: 'native', kind: 'put' },
  { name: 'linearizable reads', part: 'load', via: 'native', kind: 'get' },
  { name: 'reads by lease', part: 'leases', via: 'native', kind: 'get' },
];

/** The duration of each load, which `--scale` multiplies. */
const FRESH_MS = 500;
const WARM_UP_MS = 750;
const WARM_MS = 750;

type Figures = Record<string, number>;

function settings(): { part: string; scale: string } {
  return parseArgs({
    options: { part: { type: 'string', default: 'load' }, scale: { type: 'string', default: '1' } },
  }).values;
}

/** The part that `--part` selects. */
export function selectedPart(): Part {
  const { part } = settings();
  if (part === 'load' || part === 'leases' || part === 'failover') return part;
  throw new RangeError(`--part must be load, leases or failover, got '${part}'`);
}

export function loadName(phase: Phase, { name }: Workload, clients: number): string {
  return `${phase}: ${name}, ${clients === 1 ? '1 client' : `${clients} clients`}`;
}

export function gapName(rank: 'p50' | 'p99'): string {
  return `write gap after SIGKILL of the leader: ${rank}`;
}

/** Measures `part`, prints the report and stops the servers. */
export async function runRound(
  about: Omit<RoundReport, 'figures'>,
  store: Store,
  part: Part,
): Promise<void> {
  try {
    const all = await (part === 'failover' ? failover(store) : freshAndWarm(store, part));
    // `--rows` only filters the report: skipping a load would leave the servers colder.
    const prefixes = (process.env.DS_BENCH_ROWS ?? '').split(',');
    const figures = Object.fromEntries(
      Object.entries(all).filter(([name]) => prefixes.some((prefix) => name.startsWith(prefix))),
    );
    console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
  } finally {
    await store.servers.stop();
  }
}

async function freshAndWarm(store: Store, part: Part): Promise<Figures> {
  const scale = Number(settings().scale);
  if (!(scale > 0)) throw new RangeError(`--scale must be above 0, got '${settings().scale}'`);
  const fresh = await runLoads(store, part, 'fresh', FRESH_MS * scale);
  await runLoads(store, part, 'warm', WARM_UP_MS * scale);
  return { ...fresh, ...(await runLoads(store, part, 'warm', WARM_MS * scale)) };
}

/** Runs each load once, single clients first: they warm up the servers least. */
async function runLoads(
  store: Store,
  part: Part,
  phase: Phase,
  durationMs: number,
): Promise<Figures> {
  const figures: Figures = {};
  for (const clients of CLIENTS) {
    for (const workload of WORKLOADS.filter((candidate) => candidate.part === part)) {
      const via = store[workload.via];
      const result = await run({ store, via, clients, request: via[workload.kind] }, durationMs);
      Object.assign(figures, figuresOf(loadName(phase, workload, clients), result));
    }
  }
  return figures;
}

function figuresOf(name: string, result: LoadResult): Figures {
  return {
    [name]: result.perSecond,
    [`${name}: p50`]: result.p50Ms,
    [`${name}: p99`]: result.p99Ms,
    [`${name}: server CPU`]: result.serverCpuUs,
    [`${name}: client CPU`]: result.clientCpuUs,
  };
}

async function failover(store: Store): Promise<Figures> {
  const { p50Ms, p99Ms } = await writeGap(store);
  return { [gapName('p50')]: p50Ms, [gapName('p99')]: p99Ms };
}
