/** One process of `--history`. It adds a deduplicated job, and prints what that has cost. */
import { openPostgresBroker } from '@ds/broker/postgres';
import { openPool } from './scaling-pool.ts';

const [host = '', schema] = process.argv.slice(2);
const pool = await openPool(host);
const broker = await openPostgresBroker({ pool, schema });
const queue = await broker.queue('bench');
await queue.add('new', { deduplicationId: `new-${process.pid}` });
const { queries, bytesRead } = pool;
const memoryMiB = process.resourceUsage().maxRSS / 1_024;
console.log(JSON.stringify({ queries, bytesRead, memoryMiB }));
await broker.close();
await pool.end();
