/**
 * Plausible bugs, each a patch to the engine or a fault in the code around it. The black-box fault
 * injection must catch each one. `npm run planted -- storage-lsm` prints the table.
 */
import { type Edit, importPatched, type Patch } from '@ds/internal/planted';
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { alteredFileSystem, alteredFiles, type PlantedEngine } from '@ds/sim/engines';
import { type File, type FileSystem, StorageError } from '@ds/storage';
// @boundaries-ignore one suite for all engines of the repository
import {
  findBugs,
  LOG_CHECKSUMS_IGNORED,
  STALE_RECORDS_REPLAYED,
} from '../../sim/test/engine-suites/planted.ts';
import { fileKind, lsmEngine, type Plant } from './simulation/lsm-engine.ts';

type EngineModule = typeof import('./simulation/lsm-engine.ts');
const ENGINE = new URL('./simulation/lsm-engine.ts', import.meta.url);
type Opener = typeof import('../src/open.ts');
const OPENER = new URL('../src/open.ts', import.meta.url);

interface Bug extends Plant {
  readonly patch?: Patch;
}

export function edit(file: string, find: string, replace: string): Edit {
  return { file: `packages/storage-lsm/src/${file}`, find, replace };
}

const RESULT_NOT_CHECKED = edit(
  'write/background.ts',
  'checkedTables(job, outcome.written, tables)',
  'outcome.written.tables',
);

export const BUGS: Readonly<Record<string, Bug>> = {
  'the directory is never synced': {
    wrap: (inner) => alteredFileSystem(inner, { syncDirectory: async () => {} }),
  },
  'checksums are not compared': {
    patch: [
      LOG_CHECKSUMS_IGNORED,
      edit('table/table-format.ts', 'stored === checksumOf(memory, start, extent, kernel)', 'true'),
      edit(
        'table/table-format.ts',
        'getU32(bytes, 36) !== crc32(bytes, 0, 36, offset >>> 0)',
        'false',
      ),
    ],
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
    patch: edit('recovery.ts', 'replay.lastSequence + 1', 'Math.max(1, replay.lastSequence - 20)'),
  },
  'a tombstone is dropped above older data': {
    patch: edit('compaction/retention.ts', ' && this.#options.nothingBelow(extent)', ''),
  },
  'a range tombstone is dropped above older data': {
    patch: edit('compaction/retention.ts', 'stripe === 0 && nothingBelow(extent)', 'stripe === 0'),
  },
  'a range tombstone is dropped that a snapshot cannot see yet': {
    patch: edit(
      'compaction/retention.ts',
      'stripe === 0 && nothingBelow(extent)',
      'nothingBelow(extent)',
    ),
  },
  'old records of a log used again are replayed': {
    patch: STALE_RECORDS_REPLAYED,
  },
  'a result of another merge is accepted': {
    patch: [
      edit('compaction/remote-job.ts', '!isOfJob(event.job, this.#job)', 'false'),
      RESULT_NOT_CHECKED,
    ],
    fates: ['prompt', 'late', 'stale', 'doubled'],
  },
  'what a merge is said to have made is not checked': {
    patch: RESULT_NOT_CHECKED,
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

/** `openLsmStore` as it would be with the patch. */
export async function patchedOpener(patch: Patch): Promise<Opener['openLsmStore']> {
  return (await importPatched<Opener>(OPENER, patch)).openLsmStore;
}

export async function plant(bug: Bug): Promise<PlantedEngine> {
  const patched = await importPatched<EngineModule>(ENGINE, bug.patch);
  const { fates } = bug;
  return {
    planted: patched.lsmEngine(bug),
    sound: lsmEngine(fates === undefined ? {} : { fates }),
  };
}

export function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  return findBugs({ bugs: BUGS, plant }, options);
}
