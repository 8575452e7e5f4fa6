/** BullMQ on a private Redis that syncs before it answers. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { peer, peerVersion } from '../contender.ts';
import { inFolder } from '../saga/load.ts';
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

await inFolder(async (folder) => {
  const path = join(folder, 'redis.sock');
  const settings = ['--port', '0', '--unixsocket', path, '--dir', folder, '--save', ''];
  const durable = ['--appendonly', 'yes', '--appendfsync', 'always'];
  const server = spawn('redis-server', [...settings, ...durable], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(server, 'exit');
  process.once('exit', () => server.kill());
  for await (const line of server.stdout) if (String(line).includes('eady to accept')) break;
  const [, version] = /v=(\S+)/.exec(String(execFileSync('redis-server', ['--version']))) ?? [];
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
  server.kill();
  await ended;
});
