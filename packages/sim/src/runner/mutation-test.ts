/**
 * Searches for a mistake that was planted on purpose. This shows that a check can fail: a check
 * that has never failed may be useless.
 */
import { argument, callable, checkOptions, text } from '@ds/internal';
import { SOAK } from '../validators.ts';
import type { SoakOptions } from './soak.ts';

export interface CaughtBug {
  readonly name: string;
  readonly caught: boolean;
  /** How many seeds it took, the one that gave it away included. */
  readonly seeds: number;
  /** In the run that caught it, in whatever it counts; 0 when none did. */
  readonly events: number;
  /** What that run said. */
  readonly message?: string;
}

/** The run that revealed a bug. */
export interface Catch {
  readonly events: number;
  readonly message?: string;
}

/**
 * Tries the first seed, the one after it and so on until `attempt` resolves with a catch, or so
 * many seeds have not.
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
