/** Preloaded into the command: blocks before a rename to a path that starts with `$STALL_AT`. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, dirname } from 'node:path';

const { renameSync } = fs;
fs.renameSync = (from, to) => {
  // While a directory is locked, the file system may reach it through a descriptor.
  const path = `${fs.realpathSync(dirname(String(to)))}/${basename(String(to))}`;
  if (path.startsWith(process.env.STALL_AT!)) {
    fs.writeSync(1, 'stalled');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120_000);
  }
  renameSync(from, to);
};
syncBuiltinESMExports();
