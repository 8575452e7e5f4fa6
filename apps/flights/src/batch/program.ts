/** The child processes of `--batch`. Each takes its orders as JSON, and sends one report. */
import { Pipeline, runBatch, tumbling } from '@ds/streams';
import {
  collectDataset,
  dataset,
  type RunDatasetOptions,
  runDataset,
  serveBatch,
} from '@ds/streams/batch';
import { openWebSocketTransport } from '@ds/transport-ws';

export type Orders =
  | { readonly role: 'run'; readonly options: RunDatasetOptions }
  | {
      readonly role: 'worker';
      readonly job: string;
      readonly self: string;
      readonly key: string;
      readonly peers: Readonly<Record<string, string>>;
    }
  | { readonly role: 'count'; readonly engine: 'runBatch' | 'dataset' };

export interface Report {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly rowsWritten: number;
  readonly spills: number;
  readonly peakRssBytes: number;
}

interface Flight {
  readonly origin: string;
  readonly minute: number;
}

async function measure(
  run: () => Promise<Pick<Report, 'rowsWritten' | 'spills'>>,
): Promise<Report> {
  const [startedMs, before] = [performance.now(), process.cpuUsage()];
  const { rowsWritten, spills } = await run();
  const { user, system } = process.cpuUsage(before);
  return {
    seconds: (performance.now() - startedMs) / 1_000,
    cpuSeconds: (user + system) / 1e6,
    rowsWritten,
    spills,
    peakRssBytes: process.resourceUsage().maxRSS * 1_024,
  };
}

/**
 * Counts flights by airport and hour in this thread. The flights are decoded before the clock
 * starts, because decoding would cost both engines the same, and hide their difference.
 */
async function count(engine: 'runBatch' | 'dataset'): Promise<Report> {
  const loader = await import(new URL('../dataset/load.mjs', import.meta.url).href);
  const groups: Flight[][] = [];
  for await (const group of loader.flights()) groups.push(group);
  if (engine === 'runBatch') {
    const pipeline = new Pipeline();
    pipeline
      .stream<Flight>('flights', { timestamp: ({ minute }) => minute * 60_000 })
      .keyBy(({ origin }) => origin)
      .window(tumbling(3_600_000))
      .count()
      .to('counts');
    const flights = groups.flatMap((group) => group.map((value) => ({ value })));
    return measure(async () => {
      return { rowsWritten: (await runBatch(pipeline, { flights })).counts!.length, spills: 0 };
    });
  }
  // The input lists the row groups, so that each is a task, as it is for the Parquet file.
  const input = Buffer.from(groups.map((_, index) => `${String(index).padStart(3)}\n`).join(''));
  const object = { key: 'groups.jsonl', size: input.length, version: '1' };
  const objects = {
    head: async () => object,
    get: async (_: string, { start, end }: { start: number; end: number }) => ({
      ...object,
      body: (async function* () {
        yield input.subarray(start, end);
      })(),
    }),
    list: async () => ({ objects: [object] }),
    put: () => Promise.reject(new Error('this store is read-only')),
  };
  const job = dataset<number>('groups')
    .flatMap((index) => groups[index]!)
    .map(({ origin, minute }) => [[origin, Math.floor(minute / 60)], 1])
    .reduceByKey((a, b) => a + b);
  // So little memory that every task spills several times.
  const tuning = { splitBytes: 4, memoryBytes: 2 * 2 ** 20 };
  return measure(() => collectDataset({ job, objects, inputs: { groups: object.key }, ...tuning }));
}

const orders = JSON.parse(process.argv[2]!) as Orders;
process.on('disconnect', () => process.exit());
if (orders.role === 'worker') {
  const {
    self,
    job,
    key,
    peers: { [self]: own, ...peers },
  } = orders;
  const listen = { port: Number(new URL(own!).port) };
  const transport = await openWebSocketTransport({
    self,
    listen,
    peers,
    key: Buffer.from(key, 'hex'),
  });
  await serveBatch({ transport, job, threads: 1 });
  process.send!('ready');
} else {
  const report = await (orders.role === 'run'
    ? measure(() => runDataset(orders.options))
    : count(orders.engine));
  process.send!(report, undefined, {}, () => process.disconnect!());
}
