#!/usr/bin/env node
/** The commands `inspect`, `backup` and `salvage` of `npx @ds/storage-lsm`. */
import { runBackup, runInspect, runSalvage } from '@ds/storage/internal/node';
import { SNAPPY } from './block/block-codec.ts';
import { inspect } from './maintenance/inspect.ts';
import { salvageLsmStore } from './maintenance/salvage.ts';
import { deflateCodec } from './node.ts';
import { openLsmStore } from './open.ts';

const USAGE = `usage: storage-lsm inspect DIRECTORY [--entries]
       storage-lsm backup DIRECTORY TARGET
       storage-lsm salvage DIRECTORY TARGET

inspect prints the contents of a store's files and reports corruption. Read-only.
Exits with 1 if a file is damaged, or if there is no store.
  --entries  list every record and entry instead of only their counts

backup copies a store into the empty directory TARGET, also beside a running writer.

salvage copies what is readable of a damaged store into the empty directory TARGET,
and lists the lost key ranges. Exits with 3 if there are any, and with 1 if it fails.`;

const codecs = [deflateCodec()];

if (process.argv[2] === 'salvage') {
  runSalvage(USAGE, (paths) => salvageLsmStore({ codecs, ...paths }));
} else if (process.argv[2] === 'backup') {
  runBackup(USAGE, (place) =>
    openLsmStore({ ...place, codecs, compression: SNAPPY, readOnly: true }),
  );
} else {
  runInspect(USAGE, (target) => inspect({ codecs, ...target }));
}
