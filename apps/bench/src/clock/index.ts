/**
 * Compares the logical clocks with Actual's hybrid clock, the vector clocks of thi.ng and mixu, and
 * uuidv7, and with a baseline: `Date.now()`, a loop over sixteen numbers, `crypto.randomUUID()`.
 *
 * Figures are millions of operations per CPU second on one thread.
 */
import type { Bench, Measure } from '../bench.ts';

function rate(name: string, target?: Measure['target'], against?: string): Measure {
  return { name, unit: 'million/CPU s', better: 'higher', target, against };
}

export const bench: Bench = {
  package: 'clock',
  ours: 'ours',
  peers: ['floor', 'actual-crdt', 'thi-ng-vclock', 'vectorclock', 'uuidv7'],
  measures: [
    rate('README: issue a timestamp as text'),
    rate('README: receive a timestamp as text'),
    rate('a. hybrid timestamp, real clock', 'ours >= 20'),
    rate('b. hybrid receipt, real clock'),
    rate('c. compare vectors of 16', 'ours >= 10'),
    rate('d. compare vectors of 16, each pair once'),
    rate('e. merge vectors of 16 in place'),
    rate('f. sortable id as text'),
  ],
};
