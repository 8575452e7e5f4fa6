/**
 * Durable writes with one synchronous follower, compared with PostgreSQL and one synchronous
 * standby. PostgreSQL does more per write: it parses parameters, runs a transaction and maintains
 * row versions. Afterwards, a new follower copies `--megabytes` of data while the writes continue.
 */
import type { Bench } from '../bench.ts';
import { findPrograms } from '../saga/postgres.ts';
import { measureCopy } from './copy.ts';
import { EMBEDDED, SYNCHRONOUS } from './names.ts';

export const bench: Bench = {
  package: 'replication',
  ours: 'ours',
  peers: findPrograms() === undefined ? [] : ['postgres'],
  rounds: 3,
  settings: { megabytes: '1000' },
  measures: [
    { name: SYNCHRONOUS, unit: '/s', better: 'higher', target: 'ratio >= 2' },
    { name: `${SYNCHRONOUS}: p99`, unit: 'ms', better: 'lower' },
    { name: `${SYNCHRONOUS}: server CPU`, unit: 'us', better: 'lower' },
    { name: `${SYNCHRONOUS}: client CPU`, unit: 'us', better: 'lower' },
    { name: EMBEDDED, unit: '/s', better: 'higher' },
  ],
  once: { name: 'copy', measure: measureCopy },
};
