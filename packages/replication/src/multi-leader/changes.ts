/**
 * How changes enter and leave a replica: local writes, received batches, and reads of the log.
 *
 * Invariant: each change is applied once, after its causes. No clock can make a leader refuse one.
 */
import type { Dot } from '../conflicts/key-state.ts';
import {
  type Change,
  covers,
  coversAll,
  type Origin,
  type Value,
  type Vector,
} from './causality.ts';
import { BlockWriter, corrupt, DATA, decodeBlock, keyError, LOG, numberedKey } from './format.ts';
import { type Replica, sizeOf } from './replica.ts';

export interface Mutation {
  /** The engine key. */
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /** Undefined if the caller named no version. The replica must have received these writes. */
  readonly replaces: readonly Dot[] | undefined;
}

/** The segments that one request may scan. */
const MAX_SCANNED_SEGMENTS = 1024;

/** Executes a write on this leader, and resolves when it is durable. */
export function issue(replica: Replica, mutation: Mutation): Promise<Origin> {
  const { resolution, settings } = replica;
  const { key } = mutation;
  const kind = key[0] === DATA ? resolution.kind : 'last-wins';
  const check = (_: Uint8Array, values: readonly Value[]): void => {
    if (values.length > settings.maxSiblings || sizeOf(values) > 4 * settings.batchBytes) {
      const problem = `${values.length} siblings of ${sizeOf(values)} bytes exceed the limit`;
      throw keyError('KV_TOO_LARGE', key, `${problem}; read the key and write with replaces`);
    }
    replica.check(key, values);
  };
  return replica.write(
    (transaction) => {
      const current = transaction.get(key);
      let { value, replaces = value === undefined ? current : [] } = mutation;
      if (kind === 'last-wins') replaces = current;
      if (kind === 'merge' && value !== undefined) {
        // A value that cannot be merged would stop replication at its first conflict.
        replica.fold(key, [{ value }, { value }]);
        const isFull = sizeOf(current) > 2 * settings.batchBytes;
        if (mutation.replaces === undefined && (isFull || current.length >= settings.maxSiblings)) {
          value = replica.fold(key, [...current, { value }]);
          replaces = current;
          if (value.length > 2 * settings.batchBytes) {
            throw keyError(
              'KV_TOO_LARGE',
              key,
              `its merged value has ${value.length} bytes; split it`,
            );
          }
        }
      }
      const change = { ...replica.nextOrigin(transaction), key, replaces, value };
      transaction.add(change, check);
      return change;
    },
    mutation.value === undefined || key[0] !== DATA,
  );
}

/** Applies a neighbor's changes in order, skips duplicates, and stops at the first refused one. */
export async function receive(replica: Replica, changes: readonly Change[]): Promise<void> {
  const isGrowth = (change: Change): boolean =>
    change.value !== undefined && change.key[0] === DATA && !covers(replica.vector, change);
  const firstPut = changes.findIndex(isGrowth);
  // A full disk still takes the deletes that precede the first put.
  if (firstPut > 0 && replica.space.isFull) await receive(replica, changes.slice(0, firstPut));
  return replica.write((transaction) => {
    for (const change of changes) {
      if (covers(transaction.vector, change)) continue;
      if (change.sequence !== (transaction.vector.get(change.writer)?.sequence ?? 0) + 1) {
        throw corrupt(`change ${change.sequence} of writer ${change.writer} follows a gap`);
      }
      transaction.add(change, replica.check);
    }
  }, firstPut < 0);
}

/**
 * Reads the next changes that the vector `theirs` lacks, starting at the log segment `cursor`, and
 * returns them with the next cursor. The log is in the order in which this leader applied the
 * changes, so each follows its causes. Returns undefined if some of the missing changes were
 * already trimmed, in which case the peer needs a snapshot.
 */
export function readLog(
  replica: Replica,
  theirs: Vector,
  cursor: number,
): [block: Uint8Array, cursor: number] | undefined {
  const { store, batchBytes } = replica.settings;
  const { logStart, logEnd } = replica.metadata;
  const isLevel = coversAll(theirs, replica.versions.frontier);
  if (!isLevel && !coversAll(theirs, replica.floor.values())) return undefined;
  const block = new BlockWriter();
  let next = isLevel ? logEnd : Math.max(cursor, logStart);
  const end = Math.min(logEnd, next + MAX_SCANNED_SEGMENTS);
  for (
    let bytes = 0;
    next < end && block.length < batchBytes && bytes < 8 * batchBytes;
    next += 1
  ) {
    const segment = store.get(numberedKey(LOG, next));
    for (const change of decodeBlock(segment)) if (!covers(theirs, change)) block.add(change);
    bytes += segment!.length;
  }
  return [block.take(), next];
}
