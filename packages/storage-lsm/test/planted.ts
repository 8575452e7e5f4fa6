/**
 * Mutants of the engine, each with one safety rule or file system call replaced by a plausible bug.
 * The black-box fault injection tests must catch each one. `npm run planted -- storage-lsm` prints
 * the table.
 */
import type { CaughtBug, SoakOptions } from '@ds/sim';
import {
  alteredFileSystem,
  alteredFiles,
  findEngineBugs,
  type PlantedEngine,
} from '@ds/sim/engines';
import { type File, type FileSystem, StorageError } from '@ds/storage';
import { SAFE_DECISIONS } from '../src/safety-rules.ts';
import { fileKind, lsmEngine, type Plant } from './simulation/lsm-engine.ts';

export const PLANTS: Readonly<Record<string, Plant>> = {
  'the directory is never synced': {
    wrap: (inner) => alteredFileSystem(inner, { syncDirectory: async () => {} }),
  },
  'checksums are not compared': {
    decisions: { ...SAFE_DECISIONS, checksumMatches: () => true },
  },
  'lsm-current names a manifest that is not synced': {
    wrap: withFiles(['manifest', 'current-new'], () => ({ datasync: async () => {} })),
  },
  'a log is removed when its table is begun': { wrap: removeLogsEarly },
  'a write is acknowledged before its sync': {
    wrap: withFiles(['log'], (file) => ({
      datasync: async () => {
        file.datasync().catch(() => {});
      },
    })),
  },
  'a sync that failed is tried again': {
    wrap: withFiles(['log', 'table', 'manifest', 'current-new'], (file) => ({
      datasync: () => file.datasync().catch(() => file.datasync()),
    })),
  },
  'sequences are used again after recovery': {
    decisions: {
      ...SAFE_DECISIONS,
      firstSequenceAfterRecovery: (lastSequence) => Math.max(1, lastSequence - 20),
    },
  },
  'a tombstone is dropped above older data': {
    decisions: { ...SAFE_DECISIONS, mayDropTombstone: (facts) => facts.seenByAllSnapshots },
  },
  'a range tombstone is dropped above older data': {
    decisions: { ...SAFE_DECISIONS, mayDropRangeTombstone: (facts) => facts.seenByAllSnapshots },
  },
  'a range tombstone is dropped that a snapshot cannot see yet': {
    decisions: { ...SAFE_DECISIONS, mayDropRangeTombstone: (facts) => facts.nothingBelow },
  },
  'old records of a log used again are replayed': {
    decisions: { ...SAFE_DECISIONS, isNextRecord: () => true },
  },
  'a result of another merge is accepted': {
    decisions: {
      ...SAFE_DECISIONS,
      isOfJob: () => true,
      checkResult: async (_job, { tables }) => tables,
    },
    fates: ['prompt', 'late', 'stale', 'doubled'],
  },
  'what a merge is said to have made is not checked': {
    decisions: { ...SAFE_DECISIONS, checkResult: async (_job, { tables }) => tables },
    fates: ['prompt', 'lies'],
  },
};

/** Overrides some methods on files of the given kinds. */
function withFiles(
  kinds: readonly string[],
  replaced: (file: File) => Partial<File>,
): (inner: FileSystem) => FileSystem {
  return (inner) =>
    alteredFiles(inner, (file) =>
      kinds.includes(fileKind(file.path) ?? '') ? replaced(file) : {},
    );
}

/** Removes the older of two logs whenever a table is created. */
function removeLogsEarly(inner: FileSystem): FileSystem {
  const removed = new Set<string>();
  return alteredFileSystem(inner, {
    open: (path, options) => {
      if (fileKind(path) === 'table' && options.mode === 'create') {
        const directory = path.slice(0, path.lastIndexOf('/'));
        const logs = inner.list(directory).filter((name) => fileKind(name) === 'log');
        if (logs.length > 1) {
          const oldest = `${directory}/${logs[0]}`;
          inner.remove(oldest);
          removed.add(oldest);
        }
      }
      return inner.open(path, options);
    },
    remove: (path) => {
      try {
        inner.remove(path);
      } catch (error) {
        if (!(error instanceof StorageError && removed.has(path))) throw error;
      }
    },
  });
}

export function plantedEngine(plant: Plant): PlantedEngine {
  const { fates } = plant;
  const sound = lsmEngine(fates === undefined ? {} : { fates });
  return { planted: lsmEngine(plant), sound };
}

export function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs = Object.entries(PLANTS).map(([name, plant]) => [name, plantedEngine(plant)] as const);
  return findEngineBugs(Object.fromEntries(bugs), options);
}
