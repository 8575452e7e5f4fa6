/**
 * The backup of a read-only store. Its writer may have removed the tables, so they cannot be linked
 * as in a checkpoint. Their live entries are copied instead, which also verifies each block.
 */
import { assertNoForeignFiles, markedAsIncomplete, openDirectory } from '@ds/storage/internal';
import type { ResolvedOptions } from '../options.ts';
import type { Layers } from '../read/read-view.ts';
import { RunCursor } from '../table/run-cursor.ts';
import { removingPartialCopy } from './partial-copy.ts';
import { writeStore } from './write-store.ts';

/** The memtables of `layers` must not change until this has ended. */
export async function writeBackup(
  { immutables, version, tables }: Layers,
  options: ResolvedOptions,
  target: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { fileSystem } = options;
  const directory = await openDirectory(fileSystem, target);
  assertNoForeignFiles(fileSystem, directory, 'STORAGE_EXISTS');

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
  const contents = { cursors, fragments, structures: [] };
  await markedAsIncomplete(fileSystem, directory, () =>
    removingPartialCopy(fileSystem, (created) =>
      writeStore(contents, { ...options, directory }, signal, created),
    ),
  );
}
