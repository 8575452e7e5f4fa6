/**
 * The journal as the state of a replicated machine: the same commands in the same order make the
 * same journal on every member.
 *
 * What would take long is done in steps, each a command of its own: removing old records, and
 * clearing away those of deleted streams. Whoever asked for it asks for the next step. If that one
 * dies, the next deletion by anybody goes on with what is left; readers pass over it meanwhile.
 */
import { argument, bytes } from '@ds/internal';
import { type Operation as Change, prefixBounds, type Transaction } from '@ds/storage';
import { Appender, readEnd } from '../embedded/appender.ts';
import { encodeCheckpoint, readCheckpoint } from '../embedded/checkpoints.ts';
import { clearDeleted, expireTombstones, pendingDeletions } from '../embedded/delete-stream.ts';
import { idKey, nameKey, SPACE } from '../embedded/keys.ts';
import { removeOldest } from '../embedded/retention.ts';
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

/** The machine's `apply`: depends on the two arguments alone. What it throws changes nothing. */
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
      appender.deleteStream(operation[1], now);
      appender.finish();
      return [];
    }
    case 'clear':
      return clear(transaction, now, operation[1]);
    case 'retain': {
      const removal = removeOldest(transaction, operation[1], operation[2], now);
      change(transaction, removal.operations);
      const { length } = removal.positions;
      if (length > 0) noteRemoved(transaction, { removed: removal.positions[length - 1]! });
      return [length];
    }
    case 'move':
      return [move(transaction, operation[1], operation[2])];
  }
}

/** @returns where the journal ends, if the checkpoint would lie behind that; else 0 */
function move(transaction: Transaction, follower: string, progress: CheckpointUpdate): number {
  const { from, to } = progress;
  const { position } = readEnd(transaction);
  if (to > position) return position + 1;
  const checkpoint = readCheckpoint(transaction, follower);
  if (checkpoint !== from) throw checkpointConflict(follower, from, checkpoint);
  const key = nameKey(SPACE.follower, follower);
  if (to === 0) transaction.delete(key);
  else transaction.put(key, encodeCheckpoint(progress));
  return 0;
}

/**
 * @param from where to look for deletions of long ago
 * @returns 0 when nothing is left to clear away, and where to look the next time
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
