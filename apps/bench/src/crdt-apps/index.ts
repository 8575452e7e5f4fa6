/**
 * Compares `Document` with Yjs and Loro in four ordinary applications (applications.ts), and on the
 * recorded writing of a paper and of a story (paper.ts). `--size` multiplies the applications'
 * content, and `--history` their number of edits. Times are process CPU.
 */
import type { Bench, Measure, Target } from '../bench.ts';

function row(name: string, unit: string, target?: Target): Measure {
  return { name, unit, better: 'lower', target, against: 'yjs' };
}

function edits(application: string, ratio: number): Measure[] {
  return ['local', 'remote'].flatMap((side) => [
    row(`${application}, ${side} edit`, 'µs', `ratio >= ${ratio}`),
    row(`${application}, ${side} edit, cold`, 'µs'),
  ]);
}

export const bench: Bench = {
  package: 'crdt-apps',
  ours: 'ours',
  peers: ['yjs', 'loro'],
  slowPeers: ['loro'],
  settings: { size: '1', history: '1' },
  measures: [
    ...edits('todos', 1.2),
    ...edits('text', 2),
    ...edits('rich text', 2),
    ...edits('shapes', 0.2),
    ...edits('shapes at 1100', 1),
    ...edits('shapes added', 1),
    ...edits('one shape', 1.3),
    row('todos, open', 'ms', 'ratio >= 1.2'),
    row('shapes, open', 'ms', 'ratio >= 1.2'),
    row('text, open', 'ms', 'ratio >= 1'),
    row('rich text, open', 'ms', 'ratio >= 1'),
    row('paper, an update per edit', 'ms'),
    row('paper, first open', 'ms'),
    row('paper, warm open', 'ms'),
    row('paper, memory when opened', 'MB'),
    row('paper, join', 'kB', 'ratio >= 1'),
    row('story, first open', 'ms'),
    row('story, warm open', 'ms'),
  ],
};
