/**
 * Mutation testing: searches for a seed that exposes a deliberately planted bug, which shows that
 * the checks are able to fail.
 */
import { argument, callable, checkOptions, text } from '@ds/internal';
import { SOAK } from '../validators.ts';
import type { SoakOptions } from './soak.ts';

/** The result of {@link findPlantedBug}. */
export interface CaughtBug {
  /** The name under which the bug was planted. */
  readonly name: string;
  /** Whether a seed exposed it. */
  readonly caught: boolean;
  /** Number of seeds tried, including the one that exposed the bug. */
  readonly seeds: number;
  /**
   * The size of the run that exposed the bug, in whatever unit the `attempt` function reports. It
   * is 0 if no run exposed the bug.
   */
  readonly events: number;
  /** The failure message of that run. */
  readonly message?: string;
}

/** The run that revealed a bug. */
export interface Catch {
  /** Size of the run, in the attempt's own unit. */
  readonly events: number;
  /** The failure message. */
  readonly message?: string;
}

/**
 * Calls `attempt` with consecutive seeds until it resolves with a {@link Catch} or `options.seeds`
 * seeds have been tried.
 */
export async function findPlantedBug(
  name: string,
  options: SoakOptions,
  attempt: (seed: number) => Promise<Catch | undefined>,
): Promise<CaughtBug> {
  argument('findPlantedBug: the name of the bug', name, text);
  argument('findPlantedBug: the attempt', attempt, callable);
  const { firstSeed, seeds, signal, progress } = checkOptions('findPlantedBug', options, SOAK);
  for (let tried = 1; tried <= seeds; tried += 1) {
    signal.throwIfAborted();
    progress(`${name}: seed ${tried}`);
    const found = await attempt(firstSeed + tried - 1);
    if (found !== undefined) return { name, caught: true, seeds: tried, ...found };
  }
  return { name, caught: false, seeds, events: 0 };
}
