/**
 * Compares our engines with LevelDB (classic-level), all through `abstract-level`, on the workloads
 * of the LSM benchmark.
 */
import type { Bench, Measure } from '../bench.ts';

const LEVEL = 'classic-level';

/** The targets are 0.6 times those of the bare engine. */
function cost(name: string, target: Measure['target']): Measure {
  return { name: `${name}, CPU`, unit: 'us/op', better: 'lower', against: LEVEL, target };
}

function rate(name: string, target: Measure['target']): Measure {
  return { name, unit: 'thousand/s', better: 'higher', against: LEVEL, target };
}

export const bench: Bench = {
  package: 'storage-level',
  ours: 'ours',
  peers: [LEVEL, 'btree'],
  settings: { records: '300000' },
  measures: [
    cost('a. sequential load', 'ratio >= 0.6'),
    cost('b. random load', 'ratio >= 0.5'),
    cost('c. get, hit', 'ratio >= 1.08'),
    cost('c. get, miss', 'ratio >= 2.4'),
    cost('d. scan, copies', 'ratio >= 1.8'),
    rate('e. durable puts, 1 writer', 'ratio >= 1'),
    rate('e. durable puts, 64 writers', 'ratio >= 2.4'),
  ],
};
