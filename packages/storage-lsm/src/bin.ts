#!/usr/bin/env node
/** `npx @ds/storage-lsm inspect DIR [--entries]` prints the contents of a store's files. */
import { runInspect } from '@ds/storage/node';
import { inspect } from './maintenance/inspect.ts';
import { deflateCodec } from './node.ts';

const USAGE = `usage: storage-lsm inspect DIRECTORY [--entries]

Prints the contents of a store's files and reports corruption. Read-only.
Exits with 1 if a file is damaged, or if there is no store.
  --entries  list every record and entry instead of only their counts`;

runInspect(USAGE, (target) => inspect({ codecs: [deflateCodec()], ...target }));
