/**
 * The shared workload, in CPU nanoseconds per operation: hits, misses, updates, inserts into a full
 * cache, and Zipf-distributed reads that insert on a miss.
 *
 * JIT feedback from one configuration changes the speed of another, so each variant of a library
 * (policy, TTL) and the memory measurement run in separate processes.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { RoundReport } from '../bench.ts';
import { isSelected, type Measurements, runContender } from '../contender.ts';
import { draws, zipfIndexes } from '../random.ts';
import { cpuMs } from '../timing.ts';
import { OPERATIONS } from './operations.ts';

const { values: given } = parseArgs({
  options: {
    capacity: { type: 'string', default: '10000' },
    keys: { type: 'string', default: 'fresh' },
    against: { type: 'string', default: 'all' },
    variant: { type: 'string' },
    only: { type: 'string' },
    folder: { type: 'string' },
  },
});
const CAPACITY = Number(given.capacity);
/** Distinct keys in the workload, limited so that a round with a large cache stays short. */
const KEYS = Math.max(3 * CAPACITY, Math.min(10 * CAPACITY, 1_000_000));
const ENTRIES_WEIGHED = 1_000_000;
/** Operations between clock readings. */
const REQUESTS = 1 << 16;

export type Key = string | number;

/** The interface common to all contenders. */
export interface Store {
  get(key: Key): unknown;
  set(key: Key, value: number): unknown;
}

/** Makes a cache of so many entries. */
export type Variant = (maxEntries: number) => Store;

export type Figures = Readonly<Record<(typeof OPERATIONS)[number] | 'bytes', number>>;

/**
 * Measures each variant in processes of its own.
 * @param name the figures of all variants by the names that the bench declares
 */
export async function run<Name extends string>(
  about: Omit<RoundReport, 'figures'>,
  variants: Readonly<Record<Name, Variant>>,
  name: (measured: Readonly<Record<Name, Figures>>) => Record<string, number>,
): Promise<void> {
  if (given.variant !== undefined) {
    const make = variants[given.variant as Name];
    const measurements =
      given.only === 'bytes' ? { bytes: weigh(make) } : operations(make, Number(given.only));
    await runContender(about, measurements, { warmUpMs: 250, durationMs: 300 });
    return;
  }
  if (given.against !== 'all') {
    // The first variant is the library's default configuration.
    const figures = apart(Object.keys(variants)[0]!, OPERATIONS.length) as Figures;
    const report = { ...about, configuration: 'defaults', figures: times('default', figures) };
    console.log(JSON.stringify(report satisfies RoundReport));
    return;
  }
  const names = Object.keys(variants) as Name[];
  const measured = names.map((variant) => {
    // Earlier operations train the JIT compiler, so they run even if no selected row needs them.
    const count = 1 + OPERATIONS.findLastIndex((each) => isNeeded(names, name, variant, each));
    const weight = isNeeded(names, name, variant, 'bytes') && weighed(about.name, variant);
    return [variant, { ...(count > 0 && apart(variant, count)), ...weight }];
  });
  const all = Object.entries(name(Object.fromEntries(measured) as Record<Name, Figures>));
  const figures = Object.fromEntries(all.filter(([row]) => isSelected(row)));
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

/** Whether a selected row depends on one figure of a variant: it does if NaN there reaches it. */
function isNeeded<Name extends string>(
  variants: readonly Name[],
  rowsOf: (measured: Readonly<Record<Name, Figures>>) => Record<string, number>,
  variant: Name,
  figure: keyof Figures,
): boolean {
  const ones = Object.fromEntries([...OPERATIONS, 'bytes'].map((each) => [each, 1]));
  const probe = {
    ...Object.fromEntries(variants.map((each) => [each, ones])),
    [variant]: { ...ones, [figure]: Number.NaN },
  };
  const rows = Object.entries(rowsOf(probe as Record<Name, Figures>));
  return rows.some(([row, value]) => isSelected(row) && Number.isNaN(value));
}

/** Maps one variant's figures to the declared measure names. */
export function times(variant: string, figures: Figures): Record<string, number> {
  return Object.fromEntries(OPERATIONS.map((each) => [`${variant}: ${each}`, figures[each]]));
}

/** The overhead of a TTL per operation, in per cent. */
export function costs(without: Figures, timed: Figures): Record<string, number> {
  return Object.fromEntries(
    OPERATIONS.map((each) => [`a TTL costs: ${each}`, 100 * (timed[each] / without[each] - 1)]),
  );
}

export function bytes(variant: string, { bytes: each }: Figures): Record<string, number> {
  return { [`${variant}: an entry`]: each };
}

/** All figures of a peer without TTL, which stand beside each of our policies. */
export function asPeer(plain: Figures): Record<string, number> {
  const variants = ['default', 'LRU'];
  return Object.assign({}, ...variants.flatMap((each) => [times(each, plain), bytes(each, plain)]));
}

/** Memory does not vary between rounds, so the first one measures it for all. */
function weighed(library: string, variant: string): RoundReport['figures'] {
  if (given.folder === undefined) return apart(variant, 'bytes');
  const path = join(given.folder, encodeURIComponent(`${library} ${variant}`));
  if (!existsSync(path)) writeFileSync(path, JSON.stringify(apart(variant, 'bytes')));
  return JSON.parse(readFileSync(path, 'utf8')) as RoundReport['figures'];
}

/** Measures the memory, or so many of the operations, in a new process. */
function apart(variant: string, only: 'bytes' | number): RoundReport['figures'] {
  const args = [...process.argv.slice(1), `--variant=${variant}`, `--only=${only}`];
  // `--rows` names the rows of the report, which the child process does not know.
  const env = { ...process.env, DS_BENCH_ROWS: '' };
  const output = execFileSync(process.execPath, args, { encoding: 'utf8', env });
  return (JSON.parse(output) as RoundReport).figures;
}

/** Flat strings, as a parser produces them. */
const key: (i: number) => Key =
  given.keys === 'numbers' ? (i) => i : (i) => Buffer.from(`user:${i}:session`).toString('latin1');

/** The first `count` of {@link OPERATIONS}. */
function operations(make: Variant, count: number): Measurements {
  const draw = draws(1);
  const all = Array.from({ length: KEYS }, (_, i) => key(i));
  const present = all.slice(0, CAPACITY);
  const absent = all.slice(CAPACITY, 2 * CAPACITY);
  const any = (keys: readonly Key[]): Key[] =>
    Array.from(
      { length: Math.max(REQUESTS, CAPACITY) },
      () => keys[Math.floor(draw() * keys.length)]!,
    );
  const full = (): Store => {
    const cache = make(CAPACITY);
    for (const each of present) cache.set(each, 1);
    return cache;
  };
  // These run in order, and only `evict` changes which keys the shared cache holds.
  const [cache, hits] = [full(), any(present)];
  const prepare = {
    hit: () => reads(cache, hits),
    miss: () => reads(cache, any(absent)),
    update: () => writes(cache, hits),
    evict: () => writes(cache, all.slice(CAPACITY)),
    zipf: () => readsOrWrites(full(), zipf(all, draw)),
  };
  return Object.fromEntries(OPERATIONS.slice(0, count).map((each) => [each, prepare[each]()]));
}

function reads(cache: Store, all: readonly Key[]): Measurements[string] {
  let found = 0;
  return cpuNsPerKey(all, (keys, from, to) => {
    for (let i = from; i < to; i += 1) if (cache.get(keys[i]!) !== undefined) found += 1;
    return found;
  });
}

function writes(cache: Store, all: readonly Key[]): Measurements[string] {
  return cpuNsPerKey(all, (keys, from, to) => {
    for (let i = from; i < to; i += 1) cache.set(keys[i]!, i);
  });
}

function readsOrWrites(cache: Store, all: readonly Key[]): Measurements[string] {
  return cpuNsPerKey(all, (keys, from, to) => {
    for (let i = from; i < to; i += 1) {
      if (cache.get(keys[i]!) === undefined) cache.set(keys[i]!, i);
    }
  });
}

/** Many requests, of which the key of rank r gets a share of 1 / r. */
function zipf(all: readonly Key[], draw: () => number): Key[] {
  const nextIndex = zipfIndexes(all.length, 1, draw);
  return Array.from({ length: Math.max(16 * REQUESTS, 2 * CAPACITY) }, () => all[nextIndex()]!);
}

/** Runs `work` on successive ranges of the keys, for about `durationMs` of CPU time. */
function cpuNsPerKey(
  keys: readonly Key[],
  work: (keys: readonly Key[], from: number, to: number) => unknown,
): Measurements[string] {
  let from = 0;
  return async (durationMs) => {
    let spentUs = 0;
    let done = 0;
    while (spentUs < durationMs * 1_000) {
      const to = Math.min(keys.length, from + REQUESTS);
      // V8 stores a string's hash in the string, so a key that is used again is cheaper in a `Map`.
      const fresh = given.keys === 'fresh' && JSON.parse(JSON.stringify(keys.slice(from, to)));
      spentUs += 1_000 * cpuMs(() => (fresh ? work(fresh, 0, to - from) : work(keys, from, to)));
      done += to - from;
      from = to % keys.length;
    }
    return (spentUs * 1_000) / done;
  };
}

/**
 * The memory overhead per entry with a million entries, whose keys and values are small integers.
 */
function weigh(make: Variant): Measurements[string] {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const used = (): number => {
    // Buffers that a cache has outgrown are given back during the next collection.
    collect();
    collect();
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  // Measured once, because the first cache could still be reachable during a second measurement.
  const measured = (() => {
    const before = used();
    const cache = make(ENTRIES_WEIGHED);
    for (let i = 0; i < ENTRIES_WEIGHED; i += 1) cache.set(i, i);
    const after = used();
    if (cache.get(ENTRIES_WEIGHED - 1) === undefined) throw new Error('the newest entry is gone');
    return (after - before) / ENTRIES_WEIGHED;
  })();
  return async () => measured;
}
