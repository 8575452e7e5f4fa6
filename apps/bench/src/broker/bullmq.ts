/** BullMQ on a private Redis that syncs before it answers. */
import { peer, peerVersion } from '../contender.ts';
import { withDurableRedis } from '../durable-redis.ts';
import { EMBEDDED } from './names.ts';
import { IN_FLIGHT, measure, measurements } from './workload.ts';

interface Queue {
  add(name: string, data: object): Promise<unknown>;
  addBulk(jobs: readonly object[]): Promise<unknown>;
  close(): Promise<void>;
}

interface Worker {
  on(event: 'completed', listener: () => void): Worker;
  close(): Promise<void>;
}

const { Queue, Worker } = await peer<{
  Queue: new (name: string, options: object) => Queue;
  Worker: new (name: string, handler: () => Promise<void>, options: object) => Worker;
}>('bullmq');

await withDurableRedis(async ({ path, version }) => {
  const connection = { path };
  const queue = new Queue('bench', { connection, defaultJobOptions: { removeOnComplete: true } });
  let worker: Worker | undefined;
  let completed = 0;
  const about = {
    name: 'BullMQ',
    version: peerVersion('bullmq'),
    configuration: `Redis ${version}, appendfsync always, a Unix socket, concurrency 64, removeOnComplete`,
  };
  await measure(
    about,
    measurements(EMBEDDED, {
      add: (data) => queue.add('job', data),
      addMany: (all) => queue.addBulk(all.map((data) => ({ name: 'job', data }))),
      work(handler) {
        worker = new Worker('bench', handler, { connection, concurrency: IN_FLIGHT });
        worker.on('completed', () => completed++);
      },
      acknowledged: () => completed,
    }),
  );
  await worker?.close();
  await queue.close();
});
