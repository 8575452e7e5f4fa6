/** Planted bugs (mutants) of the groups' shared log, which its scenario must catch. */
import { AssertionError } from 'node:assert';
import { RaftError } from '../../src/index.ts';
import { SharedLog } from '../../src/shared-log/shared-log.ts';
import type { SharedSegment } from '../../src/shared-log/shared-segment.ts';
import { runSharedLog } from './shared-log-scenario.ts';

export interface PlantedSharedLog {
  readonly name: string;
  readonly Log: typeof SharedLog;
}

export const plantedSharedLogs: readonly PlantedSharedLog[] = [
  {
    name: 'the shared log is not replayed',
    Log: class extends SharedLog {
      protected override async replay(): Promise<void> {}
    },
  },
  {
    name: 'a checkpoint does not sync the segments',
    Log: class extends SharedLog {
      protected override async persist(): Promise<void> {}
    },
  },
  {
    name: 'a checkpoint syncs the segments without their buffered writes',
    Log: class extends SharedLog {
      protected override async persist(segment: SharedSegment): Promise<void> {
        if (!segment.isRemoved) await segment.file.datasync();
      }
    },
  },
  {
    name: 'a checkpoint discards the writes of a failed group',
    Log: class extends SharedLog {
      protected override copyStranded(): void {}
    },
  },
  {
    name: 'a new segment is synced through the shared log',
    Log: class extends SharedLog {
      override sync(segment: SharedSegment): Promise<void> {
        segment.needsOwnSync = false;
        return super.sync(segment);
      }
    },
  },
];

export async function findSharedLogBug(
  { name, Log }: PlantedSharedLog,
  options: { readonly firstSeed: number; readonly seeds: number },
): Promise<{ name: string; caught: boolean; seeds: number; events: number }> {
  for (let seeds = 1; seeds <= options.seeds; seeds += 1) {
    try {
      await runSharedLog(options.firstSeed + seeds - 1, Log);
    } catch (error) {
      const isCorrupt = error instanceof RaftError && error.code === 'RAFT_CORRUPT';
      if (!isCorrupt && !(error instanceof AssertionError)) throw error;
      return { name, caught: true, seeds, events: 0 };
    }
  }
  return { name, caught: false, seeds: options.seeds, events: 0 };
}
