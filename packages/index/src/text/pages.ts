/**
 * The pages of a segment. A page is a sequence of runs, and a run holds consecutive postings of one
 * term. Many rare terms share a page, and a frequent term spans many.
 *
 * Invariant: runs are ordered by term and then by document, and a page's key ends with its last
 * term and document. One forward seek therefore finds the first page that can hold a posting.
 */

import type { Entry, KeyRange, Reader, Transaction } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { type Keys, RecordWriter } from '../encoding.ts';
import { corrupt } from '../errors.ts';
import { type Position, TEXT } from './manifest.ts';
import type { PageDirectory } from './page-directory.ts';
import { bisectRuns, endsBefore, scanRuns } from './page-search.ts';
import { PARTITION } from './terms.ts';

export const PAGE_BYTES = 4_000;
/**
 * With `partitionBy`, pages end at about this size. One partition has only a small part of each
 * segment, so a read of a full-size page would mostly fetch other partitions' terms.
 */
const PARTITION_PAGE_BYTES = 256;
/** What a scan reads at a time. */
const SCAN_BYTES = 48_000;
const PARTITION_BYTE = PARTITION.charCodeAt(0);
export const MAX_FIELDS = 16;
const SEPARATOR = Uint8Array.of(0);
const NO_BYTES = new Uint8Array();

/** The number of a term's occurrences in a field, and whether another field follows. */
export function fieldEntry(field: number, count: number, hasMore: boolean): number {
  return (count * MAX_FIELDS + field) * 2 + (hasMore ? 1 : 0);
}
export const fieldIn = (entry: number): number => (entry >>> 1) % MAX_FIELDS;
export const countIn = (entry: number): number => entry >>> 5;
export const hasMoreIn = (entry: number): boolean => (entry & 1) === 1;

/** Reads varints from part of a page. Unlike `RecordReader`, it is reused, and allocates nothing. */
export class Varints {
  bytes: Uint8Array = NO_BYTES;
  at = 0;
  end = 0;

  reset(bytes: Uint8Array, start: number, end: number): this {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    return this;
  }

  next(): number {
    if (this.at >= this.end) throw corrupt('a page of postings ends early');
    const first = this.bytes[this.at++]!;
    return first < 0x80 ? first : this.#continue(first);
  }

  #continue(first: number): number {
    let value = first - 0x80;
    for (let factor = 0x80; this.at < this.end && factor < 2 ** 53; factor *= 0x80) {
      const byte = this.bytes[this.at++]!;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw corrupt('a page of postings has an invalid integer');
  }
}

/** Writes postings in ascending order. */
export class PageWriter {
  /** The bytes of all finished pages. */
  written = 0;
  /** After `beginPosting`, these take the document's length and fields, and its positions. */
  readonly postings: RecordWriter = new RecordWriter(2 * PAGE_BYTES);
  readonly positions: RecordWriter = new RecordWriter(2 * PAGE_BYTES);
  readonly #tx: Pick<Transaction, 'put'>;
  readonly #keys: Keys;
  readonly #segment: number;
  readonly #page = new RecordWriter(2 * PAGE_BYTES);
  #term: Uint8Array = NO_BYTES;
  #count = 0;
  #first = 0;
  #last: Position = { term: this.#term, document: 0 };
  #document = 0;

  constructor(tx: Pick<Transaction, 'put'>, keys: Keys, segment: number) {
    this.#tx = tx;
    this.#keys = keys;
    this.#segment = segment;
  }

  beginTerm(term: Uint8Array): void {
    this.#endRun();
    if (this.#term[0] === PARTITION_BYTE || term[0] === PARTITION_BYTE) {
      if (this.#page.length >= PARTITION_PAGE_BYTES) this.flush();
    }
    this.#term = term;
  }

  beginPosting(document: number): void {
    if (this.#pendingBytes() >= PAGE_BYTES) this.flush();
    if (this.#count === 0) this.#first = document;
    else this.postings.integer(document - this.#document);
    this.#document = document;
    this.#count += 1;
  }

  /** Appends a run of the current term without decoding it. */
  copy(run: RunCursor): void {
    if (this.#pendingBytes() + run.end - run.postingsAt > PAGE_BYTES) this.flush();
    this.beginPosting(run.firstDocument);
    copyBytes(this.postings, run.page, run.postingsAt, run.positionsAt);
    copyBytes(this.positions, run.page, run.positionsAt, run.end);
    this.#document = run.lastDocument;
    this.#count += run.count - 1;
  }

  flush(): void {
    this.#endRun();
    if (this.#page.length === 0) return;
    this.written += this.#page.length;
    this.#tx.put(pageKey(this.#keys, this.#segment, this.#last), this.#page.take());
  }

  #pendingBytes(): number {
    return this.#page.length + this.postings.length + this.positions.length;
  }

  #endRun(): void {
    if (this.#count === 0) return;
    const { postings, positions } = this;
    const page = this.#page;
    page.sized(this.#term);
    page.integer(this.#count);
    page.integer(this.#first);
    page.integer(this.#document - this.#first);
    page.integer(postings.length);
    page.integer(positions.length);
    page.bytes(postings.view());
    page.bytes(positions.view());
    postings.clear();
    positions.clear();
    this.#count = 0;
    this.#last = { term: this.#term, document: this.#document };
  }
}

export function copyBytes(to: RecordWriter, from: Uint8Array, start: number, end: number): void {
  // Most runs have a few bytes, for which a view costs more than the loop.
  if (end - start > 32) to.bytes(from.subarray(start, end));
  else for (let at = start; at < end; at += 1) to.byte(from[at]!);
}

function pageKey(keys: Keys, segment: number, { term, document }: Position): Uint8Array {
  return keys.of(TEXT.page, segment, term, SEPARATOR, document);
}

/** Iterates over the runs of a segment. The public fields describe the current run. */
export class RunCursor {
  page: Uint8Array = NO_BYTES;
  termAt = 0;
  termEnd = 0;
  count = 0;
  firstDocument = 0;
  lastDocument = 0;
  postingsAt = 0;
  positionsAt = 0;
  end = 0;
  /** The key of the current page; undefined before the first seek and after the last run. */
  key: Uint8Array | undefined;
  readonly #reader: Reader;
  readonly #keys: Keys;
  readonly #segment: number;
  readonly #directory: PageDirectory | undefined;
  readonly #after: Position | undefined;
  readonly #varints = new Varints();
  /** Pages that were read ahead, last first. */
  #ahead: Entry[] = [];
  #readAhead = 1;
  #scanEnd: Position | undefined;
  /** The offset of the current run. */
  #start = 0;

  /** @param after hides the postings up to this one, which a merge has moved */
  constructor(
    reader: Reader,
    keys: Keys,
    segment: number,
    after?: Position,
    directory?: PageDirectory,
  ) {
    this.#reader = reader;
    this.#keys = keys;
    this.#segment = segment;
    this.#directory = directory;
    this.#after = after;
  }

  get term(): Uint8Array {
    return this.page.subarray(this.termAt, this.termEnd);
  }

  /**
   * Tells the cursor that the caller will need most pages up to the term `end`, so that it fetches
   * them with a few large range reads.
   */
  expectScan(end: Uint8Array): void {
    this.#scanEnd = { term: end, document: 0 };
  }

  /** Moves forward to the first run that reaches this term and document. Returns false at the end. */
  seek(term: Uint8Array, document = 0): boolean {
    const after = this.#after;
    const isHidden =
      after !== undefined && (compareBytes(term, after.term) || document - after.document) <= 0;
    const target = isHidden
      ? { term: after.term, document: after.document + 1 }
      : { term, document };
    let runs: readonly number[] | undefined;
    if (this.key === undefined || endsBefore(this.#keys, this.key, target)) {
      const ahead = this.#ahead;
      while (ahead.length > 0 && endsBefore(this.#keys, ahead.at(-1)!.key, target)) ahead.pop();
      const isLookup = ahead.length === 0 && this.#scanEnd === undefined;
      const listed = isLookup ? this.#directory?.find(target) : undefined;
      if (listed) ahead.push(listed);
      runs = listed?.runs;
      this.#readAhead = 1;
      const from = ahead.length > 0 ? {} : { gte: pageKey(this.#keys, this.#segment, target) };
      if (!this.#load(from)) return false;
    }
    if (this.compareTerm(target.term, 0, target.term.length) < 0) {
      const { page } = this;
      this.#parse(
        runs ? bisectRuns(page, runs, target.term) : scanRuns(page, this.#start, target.term),
      );
    }
    for (;;) {
      const order = this.compareTerm(target.term, 0, target.term.length);
      if (order > 0 || (order === 0 && this.lastDocument >= target.document)) return true;
      if (!this.next()) return false;
    }
  }

  next(): boolean {
    if (this.end === this.page.length) return this.#load({ gt: this.key });
    this.#parse(this.end);
    return true;
  }

  /** Compares the run's term with `other[start, end)`. */
  compareTerm(other: Uint8Array, start: number, end: number): number {
    const { page, termAt } = this;
    const length = this.termEnd - termAt;
    const shared = Math.min(length, end - start);
    for (let at = 0; at < shared; at += 1) {
      const difference = page[termAt + at]! - other[start + at]!;
      if (difference !== 0) return difference;
    }
    return length - (end - start);
  }

  startsWith(prefix: Uint8Array): boolean {
    if (this.termEnd - this.termAt < prefix.length) return false;
    return prefix.every((byte, at) => this.page[this.termAt + at] === byte);
  }

  #load(from: KeyRange): boolean {
    if (this.#ahead.length === 0) this.#ahead = this.#readPages(from).reverse();
    const entry = this.#ahead.pop();
    this.key = entry?.key;
    if (entry === undefined) return false;
    this.page = entry.value;
    this.#parse(0);
    return true;
  }

  #readPages({ gt, gte }: KeyRange): Entry[] {
    const prefix = this.#keys.of(TEXT.page, this.#segment);
    if (this.#scanEnd === undefined) {
      // Double the number of pages per read, up to 16. A long posting list then takes few reads,
      // and a short one fetches few unneeded pages.
      const limit = this.#readAhead;
      this.#readAhead = Math.min(2 * limit, 16);
      return [...this.#reader.range({ gt, gte, prefix, limit })];
    }
    const pages: Entry[] = [];
    let bytes = 0;
    for (const page of this.#reader.range({ gt, gte, prefix })) {
      pages.push(page);
      bytes += page.value.length;
      if (bytes >= SCAN_BYTES || !endsBefore(this.#keys, page.key, this.#scanEnd)) break;
    }
    return pages;
  }

  #parse(start: number): void {
    this.#start = start;
    const varints = this.#varints.reset(this.page, start, this.page.length);
    const termLength = varints.next();
    this.termAt = varints.at;
    varints.at += termLength;
    this.termEnd = varints.at;
    this.count = varints.next();
    this.firstDocument = varints.next();
    this.lastDocument = this.firstDocument + varints.next();
    const postingsBytes = varints.next();
    const positionsBytes = varints.next();
    this.postingsAt = varints.at;
    this.positionsAt = this.postingsAt + postingsBytes;
    this.end = this.positionsAt + positionsBytes;
    if (this.end > this.page.length || this.count > postingsBytes) {
      throw corrupt('a run of postings exceeds its page');
    }
  }
}
