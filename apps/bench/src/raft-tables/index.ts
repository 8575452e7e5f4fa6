/**
 * Tables in a Raft group: three processes with default options and fsync, and one client. The peer is the
 * same group with its indexes written by hand. `--large` builds an index and expires records under load.
 */
import type { Bench, Measure } from '../bench.ts';
import { measureLarge } from './large.ts';
import { CALLS } from './workload.ts';

export const bench: Bench = {
  package: 'raft-tables',
  ours: 'ours',
  peers: ['by-hand'],
  measures: CALLS.map((name): Measure => ({ name, unit: '/s', better: 'higher' })),
  settings: { records: '1000000' },
  instead: { large: ({ folder, settings }) => measureLarge(folder, Number(settings.records)) },
};
