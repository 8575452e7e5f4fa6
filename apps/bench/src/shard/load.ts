/** The workload of both contenders: closed-loop clients that get and put uniformly random keys. */
import { setTimeout } from 'node:timers/promises';
import type { RoundReport, Row, Target } from '../bench.ts';
import { isMet, median } from '../comparison.ts';
import { percentiles } from '../kv-store/load.ts';

export const MOVE = 'move a third of the keys';

const CLIENTS = 16;
const WARM_UP_MS = 1_000;
const QUIET_MS = 1_000;

export interface Subject {
  /** Resolves with a falsy value if the key with this index is missing. */
  get(key: number): Promise<unknown>;
  put(key: number): Promise<unknown>;
  /** Moves a third of the keys to the empty second server. */
  move(): Promise<unknown>;
  /** Counts the keys on the second server. */
  moved(): Promise<number>;
}

export function setting(name: string): number {
  const text = process.argv.find((each) => each.startsWith(`--${name}=`))?.split('=')[1];
  if (Number.isSafeInteger(Number(text)) && Number(text) > 0) return Number(text);
  throw new RangeError(`--${name} must be a positive integer, got ${text}`);
}

export async function report(about: Omit<RoundReport, 'figures'>, subject: Subject): Promise<void> {
  const keys = setting('keys');
  let [errors, isRunning] = [0, true];
  let tookMs: number[] = [];
  const client = async (): Promise<void> => {
    for (let i = 0; isRunning; i += 1) {
      // A request belongs to the phase in which it started.
      const [phase, sentMs] = [tookMs, performance.now()];
      const key = Math.floor(Math.random() * keys);
      try {
        if (!(await (i % 2 ? subject.get(key) : subject.put(key)))) throw new Error('missing key');
      } catch (error) {
        if (errors++ === 0) console.error(error);
      }
      phase.push(performance.now() - sentMs);
    }
  };
  const clients = Array.from({ length: CLIENTS }, client);
  const [quiet, during]: [number[], number[]] = [[], []];
  await setTimeout(WARM_UP_MS);
  tookMs = quiet;
  await setTimeout(QUIET_MS);
  tookMs = during;
  const startMs = performance.now();
  await subject.move().finally(() => {
    isRunning = false;
  });
  const seconds = (performance.now() - startMs) / 1_000;
  await Promise.all(clients);
  const moved = await subject.moved();
  if (Math.abs(moved / keys - 1 / 3) > 0.01) throw new Error(`moved ${moved} of ${keys} keys`);
  const [quietMs, duringMs] = [percentiles(quiet).p99Ms, percentiles(during).p99Ms];
  const figures = {
    [MOVE]: moved / seconds,
    [`${MOVE}: requests served`]: during.length / seconds,
    [`${MOVE}: client errors`]: errors,
    [`${MOVE}: quiet p99`]: quietMs,
    [`${MOVE}: p99`]: duringMs,
    [`${MOVE}: p99 / quiet p99`]: duringMs / quietMs,
    [`${MOVE}: slowest request`]: during.reduce((a, b) => Math.max(a, b)),
  };
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

/** A row of paired measurements of a cost: lower is better. */
export function costRow(
  about: Pick<Row, 'name' | 'unit' | 'peerName'>,
  pairs: readonly (readonly [ours: number, peer: number])[],
  target: Target | null = null,
): Row {
  const ratios = pairs.map(([ours, peer]) => peer / ours);
  const [ours, peer] = [median(pairs.map(([a]) => a)), median(pairs.map(([, b]) => b))];
  const ratio = median(ratios);
  const spread = [Math.min(...ratios), Math.max(...ratios)] as const;
  return {
    ...about,
    ours,
    peer,
    ratio,
    spread,
    target,
    met: target && isMet(target, { ours, ratio }),
  };
}

/** Ends a contender with an empty report if `--rows` selects no row of the move. */
export function exitUnlessSelected(name: string): void {
  const prefixes = (process.env.DS_BENCH_ROWS ?? '').split(',');
  if (prefixes.some((prefix) => MOVE.startsWith(prefix) || prefix.startsWith(MOVE))) return;
  console.log(
    JSON.stringify({ name, version: '(not run)', configuration: 'no move', figures: {} }),
  );
  process.exit();
}
