#!/usr/bin/env node
/** `npx @ds/storage-btree inspect FILE [--entries]` prints a store's files as text. */
import { basename, dirname } from 'node:path';
import { runInspect } from '@ds/storage/node';
import { DATA_NAME } from './file-names.ts';
import { inspect } from './inspect.ts';

const USAGE = `usage: storage-btree inspect FILE [--entries]

Prints the files of a store page by page and reports corruption. Modifies nothing.
Exits with 1 if a file is damaged, or if there is no store.
FILE is the store's directory, or the ${DATA_NAME} in it.
--entries  list every entry instead of only counts`;

runInspect(USAGE, ({ directory: path, ...target }) => {
  const directory = basename(path) === DATA_NAME ? dirname(path) : path;
  return inspect({ ...target, directory });
});
