/**
 * A process that works on a queue and runs a stream job, both on PostgreSQL. It is bundled twice:
 * against a release and against this checkout.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { openBroker } from '@ds/broker';
import { openPostgresJournal } from '@ds/journal/postgres';
import { openJob, Pipeline, tumbling } from '@ds/streams';
import pg from 'pg';

const pool = new pg.Pool({ host: process.argv[2]!, user: 'postgres' });
const journal = await openPostgresJournal({ pool });
const broker = await openBroker({ journal });

const queue = await broker.queue<number>('work', { retentionMs: 3_600_000 });
const worker = queue.work(
  async ({ data }) => {
    process.send!(data);
    await wait(10);
    return data;
  },
  { concurrency: 4 },
);

const pipeline = new Pipeline();
// The partitions are read independently, so one may be far ahead of the other.
pipeline.stream('events', { maxOutOfOrderMs: 1_000_000 }).window(tumbling(50)).count().to('counts');
const [events, counts] = [await broker.topic('events'), await broker.topic('counts')];
const ports = { journal, sources: { events }, sinks: { counts }, groups: broker };
const job = await openJob({ name: 'count', pipeline, ...ports });

process.on('disconnect', () => process.exit(1));
process.on('message', async () => {
  await Promise.all([worker.close(), job.close()]);
  await broker.close();
  process.send!('closed', undefined, {}, () => process.exit(0));
});
process.send!('ready');
