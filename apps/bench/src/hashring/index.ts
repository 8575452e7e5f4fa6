/**
 * Placements beside the rings of npm: `hashring`, which most take; `node-hashring`, the quickest
 * that gives a key the same node in every process; `consistent-hash`, which draws its points at
 * random, so that no two processes agree.
 */
import type { Bench, Measure } from '../bench.ts';
import { growth } from './growth.ts';

function cost(name: string, unit: string, target?: Measure['target'], against?: string): Measure {
  return { name, unit, better: 'lower', target, against };
}

export const bench: Bench = {
  package: 'hashring',
  ours: 'ours',
  peers: ['hashring', 'node-hashring', 'consistent-hash'],
  settings: { nodes: '100' },
  measures: [
    cost('README: the owner among 3 nodes', 'CPU ns', 'ratio >= 1.4', 'consistent-hash'),
    cost('README: two replicas among 3 nodes', 'CPU ns', 'ratio >= 1.4', 'consistent-hash'),
    cost(
      'README: the owner of a Cyrillic key among 3 nodes',
      'CPU ns',
      'ratio >= 0.8',
      'consistent-hash',
    ),
    cost('README: a ring of 3 nodes is made', 'CPU ms'),
    cost('README: a fourth node joins', 'CPU ms'),
    cost('a. look-up, HashRing', 'CPU ns', 'ratio >= 10', 'hashring'),
    cost('b. look-up, Maglev', 'CPU ns', 'ratio >= 20', 'hashring'),
    cost('c. look-up, HashRing beside the quickest peer', 'CPU ns', 'ratio >= 1', 'node-hashring'),
    cost('d. a ring of 1,000 nodes is made', 'CPU ms', 'ratio >= 1'),
    cost('e. one of 1,000 nodes leaves a ring', 'CPU ms', 'ratio >= 0.5', 'node-hashring'),
    cost('f. keys on the busiest node', 'x the mean'),
  ],
  instead: { growth },
};
