/** Conflict resolution by a state-based CRDT. */
import { decode, encode, type Lattice } from '@ds/crdt';
import { argument, object } from '@ds/internal';
import type { Merge } from './resolution.ts';

/** The `conflicts` option for values that are `encode(type, state)`, of states or deltas. */
export function crdtMerge<State>(type: Lattice<State>): Merge {
  argument('crdtMerge: the type', type, object<Lattice<State>>('a CRDT', 'join', 'read', 'write'));
  return { merge: (a, b) => encode(type, type.join(decode(type, a), decode(type, b))) };
}
