/**
 * The backup of a read-only store. Its writer may have removed the tables, so they cannot be linked
 * as in a checkpoint. Their live entries are copied instead, which also verifies each block.
 */
import { assertNoForeignFiles, markedAsIncomplete, openDirectory } from '@ds/storage/internal';
import type { ResolvedOptions } from '../options.ts';
import type { Layers } from '../read/read-view.ts';
import { RunCursor } from '../table/run-cursor.ts';
import { removingPartialCopy } from './partial-copy.ts';
import { type StoreContents, writeStore } from './write-store.ts';

/** The memtables of `layers` must not change until this has ended. */
export async function writeBackup(
  layers: Layers,
  options: ResolvedOptions,
  target: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { fileSystem } = options;
  const directory = await openDirectory(fileSystem, target);
  assertNoForeignFiles(fileSystem, directory, 'STORAGE_EXISTS');
  await markedAsIncomplete(fileSystem, directory, () =>
    removingPartialCopy(fileSystem, (created) =>
      writeStore(contentsOf(layers), { ...options, directory }, signal, created),
    ),
  );
}

/** Reads the first block of each run, so it fails if that is corrupt or the store has closed. */
function contentsOf({ immutables, version, tables }: Layers): StoreContents {
  const memtables = immutables.map(({ memtable }) => memtable);
  const [levelZero, ...deeper] = version.levels;
  const runs = [...levelZero!.map((table) => [table]), ...deeper];
  const cursors = [
    ...memtables.map((memtable) => memtable.cursor()),
    ...runs.map((run) => new RunCursor(run, tables, { scan: true })),
  ];
  for (const cursor of cursors) cursor.first();

  const withRanges = runs.flat().filter(({ facts }) => facts.rangeTombstones > 0);
  const fragments = [
    ...memtables.map(({ tombstones }) => tombstones.view()),
    ...withRanges.map((table) => tables.reader(table).tombstones()),
  ];
  return { cursors, fragments, structures: [] };
}
