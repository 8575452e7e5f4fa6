/**
 * Planted log bugs that the fault sweep must catch. Each patches the log, or makes the file system
 * skip an operation.
 */
import { type Patch, withPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { alteredFileSystem, alteredFiles } from '@ds/sim/engines';
import { WORKLOAD_ACTIONS } from './log-sweep.ts';
import type { PlantedLog } from './log-workload.ts';

export interface PlantedLogBug extends PlantedLog {
  readonly name: string;
  readonly patch?: Patch;
}

type Sweep = typeof import('./log-sweep.ts');
const SWEEP = new URL('./log-sweep.ts', import.meta.url);

const LOG = 'packages/raft/src/log/file-log.ts';
const RECOVERY = 'packages/raft/src/log/log-recovery.ts';

export const plantedLogs: readonly PlantedLogBug[] = [
  {
    name: 'a segment is deleted before its successor is durable',
    patch: { file: LOG, find: 'return next.start < this.#synced;', replace: 'return true;' },
  },
  {
    name: 'a segment is deleted while its entries are in use',
    patch: { file: LOG, find: 'if (needed < next.start) return false;', replace: '' },
  },
  {
    name: 'a corrupt log is truncated like a torn one',
    patch: { file: RECOVERY, find: 'synced <= position', replace: 'true' },
  },
  {
    name: 'a torn log is reported as corrupt',
    patch: { file: RECOVERY, find: 'synced <= position', replace: 'synced === 0' },
  },
  {
    name: 'the page cache is trusted after a failed sync',
    patch: {
      file: 'packages/raft/src/log/open-log.ts',
      find: 'rewrite(segment, synced);',
      replace: '',
    },
  },
  {
    name: 'the names of segments are not synced',
    fileSystem: (inner) => alteredFileSystem(inner, { syncDirectory: async () => {} }),
  },
  {
    name: 'a torn tail is not zeroed before the next write',
    fileSystem: (inner) => alteredFiles(inner, () => ({ truncate: () => {} })),
  },
  {
    name: 'a log sync is reported before it completes',
    fileSystem: (inner) =>
      alteredFiles(inner, (file) => ({
        datasync: async () => {
          file.datasync().catch(() => {});
        },
      })),
  },
];

/** Runs the log fault sweep, seed by seed, until it catches the bug. */
export function findLogBug(bug: PlantedLogBug, options: SoakOptions): Promise<CaughtBug> {
  const { name, patch = [], ...planted } = bug;
  const attempt = withPatch<Sweep>(SWEEP, patch, async ({ sweepLog }, seed, isPlanted) => {
    try {
      await sweepLog(seed, isPlanted ? planted : {});
      return undefined;
    } catch (error) {
      const { name, message } = error as Error;
      if (name !== 'LogViolation') throw error;
      return { events: WORKLOAD_ACTIONS, message };
    }
  });
  return findPlantedBug(name, options, attempt);
}
