/**
 * The first open of a `Document` in a fresh process, along the paths that users take, against Yjs. An open
 * includes reading the content and one edit. `--scale` multiplies each document and its history.
 *
 * Yjs is shown at its best: one merged update, and no provider or protocol around it.
 */
import type { Bench, Measure } from '../bench.ts';

const JOINED = ['paper', 'svelte', 'story', 'note', 'article', 'todos', 'shapes'];

function row(name: string, unit: string, ratio: number): Measure {
  return { name, unit, better: 'lower', target: `ratio >= ${ratio}` };
}

export const bench: Bench = {
  package: 'crdt-open',
  ours: 'ours',
  peers: ['yjs'],
  settings: { scale: '1' },
  keepsData: true,
  measures: [
    ...['load', 'openDocument', 'server'].map((path) => row(`${path}, paper`, 'ms', 4)),
    ...JOINED.map((name) => row(`join, ${name}`, 'ms', 2)),
    { name: 'join, memo', unit: 'ms', better: 'lower' },
    ...[...JOINED, 'memo'].map((name) => row(`bytes, ${name}`, 'kB', 1)),
    row('Chromium, paper', 'ms', 2),
    row('Chromium, story', 'ms', 1.3),
  ],
};
