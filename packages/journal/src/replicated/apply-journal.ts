/**
 * The journal as a replicated state machine: the same command sequence produces the same journal on
 * every member.
 *
 * Retention and the purge of deleted streams run incrementally, one command per step, driven by the
 * client that requested them. If that client dies, the next deletion by any client resumes the
 * purge. Readers skip the deleted records in the meantime.
 */
import { argument, bytes } from '@ds/internal';
import type { Operation as Change, Transaction } from '@ds/storage';
import { prefixBounds } from '@ds/storage/internal';
import { Appender, readEnd } from '../embedded/appender.ts';
import { encodeCheckpoint, readCheckpoint } from '../embedded/checkpoints.ts';
import { clearDeleted, expireTombstones, pendingDeletions } from '../embedded/delete-stream.ts';
import { idKey, nameKey, SPACE } from '../embedded/keys.ts';
import { removeOldest, watermarkOf } from '../embedded/retention.ts';
import type { Gaps } from '../embedded/stream-index.ts';
import { checkpointConflict, JournalError } from '../errors.ts';
import type { CheckpointUpdate } from '../journal.ts';
import {
  type Command,
  decodeCommand,
  encodeConflict,
  encodeNumbers,
  type Operation,
} from './commands.ts';

const IDS_PER_STEP = 1_000;

/** The state machine's `apply`. It is deterministic, and a command that throws changes nothing. */
export function applyJournal(transaction: Transaction, command: Uint8Array): Uint8Array {
  argument('applyJournal: the command', command, bytes);
  try {
    return encodeNumbers(decide(transaction, decodeCommand(command)));
  } catch (error) {
    if (error instanceof JournalError && error.code === 'JOURNAL_CONFLICT') {
      return encodeConflict(error);
    }
    throw error;
  }
}

function decide(transaction: Transaction, command: Command): readonly number[] {
  const { now } = command;
  if ('operation' in command) return operate(transaction, command.operation, now);
  const appender = new Appender(transaction, readEnd(transaction));
  const { position, versions, added } = appender.append(command.writes, now);
  appender.finish();
  return [position, added, ...versions];
}

function operate(transaction: Transaction, operation: Operation, now: number): readonly number[] {
  switch (operation[0]) {
    case 'delete': {
      const appender = new Appender(transaction, readEnd(transaction));
      appender.deleteStream(operation[1], now, operation[2]);
      appender.finish();
      return [];
    }
    case 'clear':
      return clear(transaction, now, operation[1]);
    case 'retain': {
      const removal = removeOldest(transaction, operation[1], operation[2], now);
      change(transaction, removal.operations);
      const { length } = removal.positions;
      if (length > 0) noteRemoved(transaction, { removed: watermarkOf(operation[1], removal) });
      return [length];
    }
    case 'move':
      return [move(transaction, operation[1], operation[2])];
  }
}

/**
 * Moves a consumer's checkpoint.
 * @returns 0 on success. If the new checkpoint would be past the end of the journal, returns the
 * journal's last position plus 1.
 */
function move(transaction: Transaction, consumer: string, update: CheckpointUpdate): number {
  const { from, to } = update;
  const { position } = readEnd(transaction);
  if (to > position) return position + 1;
  const checkpoint = readCheckpoint(transaction, consumer);
  if (checkpoint !== from) throw checkpointConflict(consumer, from, checkpoint);
  const key = nameKey(SPACE.consumer, consumer);
  if (to === 0) transaction.delete(key);
  else transaction.put(key, encodeCheckpoint(update));
  return 0;
}

/**
 * Runs one step of purging or tombstone expiry.
 * @param from the cursor of the tombstone scan
 * @returns the number of changes (0 when done), and the next cursor
 */
function clear(transaction: Transaction, now: number, from: number): readonly number[] {
  for (const { list } of pendingDeletions(transaction, 1)) {
    const ids = { ...prefixBounds(idKey(list.id, '')), limit: IDS_PER_STEP };
    const keys = Array.from(transaction.range(ids), ({ key }) => key);
    for (const key of keys) transaction.delete(key);
    if (keys.length > 0) return [keys.length, from];
  }
  const cleared = clearDeleted(transaction);
  change(transaction, cleared);
  if (cleared.length > 0) return [cleared.length, from];
  const { operations, forgotten, next } = expireTombstones(transaction, now, from);
  change(transaction, operations);
  if (operations.length > 0) noteRemoved(transaction, { forgotten });
  return [operations.length, next];
}

function noteRemoved(transaction: Transaction, gaps: Partial<Gaps>): void {
  const appender = new Appender(transaction, readEnd(transaction));
  appender.remove(gaps);
  appender.finish();
}

function change(transaction: Transaction, changes: readonly Change[]): void {
  for (const each of changes) {
    if (each.type === 'put') transaction.put(each.key, each.value);
    else if (each.type === 'delete') transaction.delete(each.key);
    else {
      const { type, ...range } = each;
      const keys = Array.from(transaction.range(range), ({ key }) => key);
      for (const key of keys) transaction.delete(key);
    }
  }
}
