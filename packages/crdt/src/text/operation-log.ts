/**
 * What each event did, as runs: where it inserted or deleted, as its author saw the document, or
 * which of its author's earlier events it took back.
 *
 * Typing on makes one run of any length, and so does pressing backspace, up to a bound. A deletion
 * is one event, however much it deletes. So deleting a whole book is no work for others. All runs
 * but the last are bytes, about three each; every 8th has an entry in an index, so that reading may
 * start anywhere.
 *
 * Cost: O(1) to append; O(log runs) to find a start, then O(1) per run.
 */
import { ByteReader, ByteWriter } from '../bytes.ts';
import { Content } from './content.ts';
import { Int32Vector } from './int32-vector.ts';

export type OperationKind = typeof INSERT | typeof DELETE | typeof BACKSPACE | typeof REVERT;
/** An event for each character; they stand at `position`, `position + 1`, ... */
export const INSERT = 0;
/** One event: `count` characters go, from `position` on. */
export const DELETE = 1;
/** An event for each character; they go from `position`, `position - 1`, ... */
export const BACKSPACE = 2;
/**
 * One event, which takes back `count` earlier events of the same author, or puts them in force
 * again when they were taken back. `position` is the sequence of the first of them. Without any it
 * is a promise: no event before `position` will ever be reverted.
 */
export const REVERT = 3;

/** A limit, so that a few bytes cannot stand for a huge number of events. */
export const MAX_BACKSPACES = 16;

const INDEX_EVERY = 8;

export class OperationLog {
  readonly content: Content = new Content();
  readonly #sealed: ByteWriter = new ByteWriter(256);
  #sealedRuns = 0;
  /** For every 8th run: its first event, its byte, its content, where the one before it ended. */
  readonly #indexEvents: Int32Vector = new Int32Vector();
  readonly #indexBytes: Int32Vector = new Int32Vector();
  readonly #indexContents: Int32Vector = new Int32Vector();
  readonly #indexPositions: Int32Vector = new Int32Vector();
  #length = 0;
  /** The last run, which may still grow. */
  #kind: OperationKind = INSERT;
  #position = 0;
  #count = 0;
  /** Where the last run but one ended. */
  #from = 0;

  /** How many events it holds. */
  get length(): number {
    return this.#length;
  }

  revert(first: number, count: number): void {
    this.#begin(REVERT, first);
    this.#count = count;
    this.#length += 1;
  }

  insert(position: number, text: string): void {
    const count = text.length;
    if (this.#count === 0 || this.#kind !== INSERT || position !== this.#position + this.#count) {
      this.#begin(INSERT, position);
    }
    this.#count += count;
    this.#length += count;
    this.content.append(text);
  }

  delete(kind: OperationKind, position: number, count: number): void {
    if (this.#goesBack(kind, position, count)) this.#kind = BACKSPACE;
    else this.#begin(kind, position);
    this.#count += count;
    this.#length += eventsOf(kind, count);
  }

  /** Where the last event's author stood after it. */
  get end(): number {
    return endOf(this.#kind, this.#position, this.#count);
  }

  /** Where its author stood after `event`. */
  endOf(event: number): number {
    if (event === this.#length - 1) return this.end;
    const cursor = this.cursor(event);
    cursor.take(1);
    return cursor.end;
  }

  kindOf(event: number): OperationKind {
    const cursor = this.cursor(event);
    cursor.take(1);
    return cursor.kind;
  }

  /** A reader that stands at `event`. */
  cursor(event: number): OperationCursor {
    const entry = this.#indexEvents.lastAtMost(event);
    const last = { kind: this.#kind, position: this.#position, count: this.#count };
    const sealed = this.#sealed.view();
    const cursor =
      entry < 0
        ? new OperationCursor(sealed, last, 0, 0, 0, 0)
        : new OperationCursor(
            sealed,
            last,
            this.#indexBytes.at(entry),
            this.#indexEvents.at(entry),
            this.#indexContents.at(entry),
            this.#indexPositions.at(entry),
          );
    cursor.moveTo(event);
    return cursor;
  }

  #begin(kind: OperationKind, position: number): void {
    if (eventsOf(this.#kind, this.#count) > 0) this.#seal();
    this.#kind = kind;
    this.#position = position;
  }

  /** Whether the last run and this one are backspaces, one after the other. */
  #goesBack(kind: OperationKind, position: number, count: number): boolean {
    return (
      (this.#kind === BACKSPACE || (this.#kind === DELETE && this.#count === 1)) &&
      (kind === BACKSPACE || count === 1) &&
      position === this.#position - this.#count &&
      this.#count + count <= MAX_BACKSPACES
    );
  }

  #seal(): void {
    if (this.#sealedRuns % INDEX_EVERY === 0) {
      this.#indexEvents.push(this.#length - eventsOf(this.#kind, this.#count));
      this.#indexBytes.push(this.#sealed.length);
      const inserted = this.#kind === INSERT ? this.#count : 0;
      this.#indexContents.push(this.content.length - inserted);
      this.#indexPositions.push(this.#from);
    }
    // Kind and count share a number: most runs are short, and fit in one byte.
    this.#sealed.integer(this.#count * 4 + this.#kind);
    this.#sealed.signed(this.#position - this.#from);
    this.#from = endOf(this.#kind, this.#position, this.#count);
    this.#sealedRuns += 1;
    this.#kind = INSERT;
    this.#count = 0;
  }
}

/** How many events a run is. */
export function eventsOf(kind: OperationKind, count: number): number {
  return kind === REVERT || kind === DELETE ? 1 : count;
}

/** Where the author's cursor stood after a run; 0 after a revert, which says nothing of it. */
export function endOf(kind: OperationKind, position: number, count: number): number {
  if (kind === REVERT) return 0;
  if (kind === INSERT) return position + count;
  return kind === DELETE ? position : position - count + 1;
}

/** The first of the positions that a run deletes, or where it inserts. */
export function firstOf({ kind, position, count }: RunOfOperations): number {
  return kind === BACKSPACE ? position - count + 1 : position;
}

/** What one author did in one go. */
export interface RunOfOperations {
  readonly kind: OperationKind;
  readonly position: number;
  readonly count: number;
}

/** Reads operations in the order of their events. Valid until the log is appended to. */
export class OperationCursor {
  /** The part that {@link take} took. */
  kind: OperationKind = INSERT;
  position = 0;
  count = 0;
  /** Where an insertion's text starts in the content. */
  contentStart = 0;

  readonly #reader: ByteReader;
  readonly #last: RunOfOperations;
  /** The run at hand, and how many of its events are taken. */
  #runKind: OperationKind = INSERT;
  #runPosition = 0;
  #runCount = 0;
  #runContent: number;
  #taken = 0;
  #event: number;
  #from: number;

  constructor(
    sealed: Uint8Array,
    last: RunOfOperations,
    byte: number,
    event: number,
    content: number,
    from: number,
  ) {
    this.#reader = new ByteReader(sealed, byte);
    this.#last = last;
    this.#event = event;
    this.#runContent = content;
    this.#from = from;
  }

  /** How many events were taken. */
  get events(): number {
    return eventsOf(this.kind, this.count);
  }

  /** Where the author stood after what was taken. */
  get end(): number {
    return endOf(this.kind, this.position, this.count);
  }

  /** Takes the operation at hand, at most `maxCount` events of it. */
  take(maxCount: number): void {
    if (this.#taken === eventsOf(this.#runKind, this.#runCount)) this.#readRun();
    if (this.#runKind === REVERT || this.#runKind === DELETE) {
      this.#takeWhole();
      return;
    }
    const taken = this.#taken;
    this.kind = this.#runKind;
    this.count = Math.min(maxCount, this.#runCount - taken);
    this.contentStart = this.#runContent + taken;
    this.position = this.#runPosition + (this.#runKind === INSERT ? taken : -taken);
    this.#taken = taken + this.count;
    this.#event += this.count;
  }

  #takeWhole(): void {
    this.kind = this.#runKind;
    this.position = this.#runPosition;
    this.count = this.#runCount;
    this.#taken = 1;
    this.#event += 1;
  }

  moveTo(event: number): void {
    while (this.#event < event) this.take(event - this.#event);
  }

  #readRun(): void {
    if (this.#runKind === INSERT) this.#runContent += this.#runCount;
    if (this.#reader.remaining === 0) {
      this.#runKind = this.#last.kind;
      this.#runPosition = this.#last.position;
      this.#runCount = this.#last.count;
    } else {
      const head = this.#reader.integer();
      this.#runKind = (head & 3) as OperationKind;
      this.#runCount = Math.floor(head / 4);
      this.#runPosition = this.#from + this.#reader.signed();
      this.#from = endOf(this.#runKind, this.#runPosition, this.#runCount);
    }
    this.#taken = 0;
  }
}
