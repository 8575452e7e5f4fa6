/**
 * Plausible bugs, each a patch to the engine or a fault in the code around it. The black-box fault
 * injection must catch each one. `npm run planted -- storage-hash` prints the table.
 */
import { type Edit, importPatched, type Patch } from '@ds/internal/planted';
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { alteredFileSystem, alteredFiles, type PlantedEngine } from '@ds/sim/engines';
import type { File, FileSystem } from '@ds/storage';
// @boundaries-ignore one suite for all engines of the repository
import { findBugs, LOG_CHECKSUMS_IGNORED } from '../../sim/test/engine-suites/planted.ts';
import { fileKind, hashEngine, type Plant } from './simulation/hash-engine.ts';

type EngineModule = typeof import('./simulation/hash-engine.ts');
const ENGINE = new URL('./simulation/hash-engine.ts', import.meta.url);

interface Bug extends Plant {
  readonly patch?: Patch;
}

function edit(file: string, find: string, replace: string): Edit {
  return { file: `packages/storage-hash/src/${file}`, find, replace };
}

export const BUGS: Readonly<Record<string, Bug>> = {
  'the directory is never synced': {
    wrap: (inner) => alteredFileSystem(inner, { syncDirectory: async () => {} }),
  },
  'checksums are not compared': {
    patch: [
      LOG_CHECKSUMS_IGNORED,
      edit('hints.ts', 'getU32(bytes, end) !== checksum', 'false'),
      edit('manifest.ts', 'reader.u32() !== checksumOf(bytes, header.firstSequence)', 'false'),
      edit('value-reader.ts', 'crc32(value) !== checksum', 'false'),
    ],
  },
  'a write is acknowledged before its sync': {
    wrap: withFiles('data', (file) => ({
      datasync: async () => void file.datasync().catch(() => {}),
    })),
  },
  'a sync that failed is tried again': {
    wrap: withFiles('data', (file) => ({
      datasync: () => file.datasync().catch(() => file.datasync()),
    })),
  },
  'a merged file is removed before the manifest is synced': {
    wrap: withFiles('manifest', () => ({ datasync: async () => {} })),
  },
  'a merge copies a value that was overwritten': {
    patch: edit('merge.ts', 'if (isLive)', 'if (current !== undefined)'),
  },
  'a merge copies a value that was deleted': {
    patch: edit('merge.ts', 'if (isLive)', 'if (isLive || current === undefined)'),
  },
  'a merge skips the oldest file': {
    patch: edit(
      'merge-scheduler.ts',
      'this.#context.log.sealed[0]',
      'this.#context.log.sealed[1] ?? this.#context.log.sealed[0]',
    ),
  },
  'a file is removed that a snapshot still reads': {
    patch: edit('value-reader.ts', 'file.number < oldest.oldestFile', 'true'),
  },
};

/** Overrides some methods on files of one kind. */
function withFiles(
  kind: string,
  replaced: (file: File) => Partial<File>,
): (inner: FileSystem) => FileSystem {
  return (inner) =>
    alteredFiles(inner, (file) => (fileKind(file.path) === kind ? replaced(file) : {}));
}

export async function plant(bug: Bug): Promise<PlantedEngine> {
  const patched = await importPatched<EngineModule>(ENGINE, bug.patch);

  return { planted: patched.hashEngine(bug), sound: hashEngine() };
}

export function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  return findBugs({ bugs: BUGS, plant }, options);
}
