/**
 * Jobs of one empty step under a limit of 2 for each of three tenants, against DBOS's partitioned queue.
 * A web process enqueues them, and two workers run them, on a private PostgreSQL.
 */
import type { Bench } from '../bench.ts';
import { ROWS } from './deployment.ts';

export const bench: Bench = {
  package: 'saga-limits',
  ours: 'ours',
  peers: ['dbos'],
  measures: [
    { name: ROWS.rate, unit: '1/s', better: 'higher', target: 'ratio >= 1' },
    { name: ROWS.queries, unit: 'queries', better: 'lower', target: 'ours <= 6' },
    { name: ROWS.idleQueries, unit: '1/s', better: 'lower' },
    { name: ROWS.backlogQueries, unit: '1/s', better: 'lower' },
    { name: ROWS.backlogHeap, unit: 'MB', better: 'lower', target: 'ours <= 5' },
  ],
};
