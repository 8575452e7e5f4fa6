/** Removes records from their batches and from the category index. */
import type { Operation, Reader } from '@ds/storage';
import { positionOf, runsAt } from './batch.ts';
import { lastNumber, nameKey, numberKey, SPACE } from './keys.ts';
import {
  CATEGORY,
  decodeBlock,
  encodeBlock,
  encodeList,
  type Gaps,
  readList,
} from './stream-index.ts';

/** One step of record removal. */
export interface Removal {
  readonly operations: Operation[];
  /** The positions of the removed records. */
  readonly positions: readonly number[];
}

/** Rewrites batches without the records. Call it once per commit: it reads committed state. */
export function removeRecords(store: Reader, addresses: readonly number[]): Operation[] {
  const doomed = new Set(addresses.map(positionOf));
  const operations = new Map<number, Operation>();
  for (const run of runsAt(
    store,
    [...addresses].sort((a, b) => a - b),
  )) {
    if (run === undefined || operations.has(run.batch.first)) continue;
    const key = numberKey(SPACE.records, run.batch.first);
    const value = run.batch.without(doomed);
    operations.set(
      run.batch.first,
      value === undefined ? { type: 'delete', key } : { type: 'put', key, value },
    );
  }
  return [...operations.values()];
}

/**
 * Removes records from their category's index list. An emptied list is deleted, because categories
 * can be as numerous and short-lived as streams.
 * @param gaps the new removal watermarks, which lagging readers check
 */
export function removeFromCategory(
  store: Reader,
  category: string | undefined,
  addresses: readonly number[],
  { removed = 0, forgotten = 0 }: Partial<Gaps> = {},
): Operation[] {
  const list = category === undefined ? undefined : readList(store, CATEGORY, category);
  if (category === undefined || list === undefined) return [];
  const operations: Operation[] = [];
  const doomed = new Set(addresses);
  const newest = new Set(list.newest);
  const blocks = new Map<number, number[]>();
  let last: readonly number[] = [];
  for (const address of addresses) {
    // Neighbours share a block, and a search in a transaction is costly.
    if (newest.has(address) || last.includes(address)) continue;
    const block = blockWith(store, list.id, address);
    if (block === undefined) continue;
    blocks.set(...block);
    last = block[1];
  }
  let emptied = 0;
  for (const [first, block] of blocks) {
    const key = numberKey(SPACE.categoryBlock, list.id, first);
    const kept = block.filter((address) => !doomed.has(address));
    if (kept.length > 0) operations.push({ type: 'put', key, value: encodeBlock(kept) });
    else {
      operations.push({ type: 'delete', key });
      emptied += 1;
    }
  }
  list.removed = Math.max(list.removed, removed);
  list.forgotten = Math.max(list.forgotten, forgotten);
  list.newest = list.newest.filter((address) => !doomed.has(address));
  const key = nameKey(SPACE.category, category);
  const isEmpty = list.newest.length === 0 && emptied === countBlocks(store, list.id, emptied + 1);
  if (isEmpty) return [...operations, { type: 'delete', key }];
  return [...operations, { type: 'put', key, value: encodeList(CATEGORY, list) }];
}

/** Counts a category's index blocks, up to `most`. */
function countBlocks(store: Reader, id: number, most: number): number {
  const prefix = numberKey(SPACE.categoryBlock, id, 0).subarray(0, -7);
  return [...store.range({ prefix, limit: most })].length;
}

/** Returns the category's index block that contains `address`, with its first position. */
function blockWith(store: Reader, id: number, address: number): [number, number[]] | undefined {
  const position = positionOf(address);
  const lte = numberKey(SPACE.categoryBlock, id, position);
  // A run of neighbours enters each further block at its start. A lookup then finds the block for a
  // fraction of the cost of a reverse scan, which seeks in every level of an LSM tree.
  const exact = store.get(lte);
  if (exact !== undefined) return [position, decodeBlock(exact)];
  const gte = numberKey(SPACE.categoryBlock, id, 0);
  for (const { key, value } of store.range({ gte, lte, reverse: true, limit: 1 })) {
    return [lastNumber(key), decodeBlock(value)];
  }
  return undefined;
}
