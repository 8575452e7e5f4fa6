/**
 * Normalizes range deletions to `[gte, lt)`, the form that the log and the memtable require.
 *
 * A missing lower bound becomes the empty key, which sorts first. A missing upper bound becomes a
 * key after the largest key that currently exists, which deletes the same keys.
 */
import { laterKey, successor } from '../bytes.ts';
import { halfOpen } from '../key-range.ts';
import type { Batch, DeleteRange, Operation } from '../key-value-store.ts';
import { asDeletion, isDeletion } from './deletion.ts';
import type { Memtable } from './memtable.ts';

/** The deletion of the keys in `[gte, lt)`. */
export interface BoundedRange {
  readonly type: 'deleteRange';
  /** The inclusive lower bound. */
  readonly gte: Uint8Array;
  /** The exclusive upper bound. */
  readonly lt: Uint8Array;
}

/** One change in a {@link BoundedBatch}. */
export type BoundedOperation = Exclude<Operation, DeleteRange> | BoundedRange;
/**
 * A batch whose range deletions have both bounds, as logs and memtables need; see {@link bounded}.
 */
export type BoundedBatch = readonly BoundedOperation[];

export const FIRST_KEY: Uint8Array = new Uint8Array(0);

/**
 * Normalizes every range deletion in `batch`. `endOfKeys` must return a key after all existing
 * keys.
 */
export function bounded(batch: Batch, endOfKeys: () => Uint8Array): BoundedBatch {
  for (const operation of batch) {
    if (isBounded(operation)) continue;
    const normalized = withBounds(batch, endOfKeys());
    return isDeletion(batch) ? asDeletion(normalized) : normalized;
  }
  return batch as BoundedBatch;
}

/** Applies a batch to a memtable, with one sequence number for each operation. */
export function insertBatch(
  memtable: Memtable,
  batch: BoundedBatch,
  firstSequence: number,
  newestSnapshot: number,
): void {
  for (let i = 0; i < batch.length; i += 1) {
    const operation = batch[i]!;
    const sequence = firstSequence + i;
    if (operation.type === 'put') memtable.insert(sequence, operation.key, operation.value);
    else if (operation.type === 'delete') memtable.insert(sequence, operation.key, undefined);
    else memtable.deleteRange(sequence, operation.gte, operation.lt, newestSnapshot);
  }
}

function isBounded(operation: Operation): operation is BoundedOperation {
  if (operation.type !== 'deleteRange') return true;
  const { gte, lt, prefix } = operation;
  return gte !== undefined && lt !== undefined && prefix === undefined;
}

function withBounds(batch: Batch, endOfKeys: Uint8Array): BoundedBatch {
  let end = endOfKeys;
  return batch.map((operation): BoundedOperation => {
    if (operation.type === 'put') end = laterKey(end, successor(operation.key));
    if (isBounded(operation)) return operation;
    const { lower = FIRST_KEY, upper = end } = halfOpen(operation as DeleteRange);
    return { type: 'deleteRange', gte: lower, lt: upper };
  });
}
