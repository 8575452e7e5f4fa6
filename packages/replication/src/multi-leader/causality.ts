/**
 * The rules of causal replication, without I/O.
 *
 * A write is identified by a dot: a writer id and a timestamp. A leader takes a new writer id at
 * every start, so a lost or restored disk never reuses a dot. Each leader has one version vector
 * for all its keys. If the vector covers a write and the value is not stored, it was overwritten or
 * deleted. Deletes therefore need no tombstones, as in an optimized OR-Set.
 *
 * Invariant: a leader that has a change also has all its causes. The causes of a change are all the
 * changes that its writer had when it wrote it.
 */
import { compareDots, type Dot } from '../conflicts/key-state.ts';

/** The position of a write in its writer's history. */
export interface Origin extends Dot {
  /** The id of the writer's disk, which outlives restarts. */
  readonly replica: number;
  /** Counts the writer's changes from 1. */
  readonly sequence: number;
}

/** The latest change of each writer. It implies all earlier ones and their causes. */
export type Vector = Pick<ReadonlyMap<number, Origin>, 'get'>;

export interface Value extends Dot {
  readonly value: Uint8Array;
}

export interface Change extends Origin {
  /** The engine key, including its table. */
  readonly key: Uint8Array;
  readonly replaces: readonly Dot[];
  /** Undefined for a delete. */
  readonly value: Uint8Array | undefined;
}

export function originOf({ writer, replica, sequence, stamp }: Origin): Origin {
  return { writer, replica, sequence, stamp };
}

export function covers(vector: Vector, dot: Dot): boolean {
  return (vector.get(dot.writer)?.stamp ?? -1) >= dot.stamp;
}

export function coversAll(vector: Vector, dots: Iterable<Dot>): boolean {
  for (const dot of dots) if (!covers(vector, dot)) return false;
  return true;
}

/** Raises `vector` to cover `origins`, and returns whether it changed. */
export function extend(vector: Map<number, Origin>, origins: Iterable<Origin>): boolean {
  let hasChanged = false;
  for (const each of origins) {
    if (covers(vector, each)) continue;
    vector.set(each.writer, originOf(each));
    hasChanged = true;
  }
  return hasChanged;
}

export function vectorOf(origins: Iterable<Origin>): Map<number, Origin> {
  const vector = new Map<number, Origin>();
  extend(vector, origins);
  return vector;
}

/** The number of changes that `ours` has and `theirs` lacks. */
export function surplus(ours: ReadonlyMap<number, Origin>, theirs: Vector): number {
  let count = 0;
  for (const { writer, sequence } of ours.values()) {
    count += Math.max(0, sequence - (theirs.get(writer)?.sequence ?? 0));
  }
  return count;
}

function includes(dots: readonly Dot[], dot: Dot): boolean {
  return dots.some((each) => compareDots(each, dot) === 0);
}

/** The values of a key after `change`, whose causes must have been applied. */
export function applyChange(values: readonly Value[], change: Change): Value[] {
  const { writer, stamp, value, replaces } = change;
  const kept = values.filter((each) => !includes(replaces, each));
  if (value !== undefined) kept.push({ writer, stamp, value });
  return kept.sort(compareDots);
}

/** Joins two leaders' values of a key. A value survives unless one of them has superseded it. */
export function joinValues(
  ours: readonly Value[],
  ourVector: Vector,
  theirs: readonly Value[],
  theirVector: Vector,
): Value[] {
  return [
    ...ours.filter((each) => includes(theirs, each) || !covers(theirVector, each)),
    ...theirs.filter((each) => !includes(ours, each) && !covers(ourVector, each)),
  ].sort(compareDots);
}
