/**
 * Durable writes with one synchronous follower, compared with PostgreSQL and one synchronous
 * standby. PostgreSQL does more per write: it parses parameters, runs a transaction and maintains
 * row versions. Afterwards, a new follower copies `--megabytes` of data while the writes continue.
 * The catch-up of a multi-leader node is compared with PouchDB.
 */
import type { Bench } from '../bench.ts';
import { findPrograms } from '../saga/postgres.ts';
import { CATCH_UP } from './catch-up.ts';
import { measureCopy } from './copy.ts';
import { EMBEDDED, SYNCHRONOUS } from './names.ts';

export const bench: Bench = {
  package: 'replication',
  ours: 'ours',
  peers: findPrograms() === undefined ? ['pouchdb'] : ['postgres', 'pouchdb'],
  settings: { megabytes: '1000', 'pouchdb-changes': '20000' },
  measures: [
    { name: SYNCHRONOUS, unit: '/s', better: 'higher', target: 'ratio >= 2' },
    { name: `${SYNCHRONOUS}: p99`, unit: 'ms', better: 'lower' },
    { name: `${SYNCHRONOUS}: server CPU`, unit: 'us', better: 'lower' },
    { name: `${SYNCHRONOUS}: client CPU`, unit: 'us', better: 'lower' },
    { name: EMBEDDED, unit: '/s', better: 'higher' },
    { name: CATCH_UP, unit: '/s', better: 'higher', target: 'ratio >= 10' },
  ],
  once: { name: 'copy', measure: measureCopy },
};
