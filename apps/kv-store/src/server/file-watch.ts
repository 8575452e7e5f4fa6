/** Watches files that are replaced at run time, such as certificates and tokens. */
import { unwatchFile, watchFile } from 'node:fs';

/** Polled, because change events miss swapped symbolic links and network file systems. */
const EVERY_MS = 1_000;

/** Calls `changed` when any of `files` changes, until the returned function is called. */
export function watchFiles(files: readonly string[], changed: () => void): () => void {
  for (const file of files) watchFile(file, { interval: EVERY_MS, persistent: false }, changed);
  return () => {
    for (const file of files) unwatchFile(file, changed);
  };
}
