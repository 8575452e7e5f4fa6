/**
 * Soak test: runs many seeds and collects all failures together with coverage counters.
 *
 * The summed counters show which faults actually occurred; a soak without faults proves nothing.
 */
import { argument, callable, checkOptions, messageOf } from '@ds/internal';
import { SOAK } from '../validators.ts';
/** The options of {@link soak} and {@link findPlantedBug}. */
export interface SoakOptions {
  /** The first of the consecutive seeds. */
  readonly firstSeed: number;
  /** Number of consecutive seeds to run, starting at `firstSeed`. */
  readonly seeds: number;
  /** Stops the soak early. It then resolves with the results so far. */
  readonly signal: AbortSignal;
  /** Receives a short progress message periodically. */
  progress(text: string): void;
}

/** The result of {@link soak}. */
export interface SoakResult {
  /** Number of seeds that ran. */
  readonly seeds: number;
  /** Each failed seed, with its error message. */
  readonly failed: { seed: number; message: string }[];
  /** The counters summed over all runs. Those named like `maxTerm` hold the maximum instead. */
  readonly coverage: Record<string, number>;
}

/** Runs the scenario for every seed, and accumulates the numeric fields of its results. */
export async function soak(
  options: SoakOptions,
  scenario: (seed: number) => Promise<object>,
): Promise<SoakResult> {
  const { firstSeed, seeds, signal, progress } = checkOptions('soak', options, SOAK);
  argument('soak: the scenario', scenario, callable);
  const failed: { seed: number; message: string }[] = [];
  const coverage: Record<string, number> = {};
  let done = 0;
  for (; done < seeds && !signal.aborted; done += 1) {
    const seed = firstSeed + done;
    try {
      cover(coverage, await scenario(seed));
    } catch (error) {
      failed.push({ seed, message: messageOf(error) });
    }

    // A long soak names its last failure, so that it can be replayed before the soak has ended.
    const last = failed.length > 0 ? `, most recently seed ${failed.at(-1)!.seed}` : '';
    if (done % 10 === 0) progress(`${done} of ${seeds} seeds, ${failed.length} failed${last}`);
  }
  return { seeds: done, failed, coverage };
}

function cover(coverage: Record<string, number>, run: object): void {
  for (const [name, value] of Object.entries(run)) {
    if (typeof value !== 'number') continue;
    const before = coverage[name] ?? 0;
    coverage[name] = /^max[A-Z]/.test(name) ? Math.max(before, value) : before + value;
  }
}
