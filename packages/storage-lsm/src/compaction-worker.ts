/**
 * Entry point of the compaction worker thread, started by start-worker.ts. Receives jobs as
 * messages, runs them sequentially and posts their events.
 */
import { parentPort } from 'node:worker_threads';
import { nodeFileSystem } from '@ds/storage/node';
import type { CompactionJob } from './compaction/compaction-job.ts';
import { runJob } from './job-runner.ts';
import { deflateCodec } from './node.ts';

/**
 * Each slice ends with a progress report, on which throttled writers wait, and starts a sync. Several
 * slices per table therefore smooth the writers' latency, and overlap the syncs with the merge.
 */
const SLICE_BYTES = 1024 * 1024;

const fileSystem = nodeFileSystem();
const codecs = [deflateCodec()];
let last: Promise<void> = Promise.resolve();

parentPort?.on('message', (job: CompactionJob) => {
  const report = (event: unknown): void => parentPort?.postMessage(event);
  last = last.then(() => runJob(job, { fileSystem, codecs, sliceBytes: SLICE_BYTES, report }));
});
