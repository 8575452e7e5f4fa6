/** One worker process of `--scaling`. It answers its parent with the counter that is asked for. */
import { setTimeout } from 'node:timers/promises';
import { openPostgresBroker } from '@ds/broker/postgres';
import { openPool } from './scaling-pool.ts';

const [host = '', schema, jobMs] = process.argv.slice(2);
const pool = await openPool(host);
const queue = await (await openPostgresBroker({ pool, schema })).queue('bench');
queue.work(async () => Number(jobMs) > 0 && setTimeout(Number(jobMs)), { concurrency: 2 });
await queue.counts();
process.on('message', (name: 'queries' | 'conflicts') => {
  process.send?.(name === 'queries' ? pool.queries : queue.status()[name]);
});
process.on('disconnect', () => process.exit());
process.send?.(0);
