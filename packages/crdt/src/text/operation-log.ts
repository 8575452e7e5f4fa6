/**
 * The run-length encoded log of each event's operation: an insertion or deletion at a position in
 * its author's version, or a revert of its author's earlier events.
 *
 * Continuous typing forms one run of any length, and backspacing one of bounded length. A range
 * deletion is one event regardless of its size, so deleting a whole book is cheap for other
 * replicas. All runs but the last are encoded, in about three bytes each. Every 8th run is indexed
 * for random access.
 *
 * Cost: O(1) to append; O(log runs) to seek, then O(1) per run.
 */
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { Int32Vector } from './int32-vector.ts';

export type OperationKind = typeof INSERT | typeof DELETE | typeof BACKSPACE | typeof REVERT;
/** Inserts characters at `position`, `position + 1` and so on, one event each. */
export const INSERT = 0;
/** Deletes `count` characters from `position` on, as one event. */
export const DELETE = 1;
/** Deletes the characters at `position`, `position - 1` and so on, one event each. */
export const BACKSPACE = 2;
/**
 * One event that reverts `count` of its author's earlier events from sequence `position` on, or
 * restores them if they are reverted. With a count of 0 it is an undo promise: the author will
 * never revert an event before `position`.
 */
export const REVERT = 3;

/** Bounds a run of backspaces, so that a few bytes cannot expand to a huge number of events. */
export const MAX_BACKSPACES = 16;

const INDEX_EVERY = 8;

export class OperationLog {
  readonly content: Content = new Content();
  readonly #sealed: ByteWriter = new ByteWriter(256);
  #sealedRuns = 0;
  /** For every 8th run: its first event, byte offset, content offset and the previous run's end. */
  readonly #indexEvents: Int32Vector = new Int32Vector();
  readonly #indexBytes: Int32Vector = new Int32Vector();
  readonly #indexContents: Int32Vector = new Int32Vector();
  readonly #indexPositions: Int32Vector = new Int32Vector();
  #length = 0;
  /** The last run, which may still grow. */
  #kind: OperationKind = INSERT;
  #position = 0;
  #count = 0;
  /** The cursor position after the second-to-last run. */
  #from = 0;

  /** The number of events in the log. */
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

  /** The author's cursor position after the last event. */
  get end(): number {
    return endOf(this.#kind, this.#position, this.#count);
  }

  /** Returns the author's cursor position after `event`. */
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

  /** Returns a cursor positioned at `event`. */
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

  /** Whether a deletion extends the last run as consecutive backspaces. */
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
    // Pack kind and count into one varint, which takes one byte for most runs.
    this.#sealed.integer(this.#count * 4 + this.#kind);
    this.#sealed.signed(this.#position - this.#from);
    this.#from = endOf(this.#kind, this.#position, this.#count);
    this.#sealedRuns += 1;
    this.#kind = INSERT;
    this.#count = 0;
  }
}

/** Returns the number of events in a run. */
export function eventsOf(kind: OperationKind, count: number): number {
  return kind === REVERT || kind === DELETE ? 1 : count;
}

/** Returns the author's cursor position after a run, or 0 after a revert, which has no position. */
export function endOf(kind: OperationKind, position: number, count: number): number {
  if (kind === REVERT) return 0;
  if (kind === INSERT) return position + count;
  return kind === DELETE ? position : position - count + 1;
}

/** Returns the lowest position that a run deletes, or the position at which it inserts. */
export function firstOf({ kind, position, count }: RunOfOperations): number {
  return kind === BACKSPACE ? position - count + 1 : position;
}

/** A run of consecutive operations of one kind. */
export interface RunOfOperations {
  readonly kind: OperationKind;
  readonly position: number;
  readonly count: number;
}

/** Reads operations in event order. Valid until the next append to the log. */
export class OperationCursor {
  /** The operation that {@link take} read last. */
  kind: OperationKind = INSERT;
  position = 0;
  count = 0;
  /** The offset of an insertion's text in the content buffer. */
  contentStart = 0;

  readonly #reader: ByteReader;
  readonly #last: RunOfOperations;
  /** The current run, and the number of its events that have been read. */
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

  /** The number of events that {@link take} read last. */
  get events(): number {
    return eventsOf(this.kind, this.count);
  }

  /** The author's cursor position after the operation read last. */
  get end(): number {
    return endOf(this.kind, this.position, this.count);
  }

  /** Reads at most `maxCount` events of the current run. */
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

const CHUNK = 1024;

/**
 * An append-only buffer of all inserted text, in event order, including text that was deleted
 * later.
 *
 * Full chunks are strings, which V8 stores in one byte per Latin-1 character. The last chunk is an
 * array. Cost: O(length) to append or slice.
 */
export class Content {
  readonly #chunks: string[] = [];
  readonly #tail: Uint16Array = new Uint16Array(CHUNK);
  #tailLength = 0;

  get length(): number {
    return this.#chunks.length * CHUNK + this.#tailLength;
  }

  append(text: string): void {
    for (let index = 0; index < text.length; index += 1) {
      // Slice full chunks directly from the input instead of copying them.
      while (this.#tailLength === 0 && text.length - index >= CHUNK) {
        this.#chunks.push(text.slice(index, index + CHUNK));
        index += CHUNK;
      }
      if (index === text.length) return;
      this.#tail[this.#tailLength] = text.charCodeAt(index);
      this.#tailLength += 1;
      if (this.#tailLength === CHUNK) {
        this.#chunks.push(textOf(this.#tail));
        this.#tailLength = 0;
      }
    }
  }

  slice(from: number, to: number): string {
    let text = '';
    for (let at = from; at < to;) {
      const chunk = Math.floor(at / CHUNK);
      const start = at - chunk * CHUNK;
      const end = Math.min(CHUNK, start + to - at);
      const full = this.#chunks[chunk];
      text += full === undefined ? textOf(this.#tail.subarray(start, end)) : full.slice(start, end);
      at += end - start;
    }
    return text;
  }
}

function textOf(units: Uint16Array): string {
  return String.fromCharCode.apply(null, units as unknown as number[]);
}
