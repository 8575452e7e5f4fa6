/**
 * Planted log bugs (mutants) that the fault sweep must catch. Each replaces a safety rule, or makes
 * the file system skip an operation.
 */
import { alteredFileSystem, alteredFiles } from '@ds/sim/engines';
import type { PlantedLog } from './log-workload.ts';

export interface PlantedLogBug extends PlantedLog {
  readonly name: string;
}

export const plantedLogs: readonly PlantedLogBug[] = [
  {
    name: 'a segment is deleted before its successor is durable',
    rules: { mayRemove: (nextStart, neededFrom) => nextStart <= neededFrom },
  },
  {
    name: 'a segment is deleted while its entries are in use',
    rules: { mayRemove: (nextStart, _neededFrom, synced) => nextStart < synced },
  },
  {
    name: 'a corrupt log is truncated like a torn one',
    rules: { isCorruption: () => false },
  },
  {
    name: 'a torn log is reported as corrupt',
    rules: { isCorruption: () => true },
  },
  {
    name: 'the page cache is trusted after a failed sync',
    rules: { rewriteFrom: () => Number.POSITIVE_INFINITY },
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
