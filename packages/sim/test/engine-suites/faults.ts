/** The trials of `@ds/sim/engines` for the engines of this repository. */
import type { DiskCall } from '@ds/sim';
import {
  callKind,
  callsOf,
  type Engine,
  type FaultName,
  findEngineBug,
  injectFaultEverywhere,
  type PlantedEngine,
  SEEDS_PER_WORKLOAD,
  sweep,
} from '@ds/sim/engines';
import type { KeyValueStore } from '@ds/storage';
import { describe, expect, it } from 'vitest';

export interface Trials<Store extends KeyValueStore> {
  readonly engine: Engine<Store>;
  /** See the package's seeds.ts. */
  seedsFrom(first: number, count: number): number[];
  /** Calls that a few workloads have to make, such as `'write log'`. */
  readonly calls: readonly string[];
}

/**
 * Power cuts, kills, failing calls, full disks, damage at the calls a workload makes to the disk,
 * and at those of the recovery after a power cut.
 */
export function describeFaults<Store extends KeyValueStore>({
  engine,
  seedsFrom,
  calls,
}: Trials<Store>): void {
  describe('every promise is kept', () => {
    for (const number of seedsFrom(1, 3)) {
      // Each takes other calls of another workload.
      const seed = number * (SEEDS_PER_WORKLOAD + 1);
      it(`whatever the disk and the machine do (seed ${seed})`, async () => {
        const { points } = await sweep(engine, seed);
        expect(points).toBeGreaterThan(100);
      }, 120_000);
    }

    for (const seed of seedsFrom(1, 1)) {
      for (const fault of ['power cut', 'power cut, all unsynced lost'] satisfies FaultName[]) {
        it(`through a ${fault} at every write and sync (seed ${seed})`, async () => {
          const takes = ({ operation }: DiskCall): boolean =>
            /^(write|datasync|syncDirectory|rename|remove)$/.test(operation);
          const met = await injectFaultEverywhere(engine, { seed, fault, takes });
          expect(met).toBeGreaterThan(50);
        }, 120_000);
      }
    }
  });

  it('a handful of workloads make every kind of call to every kind of file', async () => {
    const seen = new Set<string>();
    for (let seed = 1; seed <= 8; seed += 1) {
      for (const call of await callsOf(engine, seed)) seen.add(callKind(engine, call));
    }
    expect([...seen]).toEqual(expect.arrayContaining([...calls]));
  }, 30_000);
}

/** How many seeds to try from the known one on, should a change to the engine have moved it. */
const BUDGET = 40;

/**
 * Each planted mistake has to be seen at some fault point: otherwise those check nothing.
 * @param known for each mistake a seed that brings it out soon; `npm run planted` searches from 1
 */
export function describePlanted(
  bugs: Readonly<Record<string, PlantedEngine>>,
  known: Readonly<Record<string, number>>,
): void {
  it('a seed is known for each of them', () => {
    expect(Object.keys(known).sort()).toEqual(Object.keys(bugs).sort());
  });

  describe('the fault points give it away when', () => {
    it.each(Object.entries(bugs))(
      '%s',
      async (name, bug) => {
        const { caught, message } = await findEngineBug(name, bug, {
          firstSeed: known[name]!,
          seeds: BUDGET,
          signal: new AbortController().signal,
          progress: () => {},
        });
        expect(message).toMatch(/ at \{"seed":/);
        expect(caught).toBe(true);
      },
      240_000,
    );
  });
}
