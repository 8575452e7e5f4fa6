/** Tables on the B+tree, against SQLite with the same indexes, hand-written indexes and the LSM tree. */
import type { Bench, Measure } from '../bench.ts';
import { measureUpkeep } from './upkeep.ts';
import { ROWS, SETTINGS } from './workload.ts';

function rate(name: string, target?: Measure['target'], against = 'sqlite'): Measure {
  return { name, unit: 'thousand/s', better: 'higher', target, against };
}

export const bench: Bench = {
  package: 'storage-tables',
  ours: 'ours',
  peers: ['sqlite', 'by-hand', 'storage-lsm'],
  settings: SETTINGS,
  instead: { upkeep: measureUpkeep },
  measures: [
    rate(ROWS.insert, 'ratio >= 1.2'),
    rate(ROWS.update, 'ratio >= 1.5'),
    rate(ROWS.byKey, 'ratio >= 2'),
    rate(ROWS.byUnique, 'ratio >= 2'),
    rate(ROWS.page, 'ratio >= 0.91', 'by-hand'),
    rate(ROWS.build),
  ],
};
