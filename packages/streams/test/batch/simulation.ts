/**
 * A batch job on three workers under crashes, partitions, pauses, lost and duplicated messages and
 * corrupt blocks. One of its functions is not deterministic.
 *
 * Properties: the output is the exact result, it is published once and never in part, and the
 * workers keep no data afterwards.
 */
import { isDeepStrictEqual } from 'node:util';
import { chaos, drawInteger, drawOne, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import {
  type BatchResult,
  type BatchServer,
  dataset,
  runDataset,
  serveBatch,
} from '../../src/batch.ts';
import { jsonLines, MemoryObjects } from './memory-objects.ts';

const WORKERS = ['a', 'b', 'c'];
const TIMEOUT_MS = 200;
const SALES = Array.from({ length: 24 }, (_, id) => ({ id, shop: (id * 5) % 6 }));
const SHOPS = Array.from({ length: 5 }, (_, shop) => ({ shop, region: `r${shop % 3}` }));
const EXPECTED = ['r0', 'r1', 'r2'].map((region) => [
  region,
  SALES.filter(({ shop }) => SHOPS[shop]?.region === region).map(({ id }) => id),
]);

export async function simulateBatch(seed: number): Promise<Record<string, number>> {
  const world = new World({ seed });
  const random = world.fork('batch');
  const rate = (): number => drawOne(random, [0, 0.03]);
  world.configureNetwork({ loss: rate(), duplicate: rate(), reorder: rate() });
  const strategy = drawOne(random, ['sort-merge', 'partitioned', 'broadcast'] as const);
  const buckets = drawOne(random, [1, 6, 6]);
  const job = dataset<(typeof SALES)[number]>('sales')
    .join(dataset<(typeof SHOPS)[number]>('shops'), { on: 'shop', strategy })
    // Salting sends a row to another partition each time that its task runs.
    .map(([{ id }, { region }]) => [[region, Math.floor(random() * buckets)], [id]])
    .reduceByKey((a, b) => [...a, ...b])
    .map(([[region], ids]) => [region, ids])
    .reduceByKey((a, b) => [...a, ...b])
    .map(([region, ids]) => [region, ids.toSorted((a, b) => a - b)])
    .sortBy(([region]) => region);
  const objects = new MemoryObjects({
    'sales.jsonl': jsonLines(SALES),
    'shops.jsonl': jsonLines(SHOPS),
  });

  let rotRate = rate();
  const stores = WORKERS.map(() => new MemoryStore());
  for (const [index, id] of WORKERS.entries()) {
    const scratch = stores[index]!;
    const get = scratch.get.bind(scratch);
    scratch.get = (key) => {
      const block = get(key);
      if (block && random() < rotRate) block[drawInteger(random, 0, block.length - 1)]! ^= 1;
      return block;
    };
    world.addNode(id, ({ transport, clock, random }) =>
      serveBatch({ job, objects, scratch, transport, clock, random }),
    );
  }
  let result: BatchResult | Error | undefined;
  world.addNode('coordinator', ({ transport, clock, random }) => {
    void runDataset({
      job,
      objects,
      transport,
      clock,
      random,
      workers: WORKERS,
      output: 'out.jsonl',
      inputs: { sales: 'sales.jsonl', shops: 'shops.jsonl' },
      partitions: 3,
      splitBytes: 160,
      timeoutMs: TIMEOUT_MS,
      maxAttempts: 1_000,
      memoryBytes: strategy === 'broadcast' ? 4_096 : 1_024,
    })
      .catch((error: Error) => error)
      .then((outcome) => (result = outcome));
  });
  const nemesis = chaos(world, {
    nodes: WORKERS,
    maxDown: 2,
    crashInDiskCall: 0,
    durationMs: 600,
    crashEveryMs: 80,
    downMs: 60,
    partitionEveryMs: 200,
    partitionMs: 150,
    pauseEveryMs: 300,
    pauseMs: 100,
  });
  const isSettled = (): boolean => result !== undefined;
  await world.reaches(isSettled, { withinMs: 600 });
  nemesis.stop();
  rotRate = 0;
  world.configureNetwork({ loss: 0 });
  await world.runUntil(isSettled, { withinMs: 5_000 });

  const output = objects.bytes('out.jsonl')?.toString();
  if (result instanceof Error) {
    // Faults may keep all workers away for longer than a run waits.
    const isExcused = (result as { code?: string }).code === 'STREAMS_NO_WORKERS';
    if (!isExcused || output !== undefined) throw result;
  } else if (output !== jsonLines(EXPECTED)) throw new Error(`the output is wrong: ${output}`);
  await world.runFor(10 * TIMEOUT_MS);
  for (const [index, id] of WORKERS.entries()) {
    const status = world.node<BatchServer>(id).handle.status();
    if (isDeepStrictEqual([status, [...stores[index]!.range()]], [{ sessions: 0, tasks: 0 }, []]))
      continue;
    throw new Error(`worker ${id} keeps data or tasks after the run`);
  }
  if (result instanceof Error) return { batchesWithoutWorkers: 1 };
  return {
    batchRetries: result!.retries,
    batchRecomputed: result!.recomputed,
    batchSpills: result!.spills,
  };
}
