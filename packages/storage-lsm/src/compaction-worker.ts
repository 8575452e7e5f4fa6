/**
 * Entry point of a thread of compaction/thread-pool.ts. Receives jobs as messages, runs them
 * concurrently and posts their events.
 */
import { parentPort } from 'node:worker_threads';
import { nodeFileSystem, privateFileSystem } from '@ds/storage/node';
import type { CompactorEvent } from './compaction/compactor.ts';
import type { FromThread, ToThread } from './compaction/thread-pool.ts';
import { runFlushJob, runJob } from './job-runner.ts';
import { deflateCodec } from './node.ts';

/**
 * Each slice ends with a progress report, on which throttled writers wait, and starts a sync. Several
 * slices per table therefore smooth the writers' latency, and overlap the syncs with the merge.
 */
const SLICE_BYTES = 1024 * 1024;

const codecs = [deflateCodec()];
/** The tickets of the jobs that are running and have not been cancelled. */
const wanted = new Set<number>();

parentPort?.on('message', async (message: ToThread) => {
  if ('cancel' in message) {
    wanted.delete(message.cancel);
    return;
  }
  const { ticket, isPrivate, ...job } = message;
  const fileSystem = isPrivate ? privateFileSystem() : nodeFileSystem();
  const report = (event: CompactorEvent): void =>
    parentPort?.postMessage({ ...event, ticket } satisfies FromThread);
  if ('memtable' in job) {
    await runFlushJob(job, { fileSystem, report });
    return;
  }
  wanted.add(ticket);
  await runJob(job, {
    fileSystem,
    codecs,
    sliceBytes: SLICE_BYTES,
    report,
    goesOn: () => wanted.has(ticket),
  });
  wanted.delete(ticket);
});
