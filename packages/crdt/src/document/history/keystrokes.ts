/**
 * Recognizes *streaks* of keystrokes by their bytes: commits that each type or delete one character
 * directly beside the previous one. They are most of a text's history, and need no general decoding.
 *
 *     typing    head, 0 (an empty header), TYPE, 2 (after the previous event), 1 (unit), the character
 *     deleting  head, 0 (an empty header), ERASE, 1 (range), a reference to an event, 1 (its length)
 *
 * Invariant: a streak takes only commits that `OperationReader` would accept with the same meaning. It
 * ends before any other commit, valid or not.
 */
import { ByteReader } from '../../encoding/bytes.ts';
import { readText } from '../../text/update.ts';
import { CONTINUES } from './commit-log.ts';
import { ERASE, type Names, TYPE } from './operation.ts';

/** A streak is indexed as a whole, so this bounds the size of a block in the log. */
const MAX_STREAK = 64;
/** The head of a frame that types one ASCII character. */
const ASCII_HEAD = 4 * 5 + CONTINUES;

/** The byte offset of a frame, and the number of its commit's first event. */
export interface FramePosition {
  offset: number;
  event: number;
}

/** Advances `position` over a streak of typing, and returns its text. */
export function skipTyping(frames: Uint8Array, position: FramePosition): string {
  const codes: number[] = [];
  let at = position.offset;
  while (codes.length < MAX_STREAK && isTyping(frames, at)) {
    const head = frames[at] as number;
    const first = frames[at + 5] as number;
    const code = head === ASCII_HEAD && first < 0x80 ? first : readBody(frames, at, 5, readUnit);
    if (code < 0) break;
    codes.push(code);
    at += 1 + (head >> 2);
  }

  position.offset = at;
  position.event += codes.length;
  return String.fromCharCode(...codes);
}

/** Advances `position` over a streak of deletions beside `range`, and adds them to that range. */
export function skipDeletions(
  frames: Uint8Array,
  position: FramePosition,
  { graph, replica, sequence, start }: Names,
  range: { start: number; end: number },
): void {
  // An odd code names another author, and an even one counts back from this commit.
  const readTarget = (reader: ByteReader): number => {
    const code = reader.integer();
    let target = position.event - code / 2;
    if (code % 2 === 1) target = graph.eventOf((code - 1) / 2, reader.integer());
    else if (target < start - sequence) return -1;
    else if (target < start) target = graph.eventOf(replica, sequence + target - start);
    return code !== 0 && code !== 2 * replica + 1 && reader.byte() === 1 ? target : -1;
  };

  for (let count = 0; count < MAX_STREAK && isDeletion(frames, position.offset); count += 1) {
    const target = readBody(frames, position.offset, 4, readTarget);
    if (target < 0) return;
    if (target === range.start - 1) range.start = target;
    else if (target === range.end) range.end += 1;
    else return;

    position.offset += 1 + ((frames[position.offset] as number) >> 2);
    position.event += 1;
  }
}

function isTyping(frames: Uint8Array, at: number): boolean {
  return (
    frames[at + 1] === 0 && frames[at + 2] === TYPE && frames[at + 3] === 2 && frames[at + 4] === 1
  );
}

function isDeletion(frames: Uint8Array, at: number): boolean {
  return frames[at + 1] === 0 && frames[at + 2] === ERASE && frames[at + 3] === 1;
}

function readUnit(reader: ByteReader): number {
  return readText(reader, 1).charCodeAt(0);
}

/**
 * Reads what follows the first `known` bytes of the frame at `at`. Returns -1 unless `read` succeeds,
 * and ends exactly where the frame's head says.
 */
function readBody(
  frames: Uint8Array,
  at: number,
  known: number,
  read: (reader: ByteReader) => number,
): number {
  const reader = new ByteReader(frames, at + known);
  try {
    const result = read(reader);
    const bodyBytes = frames.length - reader.remaining - at - 1;
    return frames[at] === 4 * bodyBytes + CONTINUES ? result : -1;
  } catch {
    // The general decoder reads this commit again, and reports what is wrong with it.
    return -1;
  }
}
