/**
 * pg-boss with a loop of `fetch` and `complete`. Its `work` polls at most twice per second. Even
 * with `burstWhenBatchFull`, it would wait that long after each batch that is not full.
 */
import { setTimeout } from 'node:timers/promises';
import { peer, peerVersion } from '../contender.ts';
import { withDatabase } from './database.ts';
import { ON_POSTGRES } from './names.ts';
import { IN_FLIGHT, isSelected, measure, measurements } from './workload.ts';

interface Boss {
  start(): Promise<unknown>;
  createQueue(name: string): Promise<void>;
  send(name: string, data: object): Promise<unknown>;
  insert(name: string, jobs: readonly object[]): Promise<unknown>;
  fetch(name: string, options: object): Promise<readonly { readonly id: string }[]>;
  complete(name: string, ids: readonly string[]): Promise<{ readonly affected: number }>;
  stop(options: object): Promise<void>;
}

const name = 'bench';
const about = { name: 'pg-boss', version: peerVersion('pg-boss'), configuration: 'not measured' };

if (!isSelected(ON_POSTGRES)) await measure(about, {});
else {
  const { PgBoss } = await peer<{ PgBoss: new (options: object) => Boss }>('pg-boss');
  await withDatabase('pgboss', async ({ connection, version }) => {
    // The worker has its own pool, so that a fetch does not wait behind 64 inserts.
    const [producer, consumer] = [new PgBoss({ ...connection }), new PgBoss({ ...connection })];
    await producer.start();
    await consumer.start();
    await producer.createQueue(name);
    let [completed, isStopped] = [0, false];
    let worker: Promise<void> | undefined;
    const work = async (handler: () => Promise<void>): Promise<void> => {
      while (!isStopped) {
        const jobs = await consumer.fetch(name, { batchSize: IN_FLIGHT });
        await Promise.all(jobs.map(handler));
        const ids = jobs.map(({ id }) => id);
        if (ids.length === 0) await setTimeout(1);
        // Like `work`, fetches the next batch without waiting for the acknowledgement.
        else void consumer.complete(name, ids).then(({ affected }) => (completed += affected));
      }
    };
    await measure(
      { ...about, configuration: `PostgreSQL ${version}, fetch and complete in batches of 64` },
      measurements(ON_POSTGRES, {
        add: (data) => producer.send(name, data),
        addMany: (all) =>
          producer.insert(
            name,
            all.map((data) => ({ data })),
          ),
        work(handler) {
          worker = work(handler);
        },
        acknowledged: () => completed,
      }),
    );
    isStopped = true;
    await worker;
    await Promise.all([producer, consumer].map((boss) => boss.stop({ graceful: false })));
  });
}
