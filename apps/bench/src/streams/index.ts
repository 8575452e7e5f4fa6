/** Compares windowed counts with a plain loop over a `Map`, and hopping with tumbling windows. */
import type { Bench } from '../bench.ts';
import { ROWS } from './load.ts';

const cost = { unit: 'CPU ns/event', better: 'lower' } as const;

export const bench: Bench = {
  package: 'streams',
  ours: 'ours',
  peers: ['plain-loop', 'tumbling'],
  measures: [
    { name: ROWS.hourly, ...cost, target: 'ratio >= 0.2' },
    { name: ROWS.overlap4, ...cost, target: 'ratio >= 0.5' },
    { name: ROWS.overlap24, ...cost, target: 'ratio >= 0.5' },
  ],
};
