/** Times `find`, `watch` and a restart among 1,000 and 100,000 sagas that wait for a slot, on the LSM tree. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openSagas, saga } from '@ds/saga';
import { openLsm } from '@ds/storage-lsm';
import { inFolder } from '../folder.ts';
import { medianMs } from './median-time.ts';

const job = saga('job', (ctx) => ctx.step('work', { run: () => new Promise(() => {}) }));

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

async function measure(folder: string, count: number): Promise<Record<string, number>> {
  await using store = await openLsm(join(folder, `${count}`));
  const options = { store, sagas: [job], maxRunning: 100 };
  const first = await openSagas(options);
  for (let n = 0; n < count; n += 1_000) {
    await Promise.all(
      Array.from({ length: 1_000 }, (_, at) => first.start(job, `t${at % 10}/${n + at}`)),
    );
  }
  const findMs = await medianMs(() => first.find({ prefix: 't5/', saga: 'job' }));
  const watchMs = await medianMs(async () => {
    for await (const _ of first.watch('t5/5')) break;
  });
  await first.close({ graceMs: 0 });
  await sleep(1_000);

  // The scan goes on in the background, so this waits until the process is idle.
  const beforeMs = cpuMs();
  const second = await openSagas(options);
  for (let lastMs = 0; cpuMs() - lastMs > 10; await sleep(200)) lastMs = cpuMs();
  const reopenMs = cpuMs() - beforeMs;
  await second.close({ graceMs: 0 });
  return {
    'a page of 100, ms': findMs,
    'the first status of watch, ms': watchMs,
    'CPU to reopen, ms': reopenMs,
  };
}

const rows = await inFolder(async (folder) => ({
  '1,000 sagas': await measure(folder, 1_000),
  '100,000 sagas': await measure(folder, 100_000),
}));
console.log(JSON.stringify(rows));
