/** A primary that asks its workers to use their cache, reloads one, and prints what it saw. */
import cluster, { type Worker } from 'node:cluster';
import { once } from 'node:events';
import { systemClock } from '@ds/clock';
import { connectCache, serveCache } from '../../src/processes.ts';

/**
 * A lease's renewal waits behind a large value. On a busy machine the lease would expire meanwhile,
 * and the next worker would rightly load the value again.
 */
function stopTime(): void {
  const [now, monotonic] = [systemClock.now(), systemClock.monotonic()];
  Object.assign(systemClock, { now: () => now, monotonic: () => monotonic });
}

async function worker(): Promise<void> {
  const cache = await connectCache<string>({ name: 'users', maxEntries: 10 });
  const jobs = {
    fetch: () => cache.fetch('price', () => `loaded by ${cluster.worker!.id}`, { tags: ['shop'] }),
    large: async () => (await cache.fetch('large', () => `${cluster.worker!.id}`.repeat(5e6)))![0],
    stopTime,
    get: () => cache.get('price'),
    delete: () => cache.delete('price', { timeoutMs: 50_000 }),
    deleteTag: () => cache.deleteTag('shop', { timeoutMs: 50_000 }),
  };
  process.on('message', async ({ job }: { job?: keyof typeof jobs }) => {
    if (job !== undefined) process.send!({ result: (await jobs[job]()) ?? null });
  });
  process.send!({ result: 'ready' });
}

function ask(worker: Worker, job?: string): Promise<unknown> {
  if (job !== undefined) worker.send({ job });
  return new Promise((resolve) =>
    worker.on('message', function listen({ result }) {
      if (result === undefined) return;
      worker.off('message', listen);
      resolve(result);
    }),
  );
}

async function primary(): Promise<void> {
  await serveCache({ name: 'users', maxEntries: 10 });
  const [first, second] = [cluster.fork(), cluster.fork()];
  await Promise.all([ask(first), ask(second)]);
  const shared = [await ask(first, 'fetch'), await ask(second, 'fetch')];
  const [exitCode] = await once(first.disconnect(), 'exit');
  const third = cluster.fork();
  await ask(third);
  const reloaded = await ask(third, 'fetch');
  await ask(third, 'delete');
  const deleted = [await ask(second, 'get'), await ask(second, 'fetch')];
  await ask(third, 'deleteTag');
  const tagged = await ask(second, 'get');
  stopTime();
  await Promise.all([ask(second, 'stopTime'), ask(third, 'stopTime')]);
  const large = [await ask(second, 'large'), await ask(third, 'large')];
  console.log(JSON.stringify({ shared, exitCode, reloaded, deleted, tagged, large }));
  // The primary must end with its workers, although it has not closed the cache.
  cluster.disconnect();
}

void (cluster.isPrimary ? primary() : worker());
