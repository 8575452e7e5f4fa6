/**
 * Sagas of three empty steps, each durable before the next begins, and the order of the README.
 *
 * DBOS uses a private PostgreSQL on the same disk, and is skipped if PostgreSQL is not installed.
 * Bare SQLite is a hand-written minimum: four rows per saga with group commit. Five raw syncs bound
 * the latency of one saga on this disk. Two more peers run only if `--peers` names them: `builder`,
 * for the rows of functions, and `release`, which runs the same sagas on an earlier release.
 * `--timeouts` measures the cost of timeouts on PostgreSQL instead (timeouts.ts).
 */
import type { Bench, Measure } from '../bench.ts';
import { README_ROWS } from './load.ts';
import { findPrograms } from './postgres.ts';

const perSecond = { unit: '1/s', better: 'higher' } as const;
const latency = { unit: 'ms', better: 'lower' } as const;

const measures: readonly Measure[] = [
  { name: 'a. sagas, 64 in flight', ...perSecond, target: 'ratio >= 40', against: 'dbos' },
  {
    name: 'b. the same beside bare rows',
    ...perSecond,
    target: 'ratio >= 0.8',
    against: 'bare-sqlite',
  },
  {
    name: 'c. one saga alone, p50, beside five syncs',
    ...latency,
    target: 'ratio >= 0.77',
    against: 'five-syncs',
  },
  {
    name: 'd. 64 in flight, both on PostgreSQL',
    ...perSecond,
    target: 'ratio >= 6',
    against: 'dbos',
  },
  {
    name: 'e. CPU time of 10,000 steps, of 1,000',
    unit: 'x',
    better: 'lower',
    target: 'ours <= 12',
  },
  { name: 'f. functions, 64 in flight', ...perSecond, target: 'ratio >= 0.8', against: 'builder' },
  { name: 'g. functions, both on PostgreSQL', ...perSecond, target: 'ratio >= 4', against: 'dbos' },
  ...README_ROWS.map((name) => ({ name, ...perSecond })),
];

export const bench: Bench = {
  package: 'saga',
  ours: 'ours',
  peers: [
    ...(findPrograms() === undefined ? [] : ['dbos']),
    'bare-sqlite',
    'five-syncs',
    'builder',
    'release',
  ],
  slowPeers: ['builder', 'release'],
  settings: { checkout: '' },
  measures,
  instead: {
    timeouts: async (context) => (await import('./timeouts.ts')).measureTimeouts(context),
  },
};
