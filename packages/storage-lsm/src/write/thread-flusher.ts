/**
 * Flushes memtables in the threads of the compactions' pool, so that the calling thread keeps
 * writing. The thread reads a copy of the memtable in shared memory. Transferring the buffers instead
 * would take them from the store's readers.
 *
 * A flush goes only to a thread that has nothing else to do. While compactions keep all threads
 * busy, they are the bottleneck, and the calling thread has the time to flush.
 */
import { type Clock, systemClock } from '@ds/clock';
import type { MemtableImage } from '@ds/storage/internal';
import type { HostAccess } from '@ds/storage/internal/node';
import { SNAPPY } from '../block/block-codec.ts';
import { shapeOf } from '../compaction/leveled.ts';
import { type FlushMemory, threadPoolFor } from '../compaction/thread-pool.ts';
import { MIN_JOB_BYTES } from '../compaction/worker-compactor.ts';
import type { TableFacts } from '../table/table-file.ts';
import type { Flusher } from './flush.ts';

/** Copying a larger memtable would block the event loop for too long. */
const MAX_BYTES = 64 * 1024 * 1024;
/** The memtables of a store differ a little in size, and should all fit the same copy. */
const COPY_STEP_BYTES = 1024 * 1024;
/** Each report costs a message and a sync. Throttled writers are paid for every slice in it. */
const SLICES_PER_REPORT = 4;

export interface ThreadFlusherOptions {
  /** The URL of compaction-worker.js. */
  readonly program: URL;
  readonly access: HostAccess;
  /** A smaller memtable is flushed on the calling thread. */
  readonly minBytes?: number;
  readonly clock?: Pick<Clock, 'setTimer'> | undefined;
}

export function threadFlusher({
  program,
  access,
  minBytes = MIN_JOB_BYTES,
  clock = systemClock,
}: ThreadFlusherOptions): Flusher {
  const pool = threadPoolFor(program);
  return {
    accepts: ({ bytes, tombstones }, { compression = SNAPPY }) =>
      bytes >= minBytes &&
      bytes <= MAX_BYTES &&
      tombstones.isEmpty &&
      compression === SNAPPY &&
      pool.hasSpareThread() &&
      pool.isWorthTrying(),

    flush: (memtable, number, { options, snapshots, onSlice }) =>
      new Promise<TableFacts | undefined>((resolve, reject) => {
        const job = {
          id: number,
          directory: access.locate(options.directory),
          isPrivate: access.isPrivate,
          shape: shapeOf(options),
          sliceBytes: SLICES_PER_REPORT * options.mergeSliceBytes,
          snapshots,
        };
        const withMemtable = (reused: FlushMemory) => ({
          ...job,
          memtable: sharedCopy(memtable.image(), reused),
        });
        const running = pool.run(withMemtable, clock, (event) => {
          timeout.cancel();
          if (event.type === 'done') resolve(event.tables[0]);
          else if (event.type === 'failed') reject(new Error(event.reason));
          else {
            // A progress report. The timeout limits the thread's silence, and not the whole flush.
            timeout = startTimeout();
            for (let slice = 0; slice < SLICES_PER_REPORT; slice += 1) onSlice?.();
          }
        });
        // This timer also keeps the process alive, which the thread does not.
        const startTimeout = () => clock.setTimer(options.compactorTimeoutMs, running.cancel);
        let timeout = startTimeout();
      }),
  };
}

/** Copies `image` to `reused.memory`, which it replaces if that is too small. */
function sharedCopy(image: MemtableImage, reused: FlushMemory): MemtableImage {
  const bytes = image.nodes.byteLength + image.data.length;
  if (reused.memory === undefined || reused.memory.byteLength < bytes) {
    reused.memory = new SharedArrayBuffer(bytes + COPY_STEP_BYTES);
  }
  const nodes = new Int32Array(reused.memory, 0, image.nodes.length);
  const data = new Uint8Array(reused.memory, nodes.byteLength, image.data.length);
  nodes.set(image.nodes);
  data.set(image.data);
  return { ...image, nodes, data };
}
