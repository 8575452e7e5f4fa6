/** Finds the first seed in which a planted bug becomes visible to users. */
import { importPatched } from '@ds/internal/planted';
import type { RunResult } from '../simulation/run-store.ts';
import type { Plant } from './plants.ts';

type Simulation = typeof import('../simulation/run-store.ts');
const SIMULATION = new URL('../simulation/run-store.ts', import.meta.url);

export interface Finding {
  readonly name: string;
  readonly caught: boolean;
  /** How many seeds it took. */
  readonly seeds: number;
  /** Events of the run that caught it. */
  readonly events: number;
  /** The kind of violation. */
  readonly by: RunResult['violation'];
}

export interface FindOptions {
  readonly firstSeed: number;
  readonly seeds: number;
  readonly signal?: AbortSignal;
  readonly progress?: (seed: number) => void;
}

export async function findPlanted(plant: Plant, options: FindOptions): Promise<Finding> {
  const { firstSeed, seeds, signal, progress } = options;
  const { name, open, patch, faults, shape } = plant;
  const { runStore } = await importPatched<Simulation>(SIMULATION, patch);
  for (let i = 0; i < seeds; i += 1) {
    signal?.throwIfAborted();
    const seed = firstSeed + i;
    progress?.(seed);
    const { violation, counts } = await runStore({ seed, faults, shape, ...(open && { open }) });
    if (violation !== undefined) {
      return { name, caught: true, seeds: i + 1, events: counts.events, by: violation };
    }
  }
  return { name, caught: false, seeds, events: 0, by: undefined };
}
