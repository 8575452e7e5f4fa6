/**
 * Keeps a restored journal from giving the positions of lost records to new ones.
 *
 * A restore skips a range of positions, and stores that range. A cursor in it belongs to a lost record,
 * so its reader fails with `isHistoryLost`. postgres/rollback-detection.ts has the same rule.
 *
 * Only the program that restores writes a range, before any other process has the state. Appends merely
 * continue at the stored end, so the members of a replicated journal need not know of ranges to agree.
 */
import { unusedNumber } from '@ds/internal';
import type { Reader } from '@ds/storage';
import { ByteReader, ByteWriter } from '@ds/storage/internal';
import { encodeEnd, type JournalKeys, readEnd } from './appender.ts';
import { JOURNAL_KEY, LOST_POSITIONS_KEY } from './keys.ts';

/** An event that may have lost the newest records. */
export interface Restore {
  /** Tells it from other restores of this journal, as the id of a new Raft group does. */
  readonly id: number;
  readonly nowMs: number;
}

/** An address has eight more bits than a position, and must be a safe integer (batch.ts). */
const MAX_POSITION = 2 ** 45;
const POSITIONS_PER_MS = 16;
/** As on PostgreSQL. The fencing tokens of `@ds/broker` rely on it. */
const MIN_GAP = 2 ** 20;
const NOTHING = new Uint8Array(0);

/** Does nothing if `restore` has skipped its range already. */
export function skipLostPositions(
  keys: Pick<JournalKeys, 'get' | 'put'>,
  { id, nowMs }: Restore,
): void {
  if (lostRanges(keys).some((range) => range.id === id)) return;

  const end = readEnd(keys);
  const counter = { last: end.position + MIN_GAP, perMs: POSITIONS_PER_MS, max: MAX_POSITION };
  const before = unusedNumber(counter, nowMs).number;

  const writer = new ByteWriter();
  writer.append(keys.get(LOST_POSITIONS_KEY) ?? NOTHING);
  for (const field of [id, end.position, before]) writer.varint(field);
  keys.put(LOST_POSITIONS_KEY, writer.copy());
  keys.put(JOURNAL_KEY, encodeEnd({ ...end, position: before }));
}

/** The last skipped position is none, so that a read `after: position - 1` of the next record works. */
export function isLostPosition(store: Pick<Reader, 'get'>, position: number): boolean {
  return lostRanges(store).some(({ after, before }) => after < position && position < before);
}

/** The journal's last position, apart from a range that no record follows yet. */
export function lastUsedPosition(store: Pick<Reader, 'get'>): number {
  return lostRanges(store).reduceRight(
    (position, { after, before }) => (position === before ? after : position),
    readEnd(store).position,
  );
}

function lostRanges(store: Pick<Reader, 'get'>): { id: number; after: number; before: number }[] {
  const reader = new ByteReader(store.get(LOST_POSITIONS_KEY) ?? NOTHING, 'the lost positions');
  const ranges = [];
  while (!reader.done) {
    ranges.push({ id: reader.varint(), after: reader.varint(), before: reader.varint() });
  }
  return ranges;
}
