/**
 * Retention: removes the oldest records of a stream that exceed its limits, but none that a
 * consumer has yet to read. The newest record always stays, so that the stream keeps its version.
 */
import type { Operation, Reader } from '@ds/storage';
import { isCompacted, type Retention } from '../journal.ts';
import { categoryOf } from '../validate.ts';
import { addressOf, runsAt } from './batch.ts';
import { leastCheckpoint } from './checkpoints.ts';
import { idKey, nameKey, numberKey, SPACE } from './keys.ts';
import { type Removal, removeFromCategory, removeRecords } from './remove-records.ts';
import { addressesIn, encodeList, firstOfBlock, readList, STREAM } from './stream-index.ts';

/** Records removed per commit. */
const RECORDS_PER_STEP = 1_000;

/** Returns the next step. It has no operations when there is nothing left to remove. */
export function removeOldest(
  store: Reader,
  stream: string,
  { maxRecords = Infinity, maxBytes = Infinity, maxAgeMs = Infinity, fromVersion = 1 }: Retention,
  now: number,
): Removal {
  const list = readList(store, STREAM, stream);
  const positions: number[] = [];
  const operations: Operation[] = [];
  if (list === undefined) return { operations, positions };
  const addresses: number[] = [];
  const category = categoryOf(stream);
  const readByAll = leastCheckpoint(store, category);
  const part = { after: list.removed, before: list.length, reverse: false };
  search: for (const run of runsAt(store, addressesIn(store, STREAM, list, part))) {
    const { batch, from, to } = run!;
    for (let index = from; index <= to; index += 1) {
      const position = batch.positionAt(index);
      const isWithinLimits =
        list.length - list.removed <= maxRecords &&
        list.bytes <= maxBytes &&
        list.removed + 1 >= fromVersion &&
        now - batch.recordedAt <= maxAgeMs;
      if (isWithinLimits || position > readByAll || addresses.length === RECORDS_PER_STEP) {
        break search;
      }
      positions.push(position);
      addresses.push(addressOf(position, batch.first));
      list.removed += 1;
      list.bytes -= batch.sizeAt(index);
      const id = batch.idAt(index);
      if (id !== undefined) operations.push({ type: 'delete', key: idKey(list.id, id) });
    }
  }
  if (positions.length === 0) return { operations, positions };
  operations.push(
    ...removeRecords(store, addresses),
    ...removeFromCategory(store, category, addresses, { removed: positions.at(-1)! }),
    { type: 'put', key: nameKey(SPACE.stream, stream), value: encodeList(STREAM, list) },
    {
      type: 'deleteRange',
      gte: numberKey(SPACE.streamBlock, list.id, 0),
      lt: numberKey(SPACE.streamBlock, list.id, firstOfBlock(list.removed)),
    },
  );
  return { operations, positions };
}

/** The position below which a step of retention makes readers of all records fail, or 0. */
export function watermarkOf(stream: string, { positions }: Removal): number {
  return isCompacted(stream) ? 0 : (positions.at(-1) ?? 0);
}
