/**
 * The keys of the index in the store of an embedded journal. All begin with `ff 73`, as no UTF-8 text does.
 *
 *     <state> <time> <id>        a saga's *entry*. The value is empty, or its rank as `RANK_MS NAME`
 *     64 <id> 00 <step>          the result of a transaction, as JSON
 *     65 <line> 00 <rank> <id>   a saga in a line. The value is `STATE TIME NAME`
 *     66 <id>                    a saga's state, time and summary, as JSON
 *
 * `NAME` is the saga's line for a slot, and so ends in `#TENANT` if the saga has a tenant.
 * A time has 7 bytes, big-endian. A rank is a double whose bits are changed so that bytes sort like numbers.
 */
import { type IndexState, STATES, type State } from '../core/index-entry.ts';
import type { Position } from '../core/rank.ts';

const RESULT = 100;
const LINE = 101;
const SUMMARY = 102;
/** Where the part after the key space begins, and where the id of an entry does. */
const BODY_AT = 3;
const ID_AT = 10;
const RANK_BYTES = 8;
const TWO_TO_32 = 0x1_0000_0000;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const float = new DataView(new ArrayBuffer(RANK_BYTES));

export function textOf(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Puts `text` after `start` zeros. A loop copies short ASCII faster than `TextEncoder`. */
export function bytesOf(text: string, start = 0): Uint8Array {
  const ascii = new Uint8Array(start + text.length);
  let allBits = 0;
  for (let at = 0; at < text.length; at += 1) {
    allBits |= text.charCodeAt(at);
    ascii[start + at] = text.charCodeAt(at);
  }
  return allBits < 0x80 ? ascii : encoder.encode('\0'.repeat(start) + text);
}

function keyIn(space: number, text: string, start = BODY_AT): Uint8Array {
  const bytes = bytesOf(text, start);
  bytes[0] = 0xff;
  bytes[1] = 0x73;
  bytes[2] = space;
  return bytes;
}

export function statePrefix(state: State): Uint8Array {
  return keyIn(STATES.indexOf(state), '');
}

export function entryKey({ state, atMs }: IndexState, id: string): Uint8Array {
  const bytes = keyIn(STATES.indexOf(state), id, ID_AT);
  const high = Math.floor(atMs / TWO_TO_32);
  const low = atMs % TWO_TO_32;
  bytes[3] = high >>> 16;
  bytes[4] = high >>> 8;
  bytes[5] = high;
  bytes[6] = low >>> 24;
  bytes[7] = low >>> 16;
  bytes[8] = low >>> 8;
  bytes[9] = low;
  return bytes;
}

export function parseEntryKey(key: Uint8Array): { readonly id: string; readonly atMs: number } {
  const high = (key[BODY_AT]! << 16) | (key[BODY_AT + 1]! << 8) | key[BODY_AT + 2]!;
  const low = new DataView(key.buffer, key.byteOffset).getUint32(BODY_AT + 3);
  return { id: textOf(key.subarray(ID_AT)), atMs: high * TWO_TO_32 + low };
}

/** Without `step`, the prefix of all results of a saga. */
export function resultKey(id: string, step = ''): Uint8Array {
  return keyIn(RESULT, `${id}\0${step}`);
}

export function summaryKey(id: string): Uint8Array {
  return keyIn(SUMMARY, id);
}

/** The prefix of the keys of a line. */
export function linePrefix(line: string): Uint8Array {
  return keyIn(LINE, `${line}\0`);
}

/** Sorts after the keys of a line, and before those of the next. */
export function lineEnd(line: string): Uint8Array {
  return keyIn(LINE, `${line}\x01`);
}

/** The name of a line is ASCII. */
export function lineKey(line: string, { rankMs, id }: Position): Uint8Array {
  const start = BODY_AT + line.length + 1;
  const bytes = keyIn(LINE, id, start + RANK_BYTES);
  for (let at = 0; at < line.length; at += 1) bytes[BODY_AT + at] = line.charCodeAt(at);
  float.setFloat64(0, rankMs);
  for (let at = 0; at < RANK_BYTES; at += 1) {
    bytes[start + at] = float.getUint8(at) ^ flipped(rankMs < 0, at);
  }
  return bytes;
}

export function parseLineKey(key: Uint8Array): Position & { readonly line: string } {
  const start = key.indexOf(0, BODY_AT) + 1;
  const isNegative = key[start]! < 0x80;
  for (let at = 0; at < RANK_BYTES; at += 1) {
    float.setUint8(at, key[start + at]! ^ flipped(isNegative, at));
  }
  const [line, id] = [key.subarray(BODY_AT, start - 1), key.subarray(start + RANK_BYTES)];
  return { line: textOf(line), rankMs: float.getFloat64(0), id: textOf(id) };
}

/** The bits of a double's byte that are inverted: the sign, or all of a negative number. */
function flipped(isNegative: boolean, at: number): number {
  if (isNegative) return 0xff;
  return at === 0 ? 0x80 : 0;
}
