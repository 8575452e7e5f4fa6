/** What a short program pays to import a library, and to read one key from a store. */
import type { Bench, Measure, Target } from '../bench.ts';

function cpuTime(name: string, target?: Target): Measure {
  return { name, unit: 'CPU ms', better: 'lower', target };
}

export const bench: Bench = {
  package: 'start-up',
  ours: 'ours',
  peers: ['classic-level', 'lmdb', 'lru-cache', 'rate-limiter-flexible'],
  keepsData: true,
  measures: [
    cpuTime('LSM tree: import', 'ratio >= 0.8'),
    cpuTime('LSM tree: run', 'ratio >= 0.45'),
    cpuTime('LSM tree: read-only run'),
    cpuTime('B+tree: import', 'ratio >= 1.8'),
    cpuTime('B+tree: run', 'ratio >= 0.65'),
    cpuTime('B+tree: read-only run', 'ratio >= 1'),
    cpuTime('cache: import', 'ratio >= 0.45'),
    cpuTime('limiter: import', 'ratio >= 3'),
  ],
};
