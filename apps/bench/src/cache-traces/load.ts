/**
 * The shared workload: each trace is replayed on an empty cache, which stores every key that it has
 * missed. The figures are counts, so they depend neither on the machine nor on its load.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import type { RoundReport } from '../bench.ts';
import { isSelected } from '../contender.ts';

const ROOT = import.meta.url.replace(/\/apps\/bench\/.*$/, '');
const FOLDER = process.env.DS_DATA ?? new URL(`${ROOT}/../shared/data`).pathname;

/** A recording of the keys that a program has requested, and the size of the cache for it. */
export interface Trace {
  readonly name: string;
  readonly compression: 'gz' | 'xz';
  readonly maxEntries: number;
}

/** The sizes are those at which the cache's tests compare the policies with other simulators. */
export const TRACES: readonly Trace[] = [
  { name: 'gli', compression: 'gz', maxEntries: 1_000 },
  { name: 'multi3', compression: 'gz', maxEntries: 1_000 },
  { name: 'loop', compression: 'gz', maxEntries: 500 },
  { name: 'sprite', compression: 'gz', maxEntries: 600 },
  { name: '2_pools', compression: 'gz', maxEntries: 200 },
  { name: 'cpp', compression: 'gz', maxEntries: 100 },
  { name: 'web12', compression: 'xz', maxEntries: 300 },
  { name: 'orm-busy', compression: 'xz', maxEntries: 1_250 },
];

/** Each trace counts equally. A sum of the misses would reflect only the longest trace. */
export const ALL_TRACES = 'misses, mean of all traces';

export function rowOf({ name, maxEntries }: Trace): string {
  return `misses on ${name}, ${maxEntries.toLocaleString('en-US')} entries`;
}

export interface Store {
  get(key: string): true | undefined;
  set(key: string, value: true): unknown;
}

type CountMisses = (maxEntries: number, requests: Int32Array) => number;

/** Replays the traces, and prints the report. */
export function run(about: Omit<RoundReport, 'figures'>, countMisses: CountMisses): void {
  const figures: Record<string, number> = {};
  let sum = 0;
  for (const trace of TRACES) {
    if (!isSelected(ALL_TRACES, rowOf(trace))) continue;
    const requests = read(trace);
    const percent = (100 * countMisses(trace.maxEntries, requests)) / requests.length;
    if (isSelected(rowOf(trace))) figures[rowOf(trace)] = percent;
    sum += percent;
  }
  if (isSelected(ALL_TRACES)) figures[ALL_TRACES] = sum / TRACES.length;
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

export function missesOf(cache: Store, requests: Int32Array): number {
  let misses = 0;
  for (const id of requests) {
    const key = `item:${id}`;
    if (cache.get(key) !== undefined) continue;
    cache.set(key, true);
    misses += 1;
  }
  return misses;
}

/** A gzip file has an id on each line, or a `*` that is no request. An xz file has big-endian ids. */
function read({ name, compression }: Trace): Int32Array {
  const path = `${FOLDER}/cache-traces/${name}.trace.${compression}`;
  if (compression === 'gz') {
    const lines = gunzipSync(readFileSync(path)).toString('latin1').split('\n');
    return Int32Array.from(lines.filter((line) => /^\d/.test(line)).map(Number));
  }
  const bytes = execFileSync('xz', ['-dc', path], { maxBuffer: 2 ** 28 });
  return new Int32Array(bytes.length / 4).map((_, at) => bytes.readInt32BE(4 * at));
}
