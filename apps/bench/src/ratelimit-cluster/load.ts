/**
 * The shared workload. Each contender is a primary that forks itself. Every worker keeps 50 requests
 * in flight, and each request begins in a new turn of the event loop, as one from a socket would.
 */
import cluster, { type Worker } from 'node:cluster';
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { runContender } from '../contender.ts';
import { draws, zipfIndexes } from '../random.ts';

const WORKERS = 4;
/** More than the workers ask for, so every request is allowed. */
export const LIMIT = 100_000_000;
export const WINDOW_MS = 60_000;
const IN_FLIGHT = 50;
/** Five processes compile their code on shared cores, which takes longer than one does. */
const PACE = { warmUpMs: 2_000 };

type Keys = 'zipf' | 'hot' | 'unique';

/** Must reject unless the request is allowed. */
type Decide = (key: string) => Promise<unknown>;

interface Contender {
  readonly about: Parameters<typeof runContender>[0];
  /** Prepares the primary, before it forks. */
  primary(): unknown;
  worker(): Promise<Decide>;
}

export async function run(contender: Contender): Promise<void> {
  if (cluster.isWorker) return serve(await contender.worker());
  await contender.primary();
  const workers = Array.from({ length: WORKERS }, () => cluster.fork());
  const died = once(cluster, 'exit').then(() => Promise.reject(new Error('a worker has exited')));
  const total = async (): Promise<number> => {
    const rates = await Promise.race([Promise.all(workers.map(nextRate)), died]);
    return rates.reduce((sum, rate) => sum + rate);
  };
  const measure = (keys: Keys) => (durationMs: number) => {
    for (const worker of workers) worker.send({ keys, durationMs });
    return total();
  };
  await total();
  await runContender(
    contender.about,
    {
      'a. 10,000 keys, Zipf': measure('zipf'),
      'b. one hot key': measure('hot'),
      'c. keys that never recur': measure('unique'),
    },
    PACE,
  );
  for (const worker of workers) worker.process.kill();
  // The peer's timers would keep the primary for another minute.
  process.exit();
}

function nextRate(worker: Worker): Promise<number> {
  return new Promise((resolve) => {
    const listen = ({ rate }: { rate?: number }): void => {
      if (rate === undefined) return;
      worker.off('message', listen);
      resolve(rate);
    };
    worker.on('message', listen);
  });
}

function serve(decide: Decide): void {
  const { id } = cluster.worker!;
  const zipf = zipfIndexes(10_000, 1, draws(id));
  let serial = 0;
  const nextKey = {
    zipf: () => `user:${zipf()}`,
    hot: () => 'hot',
    unique: () => `once:${id}:${++serial}`,
  };
  process.on('message', async ({ keys, durationMs }: { keys?: Keys; durationMs: number }) => {
    if (keys === undefined) return;
    const startMs = performance.now();
    let decisions = 0;
    const lane = async (): Promise<void> => {
      for (; performance.now() - startMs < durationMs; decisions += 1) {
        await setImmediate();
        await decide(nextKey[keys]());
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
    process.send!({ rate: (decisions * 1_000) / (performance.now() - startMs) });
  });
  // Tells the primary that this worker is ready.
  process.send!({ rate: 0 });
}
