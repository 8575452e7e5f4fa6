/** Prints the memory in use with a tenth of the backlog and with all of it. Needs --expose-gc. */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { openBroker } from '@ds/broker';
import { openJournal } from '@ds/journal';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { workerCompactor } from '@ds/storage-lsm/node';
import { inFolder } from '../folder.ts';
import type { Memory } from './names.ts';
import { IN_FLIGHT, jobData, setting } from './workload.ts';

const BATCH_JOBS = 1_000;
const CONCURRENT_BATCHES = 4;
/** Processed before each measurement, so that it includes the state of a worker. */
const PROCESSED_JOBS = 1_000;

const backlog = Math.ceil(setting('backlog'));

await inFolder(async (folder) => {
  const open = (name: string) =>
    openLsmStore({
      directory: join(folder, name),
      fileSystem: nodeFileSystem(),
      compactor: workerCompactor(),
    });
  const [records, index] = [await open('journal'), await open('index')];
  const journal = await openJournal({ store: records });
  const broker = await openBroker({ journal, store: index });
  const queue = await broker.queue('bench');
  let added = 0;

  const addUpTo = async (total: number): Promise<void> => {
    const produce = async (): Promise<void> => {
      while (added < total) {
        const length = Math.min(BATCH_JOBS, total - added);
        await queue.addMany(Array.from({ length }, () => ({ data: jobData(added++) })));
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_BATCHES }, produce));
  };

  const processSome = async (count: number): Promise<void> => {
    let handled = 0;
    await new Promise<void>((resolve, reject) => {
      const handler = async (): Promise<void> => {
        if (++handled === count) resolve(worker.close());
      };
      const worker = queue.work(handler, { concurrency: IN_FLIGHT });
      worker.done.catch(reject);
    });
  };

  const memoryWith = async (jobs: number): Promise<Memory> => {
    const startMs = performance.now();
    await addUpTo(jobs + (await queue.counts()).completed);
    await processSome(Math.min(PROCESSED_JOBS, jobs));
    await addUpTo(jobs + (await queue.counts()).completed);
    const { waiting, leased } = await queue.counts();
    if (waiting + leased !== jobs) throw new Error(`${waiting + leased} of ${jobs} jobs are left`);
    console.error(`… ${jobs} jobs after ${Math.round(performance.now() - startMs)} ms`);
    // Buffers are released after the collection that finds them unreachable.
    for (let pass = 0; pass < 3; pass += 1) {
      await setTimeout(100);
      globalThis.gc!();
    }
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return { jobs, heapBytes: heapUsed, bufferBytes: arrayBuffers };
  };

  const memory = [await memoryWith(Math.ceil(backlog / 10)), await memoryWith(backlog)];
  console.log(JSON.stringify(memory));
  await broker.close();
  await journal.close();
  await Promise.all([records.close(), index.close()]);
});
