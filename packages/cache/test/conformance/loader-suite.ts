/**
 * What every cache does with loaders that are slow, hung or failing, and callers that give up.
 *
 * Each seed generates the calls of one key, and all keys run concurrently in simulated time.
 */
import { drawInteger, drawOne, type Random, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import type { FetchOptions, Loader } from '../../src/index.ts';

interface Subject {
  fetch(key: string, load: Loader<string, string>, options?: FetchOptions): Promise<string>;
}

export interface LoaderRig {
  /** The same cache, as each of its processes sees it. */
  readonly caches: readonly Subject[];
  after(ms: number, act: () => void): unknown;
  pass(ms: number): Promise<unknown>;
}

const OPTIONS = { maxEntries: 100_000, loadTimeoutMs: 2_000 };
const SEEDS = Math.max(150, 1_000 * Number(process.env.DS_SEEDS ?? 1));
const FIRST_SEED = Number(process.env.DS_FIRST_SEED ?? 1);

const DURATIONS_MS = { quick: 5, slow: 800, overdue: 2_500, hung: undefined, failing: 100 };
const SPEEDS = Object.keys(DURATIONS_MS) as (keyof typeof DURATIONS_MS)[];
const REACTIONS = ['ignores', 'throws', 'returns a part', 'returns a part later'] as const;
const LAST_START_MS = 3_000;
/** Enough for a few round trips. */
const MARGIN_MS = 500;
/** Longer than a lease or a claim that is not renewed. */
const EXPIRY_MS = 6_000;

interface Call {
  readonly process: number;
  readonly atMs: number;
  readonly speed: (typeof SPEEDS)[number];
  /** What the loader does when its signal aborts. */
  readonly reaction: (typeof REACTIONS)[number];
  readonly cancelsAfterMs?: number | undefined;
  /** The value, or the code or message of the error. */
  outcome?: string;
}

function drawCall(random: Random, processes: number): Call {
  // The short delays end while the cache is still asking for the right to load.
  const delaysMs = [undefined, drawInteger(random, 0, 12), drawInteger(random, 0, 1_000)];
  return {
    process: drawInteger(random, 0, processes - 1),
    atMs: drawInteger(random, 0, drawOne(random, [20, LAST_START_MS])),
    speed: drawOne(random, SPEEDS),
    reaction: drawOne(random, REACTIONS),
    cancelsAfterMs: drawOne(random, delaysMs),
  };
}

function loaderOf({ speed, reaction }: Call, rig: LoaderRig): Loader<string, string> {
  return (_, context) =>
    new Promise((resolve, reject) => {
      const durationMs = DURATIONS_MS[speed];
      const end = () => (speed === 'failing' ? reject(new Error('failed')) : resolve('whole'));
      if (durationMs !== undefined) rig.after(durationMs, end);
      if (reaction === 'ignores') return;

      const { signal } = context;
      const react = (): void => {
        if (reaction === 'throws') reject(signal.reason);
        else if (reaction === 'returns a part') resolve('part');
        else rig.after(50, () => resolve('part'));
      };
      if (signal.aborted) react();
      else signal.addEventListener('abort', react);
    });
}

function schedule(key: string, call: Call, rig: LoaderRig): void {
  rig.after(call.atMs, () => {
    const caller = new AbortController();
    rig.caches[call.process]!.fetch(key, loaderOf(call, rig), { signal: caller.signal }).then(
      (value) => (call.outcome ??= value),
      (error) => (call.outcome ??= error.code ?? error.message),
    );

    const { cancelsAfterMs } = call;
    if (cancelsAfterMs !== undefined) {
      rig.after(cancelsAfterMs, () => caller.abort(new Error('cancelled')));
    }
    const deadlineMs = (cancelsAfterMs ?? OPTIONS.loadTimeoutMs) + MARGIN_MS;
    rig.after(deadlineMs, () => (call.outcome ??= 'kept waiting'));
  });
}

function isAcceptable({ outcome, cancelsAfterMs }: Call): boolean {
  if (outcome === 'cancelled') return cancelsAfterMs !== undefined;
  return outcome === 'whole' || outcome === 'failed' || outcome === 'CACHE_LOAD_TIMEOUT';
}

export function testLoaders(
  open: (options: typeof OPTIONS) => Promise<LoaderRig>,
  seeds: number = SEEDS,
): void {
  it('no caller gets partial data or waits too long, and no key stays blocked', async () => {
    const rig = await open(OPTIONS);
    const processes = rig.caches.length;
    const callMs = OPTIONS.loadTimeoutMs + MARGIN_MS;
    const quietAtMs = LAST_START_MS + callMs + EXPIRY_MS;

    const programs = Array.from({ length: seeds }, (_, nth) => {
      const seed = FIRST_SEED + nth;
      const random = seededRandom(seed);
      const length = drawInteger(random, 1, 5);
      const calls = Array.from({ length }, () => drawCall(random, processes));
      // Afterwards each process asks in turn, with a loader that works.
      const checks = rig.caches.map((_, process): Call => {
        return { process, atMs: quietAtMs + process * callMs, speed: 'quick', reaction: 'throws' };
      });
      for (const call of [...calls, ...checks]) schedule(`key ${seed}`, call, rig);
      return { seed, calls, checks };
    });
    await rig.pass(quietAtMs + processes * callMs);

    const failed = programs.filter(
      ({ calls, checks }) =>
        !calls.every(isAcceptable) || checks.some(({ outcome }) => outcome !== 'whole'),
    );
    expect(failed.length, JSON.stringify(failed.slice(0, 3))).toBe(0);

    const outcomes = new Set(programs.flatMap(({ calls }) => calls.map(({ outcome }) => outcome)));
    expect(outcomes).toEqual(new Set(['whole', 'failed', 'cancelled', 'CACHE_LOAD_TIMEOUT']));
  });
}
