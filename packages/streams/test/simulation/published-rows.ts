/**
 * Requests publish a customer, await that, and publish the customer's order, while a job joins the
 * two. Live reads deliver after random delays, as they do from a database.
 */
import { sleep } from '@ds/clock';
import { openJournal } from '@ds/journal';
import { drawInteger, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect } from 'vitest';
import { type Job, type JobOptions, openJob, Pipeline, type Source } from '../../src/index.ts';
import { topicOn } from '../topic.ts';

const TABLES = {
  table: (p: Pipeline) => p.table('customers'),
  'versioned table': (p: Pipeline) => p.table('customers', { versioned: true }),
  'joined tables': (p: Pipeline) =>
    p.table('customers').join(p.table('notes'), { type: 'left' }, (customer) => customer),
  'aggregate of another stage': (p: Pipeline) =>
    p
      .stream('customers')
      .count()
      .toStream()
      .keyBy((_, key) => key)
      .count(),
};
const DEPLOYS = ['none', 'restart', 'savepoint', 'stopping savepoint'] as const;
const ORDERS = 60;

/** Consecutive seeds go through every kind of table with every kind of deploy. */
export const COMBINATIONS: number = Object.keys(TABLES).length * DEPLOYS.length;

export async function simulate(seed: number): Promise<{ events: number }> {
  const world = new World({ seed });
  const random = world.fork('delays');
  let outcome: Promise<void> | undefined;
  world.addNode('worker', (ports) => {
    const running = ship(seed, ports, (maxMs) => sleep(ports.clock, drawInteger(random, 0, maxMs)));
    void Promise.allSettled([running]).then(() => (outcome = running));
  });
  try {
    await world.runUntil(() => outcome !== undefined, { withinMs: 60_000 });
    await outcome;
    return { events: world.counts().events };
  } finally {
    await world.close();
  }
}

async function ship(
  seed: number,
  { clock, random }: Pick<JobOptions, 'clock' | 'random'>,
  pause: (maxMs: number) => Promise<void>,
) {
  const [kind, tableOf] = Object.entries(TABLES)[seed % 4]!;
  const deploy = DEPLOYS[Math.floor(seed / 4) % 4]!;
  const pipeline = new Pipeline();
  pipeline
    .stream('orders')
    .join(tableOf(pipeline), {}, (order) => order)
    .to('parcels');

  /** Delivers the messages of a live read one by one, and late. */
  const lagging = (source: Source, maxMs: number): Source => ({
    partitions: source.partitions,
    async *read(partition, options) {
      for await (const page of source.read(partition, options)) {
        if (!options.follow) yield page;
        for (const message of options.follow ? page : []) {
          await pause(maxMs);
          yield [message];
        }
      }
    },
  });

  const journal = await openJournal({ store: new MemoryStore(), clock });
  const [orders, customers] = [topicOn(journal, 'orders', 2), topicOn(journal, 'customers', 2)];
  const parcels = topicOn(journal, 'parcels');
  const sources = {
    orders: lagging(orders, 2),
    customers: lagging(customers, 30),
    ...(kind === 'joined tables' && { notes: topicOn(journal, 'notes') }),
  };
  const options = { pipeline, journal, sources, sinks: { parcels }, partitions: 2, clock, random };
  let job: Job = await openJob({ name: 'shipping', ...options });
  await job.caughtUp();

  async function serve(first: number): Promise<void> {
    for (let n = first; n < ORDERS; n += 3) {
      // Event time stands still, so a savepoint's cut does not separate orders by their times.
      await customers.publish(n % 2, [{ key: `c${n}`, value: 'Oslo', timestamp: 1 }]);
      await orders.publish((n >> 1) % 2, [{ key: `c${n}`, value: n, timestamp: 2 }]);
      await pause(60);
    }
  }
  async function redeploy(): Promise<void> {
    await pause(400);
    if (deploy === 'savepoint') await job.savepoint('kept');
    if (deploy === 'stopping savepoint') await job.savepoint('kept', { stop: true });
    if (deploy === 'none') return;
    await job.close();
    const resumed = deploy === 'stopping savepoint' && { name: 'next', savepoint: 'kept' };
    job = await openJob({ name: 'shipping', ...options, ...resumed });
  }
  await Promise.all([serve(0), serve(1), serve(2), redeploy()]);
  await job.caughtUp();

  const shipped = (await parcels.all()).map(({ value }) => value).sort((a, b) => a - b);
  expect(shipped, `${kind}, ${deploy}`).toEqual(Array.from({ length: ORDERS }, (_, n) => n));
  expect(await Array.fromAsync(job.deadLetters())).toEqual([]);
  await job.close();
  await journal.close();
}
