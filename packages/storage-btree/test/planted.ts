/**
 * Plausible bugs, each a patch to the engine or a fault in the code around it. The black-box fault
 * injection must catch each one. `npm run planted -- storage-btree` prints the table.
 */
import { type Edit, importPatched, type Patch } from '@ds/internal/planted';
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { alteredFileSystem, alteredFiles, type PlantedEngine } from '@ds/sim/engines';
import type { File, FileSystem } from '@ds/storage';
// @boundaries-ignore one suite for all engines of the repository
import {
  findBugs,
  LOG_CHECKSUMS_IGNORED,
  STALE_RECORDS_REPLAYED,
} from '../../sim/test/engine-suites/planted.ts';
import { btreeEngine, fileKind, type Plant } from './simulation/btree-engine.ts';

type EngineModule = typeof import('./simulation/btree-engine.ts');
const ENGINE = new URL('./simulation/btree-engine.ts', import.meta.url);

interface Bug extends Plant {
  readonly patch?: Patch;
}

function edit(file: string, find: string, replace: string): Edit {
  return { file: `packages/storage-btree/src/${file}`, find, replace };
}

export const BUGS: Readonly<Record<string, Bug>> = {
  'the meta page is written before the pages are durable': {
    patch: edit(
      'persistence/checkpoint.ts',
      'pages that it names.\n    await file.datasync();',
      '',
    ),
  },
  'the meta page is written before its log is durable': {
    patch: edit('persistence/checkpoint.ts', 'await logIsReady();', ''),
  },
  'a page is overwritten while a reader needs it': {
    patch: edit(
      'persistence/checkpoint.ts',
      'Math.min(this.#settledVersion, this.#readers.oldest)',
      'this.#settledVersion',
    ),
  },
  'a page is overwritten while the last checkpoint needs it': {
    patch: edit(
      'persistence/checkpoint.ts',
      'Math.min(this.#settledVersion, this.#readers.oldest)',
      'this.#readers.oldest',
    ),
  },
  'checksums are not compared': {
    patch: [
      LOG_CHECKSUMS_IGNORED,
      edit('pages/pager.ts', 'stored !== crc32(bytes, 4, pageBytes, id)', 'false'),
      edit('pages/pager.ts', 'stored !== checksum', 'false'),
      edit('pages/pager.ts', 'page.checksum === checksum', 'true'),
      edit('pages/overflow.ts', 'getU32(bytes, at + 4) !== checksum', 'false'),
      edit('persistence/meta.ts', 'getU32(bytes, CRC_AT) !== crc32(bytes, 0, CRC_AT)', 'false'),
    ],
  },
  'a split is not propagated to the parent': {
    patch: edit(
      'write/level-pass.ts',
      'result.push(replacement)',
      'result.push({ ...replacement, children: replacement.children.slice(0, 1) })',
    ),
  },
  'the free list is lost when opening': {
    patch: edit('persistence/data-file.ts', 'if (page === 0) return;', 'return;'),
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
    patch: STALE_RECORDS_REPLAYED,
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

export async function plant(bug: Bug): Promise<PlantedEngine> {
  const patched = await importPatched<EngineModule>(ENGINE, bug.patch);

  return { planted: patched.btreeEngine(bug), sound: btreeEngine() };
}

export function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  return findBugs({ bugs: BUGS, plant }, options);
}
