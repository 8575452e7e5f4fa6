/**
 * Write latency under a load that outruns compaction: 64 writers, each awaiting a batch of eight
 * random keys with 1,000-byte values, for `--sustained-seconds`. It runs only with `--rows h.`.
 */
import type { Bench, RoundReport, Row, RunContext, Target } from '../bench.ts';
import { compare } from '../comparison.ts';
import { runRounds } from '../rounds.ts';
import { KEY_BYTES, type Put, type Records, writeKey } from './records.ts';

export const SUSTAINED = 'h. sustained load, 64 writers';

const WRITERS = 64;
const BATCH_PUTS = 8;
/** Each value joins this many of the data set, and is as compressible. */
const VALUE_PARTS = 10;
const VALUES = 1_000;

/** The part that runs in each contender's process. */
export async function sustainedLoad(
  load: (batch: readonly Put[]) => Promise<void>,
  records: Records,
  durationMs: number,
): Promise<Record<string, number>> {
  const values = Array.from({ length: VALUES }, (_, value) =>
    Buffer.concat(
      Array.from({ length: VALUE_PARTS }, (_, i) => records.value(value * VALUE_PARTS + i)),
    ),
  );
  const latenciesMs: number[] = [];
  let random = 1;
  const startMs = performance.now();
  const writer = async (): Promise<void> => {
    const batch = values
      .slice(0, BATCH_PUTS)
      .map((value) => ({ key: Buffer.alloc(KEY_BYTES), value }));
    while (performance.now() - startMs < durationMs) {
      for (const put of batch) {
        random = (random * 48_271) % 2_147_483_647;
        writeKey(random, put.key);
        put.value = values[random % VALUES]!;
      }
      const sentMs = performance.now();
      await load(batch);
      latenciesMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
  const bytes = latenciesMs.length * BATCH_PUTS * (KEY_BYTES + values[0]!.length);
  const megabytesPerSecond = bytes / 1_000 / (performance.now() - startMs);
  latenciesMs.sort((a, b) => a - b);
  const p99Ms = latenciesMs[Math.floor(latenciesMs.length * 0.99)]!;
  const weightedP99Ms = weightedPercentile(latenciesMs, 0.99);
  return { megabytesPerSecond, p99Ms, weightedP99Ms, maxMs: latenciesMs.at(-1)! };
}

/**
 * A percentile in which each write counts in proportion to its duration. Writers that are stalled
 * send nothing, so the plain percentile hardly counts a stall (coordinated omission).
 */
function weightedPercentile(ascendingMs: readonly number[], share: number): number {
  let leftMs = share * ascendingMs.reduce((sum, ms) => sum + ms, 0);
  for (const ms of ascendingMs) {
    leftMs -= ms;
    if (leftMs <= 0) return ms;
  }
  return ascendingMs.at(-1)!;
}

/** Whether the command has `--rows`. */
export function namesRows(): boolean {
  return (process.env.DS_BENCH_ROWS ?? '') !== '';
}

const LEVEL = 'classic-level';

/** Each row: the end of its name, our figure, the peer's figure, and the target. */
const ROWS: readonly (readonly [suffix: string, ours: string, peer: string, target?: Target])[] = [
  ['', 'megabytesPerSecond', 'megabytesPerSecond'],
  [': p99', 'p99Ms', 'p99Ms', 'ratio >= 1'],
  [': p99, weighted by duration', 'weightedP99Ms', 'weightedP99Ms'],
  [': longest', 'maxMs', 'maxMs'],
  [": longest, against the peer's p99", 'maxMs', 'p99Ms', 'ratio >= 0.1'],
];

export async function measureSustained(
  { folder, settings, progress }: RunContext,
  rounds: number,
): Promise<Row[]> {
  if (!namesRows()) return [];
  const bench: Bench = {
    package: 'storage-lsm',
    ours: 'ours',
    peers: [LEVEL],
    measures: ROWS.map(([suffix, figure, , target]) =>
      figure.endsWith('Ms')
        ? { name: SUSTAINED + suffix, unit: 'ms', better: 'lower', target }
        : { name: SUSTAINED + suffix, unit: 'MB/s', better: 'higher', target },
    ),
  };
  const reports = await runRounds({
    bench,
    rounds,
    folder,
    arguments: [
      '--only=sustained',
      `--sustained-seconds=${settings['sustained-seconds']}`,
      `--compression=${settings.compression}`,
    ],
    progress: (text) => progress(`${SUSTAINED}: ${text}`),
  });
  const byRow = (program: string): [string, RoundReport[]] => [
    program,
    reports.get(program)!.map((report) => {
      const figures = ROWS.map(([suffix, ours, peer]) => [
        SUSTAINED + suffix,
        report.figures[program === LEVEL ? peer : ours],
      ]);
      return { ...report, figures: Object.fromEntries(figures) };
    }),
  ];
  return compare(bench, new Map([bench.ours, LEVEL].map(byRow)));
}
