/**
 * Decodes record batches. The format is described in batch-builder.ts.
 *
 * A record's address packs its position and its offset in the batch into one number, so the batch
 * is found without a search. Addresses are ordered like positions.
 */
import type { Reader } from '@ds/storage';
import { getU32, setU32 } from '@ds/storage/internal';
import { JournalError } from '../errors.ts';
import type { JournalRecord } from '../journal.ts';
import { ENTRY_BYTES, HEAD_BYTES, MAX_OFFSET } from './batch-builder.ts';
import { KIND } from './encode-record.ts';
import { lastNumber, numberKey, SPACE } from './keys.ts';

const TWO_TO_32 = 0x1_0000_0000;
const [COMMA, QUOTE] = [0x2c, 0x22];

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function addressOf(position: number, first: number): number {
  return position * (MAX_OFFSET + 1) + position - first;
}

export function positionOf(address: number): number {
  return Math.floor(address / (MAX_OFFSET + 1));
}

/** The first position of the batch that contains an address. */
function batchOf(address: number): number {
  return positionOf(address) - (address % (MAX_OFFSET + 1));
}

/** A stored batch. Its value may be a short-lived view of the store's memory. */
export class Batch {
  readonly first: number;
  readonly count: number;
  readonly #value: Uint8Array;
  /** Byte offsets of the names, texts and data sections. */
  readonly #names: number;
  readonly #texts: number;
  readonly #data: number;

  constructor(first: number, value: Uint8Array) {
    this.first = first;
    this.#value = value;
    this.count = value[6]!;
    this.#names = HEAD_BYTES + this.count * ENTRY_BYTES;
    this.#texts = this.#names + getU32(value, 7) + 1;
    this.#data = this.#texts + this.#textEnd(this.count - 1);
    const isWhole = this.count > 0 && this.#data + this.#dataEnd(this.count - 1) === value.length;
    if (!isWhole) throw this.#corrupt();
  }

  get recordedAt(): number {
    return getU48(this.#value, 0);
  }

  positionAt(index: number): number {
    return this.first + this.#value[HEAD_BYTES + index * ENTRY_BYTES]!;
  }

  /** The encoded size of a record, excluding its stream name and type. */
  sizeAt(index: number): number {
    const text = this.#textEnd(index) - this.#textStart(index);
    return ENTRY_BYTES + text + this.#dataEnd(index) - this.#dataStart(index);
  }

  /** The index of the first record at or after a position; `count` if there is none. */
  indexFrom(position: number): number {
    let index = Math.min(Math.max(0, position - this.first), this.count);
    // After removals, the remaining records have lower indexes than their offsets.
    while (index > 0 && this.positionAt(index - 1) >= position) index -= 1;
    return index;
  }

  /** Decodes the records from index `from` to `to`, inclusive. */
  read(from: number, to: number): JournalRecord[] {
    const value = this.#value;
    const { recordedAt } = this;
    const names = this.#parse(this.#names, this.#texts - 1);
    const fields = this.#parse(
      this.#texts + this.#textStart(from),
      this.#texts + this.#textEnd(to),
    );
    const records: JournalRecord[] = [];
    let field = 0;
    for (let index = from; index <= to; index += 1) {
      const at = HEAD_BYTES + index * ENTRY_BYTES;
      const pair = value[at + 1]! * 2;
      const kind = value[at + 2]!;
      const data = fields[field++];
      records.push({
        position: this.first + value[at]!,
        stream: names[pair] as string,
        version: getU48(value, at + 3),
        type: names[pair + 1] as string,
        data: (kind & KIND.isBytes) === 0 ? data : this.#bytesAt(index),
        id: (kind & KIND.hasId) === 0 ? undefined : (fields[field++] as string),
        metadata:
          (kind & KIND.hasMetadata) === 0
            ? undefined
            : (fields[field++] as JournalRecord['metadata']),
        recordedAt,
      });
    }
    if (field !== fields.length) throw this.#corrupt();
    return records;
  }

  /** The id of a record. Unless metadata follows it, the record's data is not parsed. */
  idAt(index: number): string | undefined {
    const value = this.#value;
    const kind = value[HEAD_BYTES + index * ENTRY_BYTES + 2]!;
    if ((kind & KIND.hasId) === 0) return undefined;
    if ((kind & KIND.hasMetadata) !== 0) return this.read(index, index)[0]!.id;
    const [start, end] = [this.#texts + this.#textStart(index), this.#texts + this.#textEnd(index)];
    // Search backwards for the start of the id, which is the last field of the text. A comma
    // followed by a quote marks that start, because JSON escapes every quote inside the id.
    for (let at = end - 2; at > start; at -= 1) {
      if (value[at] === QUOTE && value[at - 1] === COMMA) return this.#parse(at, end)[0] as string;
    }
    throw this.#corrupt();
  }

  /**
   * Returns the batch without the given records; `undefined` if none remains. The other records are
   * copied, not decoded. The result equals what `encodeBatch` makes of them, so that members of
   * different releases keep the same state.
   */
  without(positions: ReadonlySet<number>): Uint8Array | undefined {
    const kept: number[] = [];
    let bodyBytes = 0;
    for (let index = 0; index < this.count; index += 1) {
      if (positions.has(this.positionAt(index))) continue;
      kept.push(index);
      // One comma precedes each text.
      bodyBytes += this.sizeAt(index) + 1;
    }
    if (kept.length === 0) return undefined;
    const { names, pairs } = this.#namesOf(kept);
    const source = this.#value;
    const value = new Uint8Array(HEAD_BYTES + names.length + bodyBytes);
    value.set(source.subarray(0, 6));
    value[6] = kept.length;
    setU32(value, 7, names.length);
    const namesAt = HEAD_BYTES + kept.length * ENTRY_BYTES;
    value.set(names, namesAt);

    const textsAt = namesAt + names.length + 1;
    let [textEnd, dataEnd] = [-1, 0];
    for (let place = 0; place < kept.length; place += 1) {
      const index = kept[place]!;
      const [from, to] = [HEAD_BYTES + index * ENTRY_BYTES, HEAD_BYTES + place * ENTRY_BYTES];
      // The offset, names, kind and version.
      for (let at = 0; at < 9; at += 1) value[to + at] = source[from + at]!;
      value[to + 1] = pairs[place]!;
      textEnd += 1 + this.#textEnd(index) - this.#textStart(index);
      dataEnd += this.#dataEnd(index) - this.#dataStart(index);
      setU32(value, to + 9, textEnd);
      setU32(value, to + 13, dataEnd);
    }
    let [textAt, dataAt] = [textsAt - 1, textsAt + textEnd];
    for (const [first, last] of rangesOf(kept)) {
      const [start, end] = [this.#textStart(first), this.#textEnd(last)];
      value[textAt] = COMMA;
      value.set(source.subarray(this.#texts + start, this.#texts + end), textAt + 1);
      textAt += 1 + end - start;
      const [from, to] = [this.#dataStart(first), this.#dataEnd(last)];
      value.set(source.subarray(this.#data + from, this.#data + to), dataAt);
      dataAt += to - from;
    }
    return value;
  }

  /**
   * Builds the section of a batch that lists (stream, type) pairs, for only the records at
   * `indexes`. Also returns the index of each of those records' pair in the new section.
   */
  #namesOf(indexes: readonly number[]): { names: Uint8Array; pairs: number[] } {
    const stored = this.#parse(this.#names, this.#texts - 1);
    const names: unknown[] = [];
    const pairs = indexes.map((index) => {
      const pair = this.#value[HEAD_BYTES + index * ENTRY_BYTES + 1]! * 2;
      const isShared = stored[pair] === names.at(-2) && stored[pair + 1] === names.at(-1);
      if (!isShared) names.push(stored[pair], stored[pair + 1]);
      return names.length / 2 - 1;
    });
    return { names: encoder.encode(JSON.stringify(names).slice(1, -1)), pairs };
  }

  #bytesAt(index: number): Uint8Array {
    const [start, end] = [this.#data + this.#dataStart(index), this.#data + this.#dataEnd(index)];
    // Not `slice`, which on a Node `Buffer` would share the store's memory.
    return new Uint8Array(this.#value.subarray(start, end));
  }

  #textStart(index: number): number {
    return index === 0 ? 0 : this.#textEnd(index - 1) + 1;
  }

  #textEnd(index: number): number {
    return getU32(this.#value, HEAD_BYTES + index * ENTRY_BYTES + 9);
  }

  #dataStart(index: number): number {
    return index === 0 ? 0 : this.#dataEnd(index - 1);
  }

  #dataEnd(index: number): number {
    return getU32(this.#value, HEAD_BYTES + index * ENTRY_BYTES + 13);
  }

  #parse(start: number, end: number): unknown[] {
    try {
      return JSON.parse(`[${decoder.decode(this.#value.subarray(start, end))}]`) as unknown[];
    } catch (cause) {
      throw this.#corrupt(cause);
    }
  }

  #corrupt(cause?: unknown): JournalError {
    const message = `the record batch at position ${this.first} is corrupt`;
    return new JournalError('JOURNAL_CORRUPT', message, { cause });
  }
}

/** Groups ascending numbers into ranges of consecutive ones, with both ends inclusive. */
function rangesOf(numbers: readonly number[]): [first: number, last: number][] {
  const ranges: [number, number][] = [];
  for (const number of numbers) {
    const range = ranges.at(-1);
    if (range?.[1] === number - 1) range[1] = number;
    else ranges.push([number, number]);
  }
  return ranges;
}

/** A contiguous range of records within one batch. */
export interface Run {
  readonly batch: Batch;
  readonly from: number;
  readonly to: number;
}

/**
 * Resolves addresses to runs, reading each batch once. Yields `undefined` for a removed record.
 * @param addresses in ascending or descending order
 */
export function* runsAt(
  store: Pick<Reader, 'get'>,
  addresses: Iterable<number>,
): Iterable<Run | undefined> {
  let run: { readonly batch: Batch; from: number; to: number } | undefined;
  for (const address of addresses) {
    const first = batchOf(address);
    let batch = run?.batch;
    if (batch?.first !== first) {
      if (run !== undefined) yield run;
      run = undefined;
      const value = store.get(numberKey(SPACE.records, first));
      batch = value && new Batch(first, value);
    }
    const position = positionOf(address);
    const index = batch?.indexFrom(position) ?? 0;
    const isThere = batch !== undefined && index < batch.count;
    if (!isThere || batch!.positionAt(index) !== position) {
      if (run !== undefined) yield run;
      run = undefined;
      yield undefined;
    } else if (run !== undefined && index === run.to + 1) run.to = index;
    else if (run !== undefined && index === run.from - 1) run.from = index;
    else {
      if (run !== undefined) yield run;
      run = { batch: batch!, from: index, to: index };
    }
  }
  if (run !== undefined) yield run;
}

/**
 * Yields the records in a range of positions, as one run of consecutive records per stored batch.
 * The caller must finish with a run before it asks for the next.
 */
export function* batchesFrom(
  store: Pick<Reader, 'range'>,
  first: number,
  last: number,
  reverse = false,
): Iterable<Run> {
  if (last < first) return;
  const [gte, lte] = [firstKey(store, first), numberKey(SPACE.records, last)];
  for (const { key, value } of store.range({ gte, lte, reverse, views: true })) {
    const batch = new Batch(lastNumber(key), value);
    const [from, end] = [batch.indexFrom(first), batch.indexFrom(last + 1)];
    if (from < end) yield { batch, from, to: end - 1 };
  }
}

/** The key of the batch that contains, or would contain, a position. */
function firstKey(store: Pick<Reader, 'range'>, position: number): Uint8Array {
  const [gte, lte] = [numberKey(SPACE.records, 0), numberKey(SPACE.records, position)];
  if (position === 1) return lte;
  const [found] = store.range({ gte, lte, reverse: true, limit: 1 });
  return found?.key ?? lte;
}

function getU48(bytes: Uint8Array, at: number): number {
  return getU32(bytes, at) + (bytes[at + 4]! + bytes[at + 5]! * 256) * TWO_TO_32;
}
