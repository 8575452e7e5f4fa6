/** Writes, with flushes and compactions in a thread, until it is killed; run by kill-trial.ts. */
import { writeUntilKilled } from '@ds/sim/kill-loop';
import { hostAccessOf } from '@ds/storage/internal/node';
import { nodeFileSystem } from '@ds/storage/node';
import { workerCompactor } from '../../src/node.ts';
import { openWithSettings } from '../../src/open.ts';
import { resolveOptions } from '../../src/options.ts';
import { threadFlusher } from '../../src/write/thread-flusher.ts';
import { TINY } from '../tiny.ts';

const program = new URL('compaction-worker.mjs', import.meta.url);
const fileSystem = nodeFileSystem();
const compactor = workerCompactor({ program, minJobBytes: 0 });
const flusher = threadFlusher({ program, access: hostAccessOf(fileSystem)!, minBytes: 0 });
await writeUntilKilled((directory) => {
  const options = { ...TINY, directory, fileSystem, compactor };
  return openWithSettings(options, { ...resolveOptions(options), flusher });
});
