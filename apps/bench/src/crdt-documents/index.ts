/**
 * Compares document libraries on two replicas of a list of 10,000 todos: edits, moves, merges,
 * saving and loading. Times are process CPU. Memory is heap plus array buffers after garbage
 * collection, and excludes WebAssembly memory.
 */
import type { Bench } from '../bench.ts';

export const bench: Bench = {
  package: 'crdt-documents',
  ours: 'ours',
  peers: ['yjs', 'loro', 'automerge'],
  measures: [
    { name: '10,000 todos in one transaction', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: '1,000 edited one by one', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: '1,000 moved one by one', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: '1,000 edits of each merged', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: 'bytes sent for them', unit: 'bytes', better: 'lower', target: 'ratio >= 1' },
    { name: '1,000 moves of each merged', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: 'saved', unit: 'bytes', better: 'lower', target: 'ratio >= 1' },
    { name: 'loaded and read', unit: 'ms', better: 'lower', target: 'ratio >= 1' },
    { name: 'memory held', unit: 'MB', better: 'lower', target: 'ratio >= 1' },
  ],
};
