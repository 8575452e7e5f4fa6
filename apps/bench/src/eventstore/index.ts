/**
 * Durable commands on accounts, and the rebuild of a read model.
 *
 * Emmett stores its events in a private PostgreSQL on the same disk, and is skipped if PostgreSQL
 * is not installed. It leaves retries after a version conflict to the caller, so the workload
 * retries. The rebuild is compared with merely reading the same million events.
 */
import type { Bench, Measure } from '../bench.ts';
import { findPrograms } from '../saga/postgres.ts';

const perSecond = { unit: '1/s', better: 'higher' } as const;

const measures: readonly Measure[] = [
  { name: 'a. one account, one command after the other', ...perSecond },
  { name: 'b. one account, 64 concurrent commands', ...perSecond },
  { name: 'c. 10,000 accounts, 64 concurrent commands', ...perSecond },
  { name: 'd. a projection rebuilt over 1M events', unit: 's', better: 'lower' },
];

export const bench: Bench = {
  package: 'eventstore',
  ours: 'ours',
  peers: [...(findPrograms() === undefined ? [] : ['emmett']), 'reading'],
  measures,
};
