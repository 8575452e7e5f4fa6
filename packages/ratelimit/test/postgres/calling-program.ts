/** One of several processes that share limits. It makes the calls of each message concurrently. */
import pg from 'pg';
import type { SharedLimiter } from '../../src/index.ts';
import { openPostgresLimiter } from '../../src/postgres.ts';
import { type Caller, callerOf, type Order } from './calls.ts';

const pool = new pg.Pool(JSON.parse(process.argv[2]!));
let limiter: SharedLimiter;
let caller: Caller;

process.on('message', async (order: Order) => {
  if ('open' in order) {
    limiter = await openPostgresLimiter({
      name: 'default',
      ...order.open,
      pool,
      timeoutMs: 60_000,
      whenUnavailable: 'deny',
    });
    caller = callerOf(limiter);
  }
  process.send!('calls' in order ? await Promise.all(order.calls.map(caller)) : []);
});
process.on('disconnect', () => void pool.end());
