#!/usr/bin/env node
/** The commands `inspect` and `salvage` of `npx @ds/storage-lsm`. */
import { runInspect, runSalvage } from '@ds/storage/internal/node';
import { inspect } from './maintenance/inspect.ts';
import { salvageLsmStore } from './maintenance/salvage.ts';
import { deflateCodec } from './node.ts';

const USAGE = `usage: storage-lsm inspect DIRECTORY [--entries]
       storage-lsm salvage DIRECTORY TARGET

inspect prints the contents of a store's files and reports corruption. Read-only.
Exits with 1 if a file is damaged, or if there is no store.
  --entries  list every record and entry instead of only their counts

salvage copies what is readable of a damaged store into the empty directory TARGET,
and lists the lost key ranges. Exits with 3 if there are any, and with 1 if it fails.`;

const codecs = [deflateCodec()];

if (process.argv[2] === 'salvage') {
  runSalvage(USAGE, (paths) => salvageLsmStore({ codecs, ...paths }));
} else {
  runInspect(USAGE, (target) => inspect({ codecs, ...target }));
}
