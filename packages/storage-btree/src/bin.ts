#!/usr/bin/env node
/** The commands `inspect`, `backup` and `salvage` of `npx @ds/storage-btree`. */
import { basename, dirname } from 'node:path';
import { runBackup, runInspect, runSalvage } from '@ds/storage/internal/node';
import { DATA_NAME } from './file-names.ts';
import { inspect } from './inspect.ts';
import { openBtreeStore } from './open.ts';
import { salvageBtreeStore } from './salvage/salvage.ts';

const USAGE = `usage: storage-btree inspect FILE [--entries]
       storage-btree backup FILE TARGET
       storage-btree salvage FILE TARGET [--search-all-pages]

FILE is the store's directory, or the ${DATA_NAME} in it.

inspect prints the files of a store page by page and reports corruption. Modifies nothing.
Exits with 1 if a file is damaged, or if there is no store.
--entries  list every entry instead of only counts

backup copies a store into the empty directory TARGET, also beside a running writer.

salvage copies what is readable of a damaged store into the empty directory TARGET,
and lists the lost key ranges. Exits with 3 if there are any, and with 1 if it fails.
--search-all-pages  also copy pages that may be outdated, which can revive old values
                    and deleted keys in the listed ranges`;

const SEARCH_ALL = '--search-all-pages';

const directoryOf = (path: string): string => (basename(path) === DATA_NAME ? dirname(path) : path);

if (process.argv[2] === 'salvage') {
  const searchAllPages = process.argv.includes(SEARCH_ALL);
  runSalvage(
    USAGE,
    (paths) =>
      salvageBtreeStore({ ...paths, directory: directoryOf(paths.directory), searchAllPages }),
    [SEARCH_ALL],
  );
} else if (process.argv[2] === 'backup') {
  runBackup(USAGE, ({ directory, fileSystem }) =>
    openBtreeStore({ directory: directoryOf(directory), fileSystem, readOnly: true }),
  );
} else {
  runInspect(USAGE, (target) => inspect({ ...target, directory: directoryOf(target.directory) }));
}
