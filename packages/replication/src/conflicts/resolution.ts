/** Conflict resolution: how states of a key are joined, written and presented to a reader. */

import { syncFunction, type Validator, validator } from '@ds/internal';
import { type Entry, KvError } from '@ds/kv';
import {
  compareDots,
  contextOf,
  type Dot,
  type KeyState,
  type Sibling,
  valuesOf,
} from './key-state.ts';
import { formatVersion } from './version.ts';

/** A conflict policy that combines concurrent values. */
export interface Merge {
  /**
   * Combines two values. Must be synchronous, associative, commutative and idempotent, the same on
   * all nodes, and must not modify its arguments.
   */
  merge(a: Uint8Array, b: Uint8Array): Uint8Array;
}

/**
 * How concurrent writes of a key [resolve](../../docs/leaderless.md#conflicts): they are all kept,
 * decided by hybrid timestamp, or merged.
 */
export type Conflicts = 'siblings' | 'last-wins' | Merge;

export const CONFLICTS: Validator<Conflicts> = /* @__PURE__ */ validator(
  `'siblings', 'last-wins' or an object with a synchronous merge()`,
  (value) =>
    value === 'siblings' ||
    value === 'last-wins' ||
    syncFunction.accepts((value as Merge | null)?.merge),
);

export class Resolution {
  readonly kind: 'siblings' | 'last-wins' | 'merge';
  readonly #merge: Merge | undefined;

  constructor(conflicts: Conflicts) {
    this.kind = typeof conflicts === 'string' ? conflicts : 'merge';
    this.#merge = typeof conflicts === 'string' ? undefined : conflicts;
  }

  /** The least upper bound: associative, commutative and idempotent. */
  join(a: KeyState, b: KeyState): KeyState {
    if (a.vector.length === 0) return b;
    if (b.vector.length === 0) return a;
    if (this.kind === 'last-wins') return compareDots(a.vector[0]!, b.vector[0]!) >= 0 ? a : b;
    const siblings: Sibling[] = [];
    for (const ours of a.siblings) {
      const theirs = b.siblings.find((each) => compareDots(each, ours) === 0);
      if (theirs !== undefined) siblings.push(ours.value === undefined ? theirs : ours);
      else if (!this.knows(b, ours)) siblings.push(ours);
    }
    for (const theirs of b.siblings) if (!this.knows(a, theirs)) siblings.push(theirs);
    return { vector: joinVectors(a.vector, b.vector), siblings: siblings.sort(compareDots) };
  }

  /** Whether `state` lists or supersedes the write at `dot`. */
  knows(state: KeyState, dot: Dot): boolean {
    return state.vector.some(({ writer, stamp }) => writer === dot.writer && stamp >= dot.stamp);
  }

  /** Adds a put, or a delete if `value` is undefined. `dot` must be later than all of `state`. */
  write(state: KeyState, dot: Dot, value: Uint8Array | undefined): KeyState {
    const added = value === undefined ? [] : [{ writer: dot.writer, stamp: dot.stamp, value }];
    if (this.kind === 'last-wins') return { vector: [dot], siblings: added };
    // A delete has a dot too, or the remaining siblings would keep their former version.
    return { vector: joinVectors(state.vector, [dot]), siblings: [...state.siblings, ...added] };
  }

  /** What a reader sees. The entry shares no memory with `state`. */
  entry(key: Uint8Array, state: KeyState): Entry | undefined {
    const values = valuesOf(state).map((value) => new Uint8Array(value));
    if (values.length === 0) return undefined;
    const version = formatVersion(key, contextOf(state));
    if (values.length === 1) return { key, value: values[0]!, version };
    if (this.kind === 'merge') return { key, value: this.fold(key, values), version };
    return { key, value: values.at(-1)!.slice(), version, siblings: values };
  }

  /** @throws {KvError} `KV_INVALID_VALUE` if the merge function fails */
  fold(key: Uint8Array, values: readonly Uint8Array[]): Uint8Array {
    try {
      return values.reduce((a, b) => {
        const merged = this.#merge!.merge(a, b);
        if (merged instanceof Uint8Array) return merged;
        throw new TypeError(`merge must return a Uint8Array, got ${typeof merged}`);
      });
    } catch (cause) {
      const message = `the merge function failed: ${String(cause)}; write only values it accepts`;
      throw new KvError('KV_INVALID_VALUE', message, { cause, key });
    }
  }
}

function joinVectors(a: readonly Dot[], b: readonly Dot[]): Dot[] {
  const joined: Dot[] = [];
  let i = 0;
  let j = 0;
  while (i < a.length || j < b.length) {
    const ours = a[i];
    const theirs = b[j];
    if (theirs === undefined || (ours !== undefined && ours.writer < theirs.writer)) {
      joined.push(a[i++]!);
    } else if (ours === undefined || theirs.writer < ours.writer) {
      joined.push(b[j++]!);
    } else {
      joined.push(ours.stamp >= theirs.stamp ? ours : theirs);
      i += 1;
      j += 1;
    }
  }
  return joined;
}
