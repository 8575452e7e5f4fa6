/**
 * The harness of a contender: a program that measures one library and prints one line of JSON.
 *
 * Libraries outside the workspace are loaded with `peer`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { RoundReport } from './bench.ts';

/** Each takes about `durationMs` and returns its figure, in the unit that the bench declares. */
export type Measurements = Readonly<Record<string, (durationMs: number) => Promise<number>>>;

/** The durations of the warm-up and of each measurement. */
export interface Pace {
  /** @default 300 */
  readonly warmUpMs?: number;
  /** @default 1_000 */
  readonly durationMs?: number;
}

/** Runs every measurement once, after a warm-up, and prints the report. */
export async function runContender(
  about: Omit<RoundReport, 'figures'>,
  measurements: Measurements,
  { warmUpMs = 300, durationMs = 1_000 }: Pace = {},
): Promise<void> {
  const figures: Record<string, number> = {};
  for (const [name, measure] of Object.entries(measurements)) {
    if (!isSelected(name)) continue;
    await measure(warmUpMs);
    figures[name] = await measure(durationMs);
  }
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

/** Whether `--rows` selects any of these rows. */
export function isSelected(...names: readonly string[]): boolean {
  const prefixes = (process.env.DS_BENCH_ROWS ?? '').split(',');
  return names.some((name) => prefixes.some((prefix) => name.startsWith(prefix)));
}

// From dist/<package>/ or, bundled together, from dist/: both find apps/bench.
const BENCH = fileURLToPath(import.meta.url).replace(/[/\\](dist|src)[/\\].*$/, '');
const PEERS = join(BENCH, 'peers');

/**
 * Loads a library of peers/package.json. The caller declares the types that it uses, because the
 * peers are installed only for benchmarks.
 */
export async function peer<T>(name: string): Promise<T> {
  const { load } = await import(pathToFileURL(join(PEERS, 'load.mjs')).href);
  return load(name) as Promise<T>;
}

/** The path of a file in a peer's package, such as a data set. */
export function peerFile(path: string): string {
  return join(PEERS, 'node_modules', path);
}

export function peerVersion(name: string): string {
  return versionIn(join(PEERS, 'node_modules', name));
}

/** The path of a file in one of our own packages. */
export function ownFile(path: string): string {
  return join(BENCH, 'node_modules', path);
}

/** The version of one of our own packages. */
export function ownVersion(name: string): string {
  return versionIn(ownFile(name));
}

function versionIn(folder: string): string {
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    version: string;
  };
  return version;
}
