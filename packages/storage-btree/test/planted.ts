/**
 * Mutants of the engine. Each replaces one safety rule or file system call with a plausible bug,
 * which black-box fault injection must detect. `npm run planted -- storage-btree` prints the table.
 */
import type { CaughtBug, SoakOptions } from '@ds/sim';
import {
  alteredFileSystem,
  alteredFiles,
  findEngineBugs,
  type PlantedEngine,
} from '@ds/sim/engines';
import type { File, FileSystem } from '@ds/storage';
import { SAFE_DECISIONS } from '../src/safety-rules.ts';
import { LevelPass } from '../src/write/level-pass.ts';
import { btreeEngine, fileKind, type Plant } from './simulation/btree-engine.ts';

export const PLANTS: Readonly<Record<string, Plant>> = {
  'the meta page is written before the pages are durable': {
    decisions: { ...SAFE_DECISIONS, syncsPagesFirst: false },
  },
  'the meta page is written before its log is durable': {
    decisions: { ...SAFE_DECISIONS, syncsLogFirst: false },
  },
  'a page is overwritten while a reader needs it': {
    decisions: { ...SAFE_DECISIONS, reusableUpTo: ({ settledVersion }) => settledVersion },
  },
  'a page is overwritten while the last checkpoint needs it': {
    decisions: { ...SAFE_DECISIONS, reusableUpTo: ({ oldestReader }) => oldestReader },
  },
  'checksums are not compared': {
    decisions: { ...SAFE_DECISIONS, checksumMatches: () => true },
  },
  'a split is not propagated to the parent': { patch: dropSplits },
  'the free list is lost when opening': {
    decisions: { ...SAFE_DECISIONS, readsSpaceMap: false },
  },
  'a write is acknowledged before its sync': {
    wrap: withFiles(['log'], (file) => ({
      datasync: async () => {
        file.datasync().catch(() => {});
      },
    })),
  },
  'a failed sync is retried': {
    wrap: withFiles(['log', 'data'], (file) => ({
      datasync: () => file.datasync().catch(() => file.datasync()),
    })),
  },
  'the log is released before the tree is durable': {
    wrap: withFiles(['data'], (file) => ({
      datasync: async () => {
        file.datasync().catch(() => {});
      },
    })),
  },
  'the directory is never synced': {
    wrap: (inner) => alteredFileSystem(inner, { syncDirectory: async () => {} }),
  },
  'stale records of a recycled log are replayed': {
    decisions: { ...SAFE_DECISIONS, isNextRecord: () => true },
  },
  'a transaction is committed in two halves': {
    writers: {
      transaction: {
        write: async (store, batch, { durable }) => {
          const middle = batch.length >> 1;
          for (const half of [batch.slice(0, middle), batch.slice(middle)]) {
            await store.write(half, { durable });
          }
        },
      },
    },
  },
  'a bulk load ends before it is durable': {
    writers: {
      'bulk load': {
        ascendingPuts: true,
        isDurable: true,
        write: (store, batch) => store.write(batch),
      },
    },
  },
};

/** Makes each pass report only the first of the pages that replace an old one. */
function dropSplits(): () => void {
  const { run } = LevelPass.prototype;
  LevelPass.prototype.run = function (maxPages) {
    return run
      .call(this, maxPages)
      .map((each) => ({ ...each, children: each.children.slice(0, 1) }));
  };
  return () => {
    LevelPass.prototype.run = run;
  };
}

/** Wraps a file system, overriding some calls on files of the given kinds. */
function withFiles(
  kinds: readonly string[],
  replaced: (file: File) => Partial<File>,
): (inner: FileSystem) => FileSystem {
  return (inner) =>
    alteredFiles(inner, (file) =>
      kinds.includes(fileKind(file.path) ?? '') ? replaced(file) : {},
    );
}

export function plantedEngine(plant: Plant): PlantedEngine {
  return { planted: btreeEngine(plant), sound: btreeEngine() };
}

export function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs = Object.entries(PLANTS).map(([name, plant]) => [name, plantedEngine(plant)] as const);
  return findEngineBugs(Object.fromEntries(bugs), options);
}
