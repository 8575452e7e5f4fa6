/** Runs the fault tests of `@ds/sim/engines` on the engines of this repository. */
import type { DiskCall } from '@ds/sim';
import {
  type Action,
  callKind,
  callsOf,
  type Engine,
  type FaultName,
  findEngineBug,
  injectFaultEverywhere,
  SEEDS_PER_WORKLOAD,
  sweep,
} from '@ds/sim/engines';
import { type KeyValueStore, StorageError } from '@ds/storage';
import { describe, expect, it } from 'vitest';
import type { EngineBugs } from './planted.ts';

export interface Trials<Store extends KeyValueStore> {
  readonly engine: Engine<Store>;
  /** See the package's seeds.ts. */
  seedsFrom(first: number, count: number): number[];
  /** Kinds of call that the workloads must make, such as `'write log'`. */
  readonly calls: readonly string[];
}

/** Purges a key during a workload. Without a clock, it does not wait for an open snapshot. */
const PURGE: Action = {
  async run(store) {
    try {
      await store.purge!(new TextEncoder().encode('key 07'));
    } catch (error) {
      if (!(error instanceof StorageError && error.code === 'STORAGE_BUSY')) throw error;
    }
  },
};

/**
 * Injects power losses, kills, I/O errors, full disks and corruption into the disk calls of a
 * workload and of crash recovery.
 */
export function describeFaults<Store extends KeyValueStore>({
  engine,
  seedsFrom,
  calls,
}: Trials<Store>): void {
  describe('every guarantee holds', () => {
    for (const number of seedsFrom(1, 3)) {
      // Each seed covers different calls of a different workload.
      const seed = number * (SEEDS_PER_WORKLOAD + 1);
      it(`under every disk and machine fault (seed ${seed})`, async () => {
        const { points } = await sweep(engine, seed);
        expect(points).toBeGreaterThan(100);
      });
    }

    for (const number of seedsFrom(1, 3)) {
      const seed = number * (SEEDS_PER_WORKLOAD + 1);
      it(`under every fault during a purge (seed ${seed})`, async () => {
        const { points } = await sweep({ ...engine, actions: { purge: PURGE } }, seed);
        expect(points).toBeGreaterThan(100);
      });
    }

    for (const seed of seedsFrom(1, 1)) {
      for (const fault of ['power cut', 'power cut, all unsynced lost'] satisfies FaultName[]) {
        it(`through a ${fault} at every write and sync (seed ${seed})`, async () => {
          const takes = ({ operation }: DiskCall): boolean =>
            /^(write|datasync|syncDirectory|rename|remove)$/.test(operation);
          const met = await injectFaultEverywhere(engine, { seed, fault, takes });
          expect(met).toBeGreaterThan(50);
        });
      }
    }
  });

  it('a handful of workloads make every kind of call to every kind of file', async () => {
    const seen = new Set<string>();
    for (let seed = 1; seed <= 8; seed += 1) {
      for (const call of await callsOf(engine, seed)) seen.add(callKind(engine, call));
    }
    expect([...seen]).toEqual(expect.arrayContaining([...calls]));
  });
}

/** Seeds to try after the known one, in case an engine change has shifted the failure. */
const BUDGET = 40;

/**
 * Mutation test: some fault point must expose each planted bug.
 * @param known a seed that exposes each bug quickly; `npm run planted` searches from 1
 */
export function describePlanted<Bug>(
  { bugs, plant }: EngineBugs<Bug>,
  known: Readonly<Record<string, number>>,
): void {
  it('a seed is known for each of them', () => {
    expect(Object.keys(known).sort()).toEqual(Object.keys(bugs).sort());
  });

  describe('the fault points detect that', () => {
    it.each(Object.entries(bugs))('%s', async (name, bug) => {
      const { caught, message } = await findEngineBug(name, await plant(bug), {
        firstSeed: known[name]!,
        seeds: BUDGET,
        signal: new AbortController().signal,
        progress: () => {},
      });
      expect(message).toMatch(/ at \{"seed":/);
      // Such an error would show only that the patch no longer fits the code around it.
      expect(message).not.toMatch(/ is not (defined|a function)/);
      expect(caught).toBe(true);
    });
  });
}
