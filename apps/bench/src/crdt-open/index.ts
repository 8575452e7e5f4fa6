/**
 * The first open of a `Document` in a fresh process, along the paths that users take, against Yjs. An open
 * includes reading the content and one edit. `--scale` multiplies each document and its history.
 *
 * Yjs is shown at its best: one merged update, and no provider or protocol around it.
 */
import type { Bench, Measure } from '../bench.ts';

const JOINED = ['paper', 'svelte', 'story', 'note', 'article', 'todos', 'shapes'];

/** A row's name is its document and one of these, so that `--rows` can select documents. */
export const PATHS = {
  load: 'Document.load',
  openDocument: 'openDocument',
  server: 'load on a server',
  join: 'join a room',
  bytes: 'bytes of a join',
  Chromium: 'open in Chromium',
} as const;

function row(document: string, path: keyof typeof PATHS, ratio?: number): Measure {
  return {
    name: `${document}: ${PATHS[path]}`,
    unit: path === 'bytes' ? 'kB' : 'ms',
    better: 'lower',
    ...(ratio !== undefined && { target: `ratio >= ${ratio}` }),
  };
}

export const bench: Bench = {
  package: 'crdt-open',
  ours: 'ours',
  peers: ['yjs'],
  settings: { scale: '1' },
  keepsData: true,
  measures: [
    ...(['load', 'openDocument', 'server'] as const).map((path) => row('paper', path, 4)),
    ...JOINED.map((name) => row(name, 'join', 2)),
    row('memo', 'join'),
    ...[...JOINED, 'memo'].map((name) => row(name, 'bytes', 1)),
    row('paper', 'Chromium', 2),
    row('story', 'Chromium', 1.3),
  ],
};
