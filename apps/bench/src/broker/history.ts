/** `--history`: what one deduplicated add costs a new process, beside completed and waiting jobs. */
import { setTimeout } from 'node:timers/promises';
import type { Queue } from '@ds/broker';
import { openPostgresBroker } from '@ds/broker/postgres';
import type { RunContext } from '../bench.ts';
import { runProgram } from '../rounds.ts';
import { openPool } from './scaling-pool.ts';
import { withServer } from './server.ts';

const COMPLETED_JOBS = 1_000_000;
/** The other completed jobs are copies, made in SQL. */
const PROCESSED_JOBS = 10_000;
const WAITING_JOBS = 100_000;
const BATCH_JOBS = 1_000;

const batch = () => Array.from({ length: BATCH_JOBS }, () => ({ data: 'x'.repeat(100) }));

const FILLS: Readonly<Record<string, (queue: Queue) => Promise<void>>> = {
  empty: async () => {},
  async waiting(queue) {
    // A worker moves the jobs from the inbox to the log.
    await queue.pause();
    queue.work(() => {});
    for (let added = 0; added < WAITING_JOBS; added += BATCH_JOBS) await queue.addMany(batch());
  },
  async completed(queue) {
    queue.work(() => true, { concurrency: 512 });
    for (let added = BATCH_JOBS; added <= PROCESSED_JOBS; added += BATCH_JOBS) {
      await queue.addMany(batch());
      while (queue.status().acknowledged < added - BATCH_JOBS) await setTimeout(1);
    }
    while (queue.status().acknowledged < PROCESSED_JOBS) await setTimeout(1);
  },
};

/** Appends copies of the first archived job, under other ids. */
const COPY_COMPLETED = `
  INSERT INTO completed.records (position, stream, version, category, type, data, id, recorded_at)
  SELECT s.position + n - ${PROCESSED_JOBS}, r.stream, n, r.category, r.type, r.data, 'copy-' || n,
    s.recorded_at
  FROM completed.state s, completed.records r,
    generate_series(${PROCESSED_JOBS + 1}, ${COMPLETED_JOBS}) AS n
  WHERE r.stream = 'ds-completed/bench' AND r.version = 1;
  UPDATE completed.state SET position = position + ${COMPLETED_JOBS - PROCESSED_JOBS};
  UPDATE completed.streams SET version = ${COMPLETED_JOBS},
    position = (SELECT position FROM completed.state) WHERE stream = 'ds-completed/bench'`;

export function history({ folder, progress }: RunContext): Promise<object> {
  return withServer(async (host) => {
    const rows = [];
    for (const [schema, fill] of Object.entries(FILLS)) {
      const pool = await openPool(host);
      const broker = await openPostgresBroker({ pool, schema });
      await fill(await broker.queue('bench', { retentionMs: 86_400_000 }));
      await broker.close();
      if (schema === 'completed') {
        const client = await pool.connect();
        await client.query(COPY_COMPLETED);
        client.release();
      }
      await pool.end();
      const cost = await runProgram([
        process.execPath,
        `${folder}/fresh-producer.js`,
        host,
        schema,
      ]);
      progress(`${schema}: ${cost.trim()}`);
      rows.push({ queue: schema, ...JSON.parse(cost) });
    }
    return { rows };
  });
}
