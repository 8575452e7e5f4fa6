/**
 * Compares ProseMirror bindings: the CPU time of a keystroke in a 100-page document, and the text
 * that survives random concurrent editing. Both run real editor views on jsdom. The rows of growth.ts
 * and tables.ts have no DOM.
 */
import type { Bench } from '../bench.ts';
import { GROWTH_ROWS } from './growth.ts';
import { TABLE_ROWS } from './tables.ts';

export const bench: Bench = {
  package: 'prosemirror',
  ours: 'ours',
  peers: ['y-prosemirror'],
  keepsData: true,
  measures: [
    ...[...GROWTH_ROWS, ...TABLE_ROWS].map(
      (name) => ({ name, unit: 'ms', better: 'lower' }) as const,
    ),
    { name: 'local keystroke', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: 'remote keystroke', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: 'local Enter', unit: 'ms', better: 'lower', target: 'ratio >= 0.8' },
    { name: 'remote Enter', unit: 'ms', better: 'lower', target: 'ratio >= 0.8' },
    { name: 'sessions without an exception', unit: '%', better: 'higher', target: 'ours >= 100' },
    { name: 'sessions that converge', unit: '%', better: 'higher', target: 'ours >= 100' },
    { name: 'sessions without lost text', unit: '%', better: 'higher', target: 'ours >= 100' },
    {
      name: 'sessions without duplicated text',
      unit: '%',
      better: 'higher',
      target: 'ours >= 100',
    },
  ],
};
