/**
 * Compares two room servers that share a journal on PostgreSQL with two Hocuspocus servers that use
 * its Redis and database extensions. It reads CPU times from Linux's /proc.
 */
import type { Bench } from '../bench.ts';

export const bench: Bench = {
  package: 'crdt-rooms',
  ours: 'ours',
  peers: ['hocuspocus'],
  keepsData: true,
  settings: { rooms: '100', seconds: '10' },
  measures: [
    { name: 'lone keystroke, median delay', unit: 'ms', better: 'lower' },
    {
      name: 'lone keystroke, in bare commits',
      unit: 'times',
      better: 'lower',
      target: 'ours <= 3',
    },
    { name: 'typing, edits', unit: 'per CPU s', better: 'higher', target: 'ratio >= 2' },
    { name: 'typing, edits without the databases', unit: 'per CPU s', better: 'higher' },
    { name: 'typing, median delay', unit: 'ms', better: 'lower' },
    { name: 'typing, 99th percentile delay', unit: 'ms', better: 'lower' },
    { name: 'saturated, edits', unit: 'per s', better: 'higher' },
    { name: 'saturated, edits by CPU', unit: 'per CPU s', better: 'higher', target: 'ratio >= 2' },
    { name: 'memory of open rooms', unit: 'MB', better: 'lower' },
  ],
};
