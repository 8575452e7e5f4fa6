/**
 * What one event of a document does, and how that is written (docs/format.md draws it).
 *
 * Invariant: whether an operation can be read depends on its bytes alone, and what it does on the
 * events that it names. So what one copy accepts every copy accepts, and does the same with it.
 */
import { type ByteReader, ByteWriter } from '../bytes.ts';
import { malformed } from '../errors.ts';
import { readKey, writeKey } from '../keys.ts';
import { frozen, type Plain, readPlain, writeValue } from '../plain.ts';
import type { EventGraph, EventRange } from '../text/event-graph.ts';
import { type EventId, MAX_EVENTS, MAX_REPLICA, readText, writeText } from '../text/update.ts';

/** A field gets a value. */
export const WRITE = 0;
/** A number is added to a field. */
export const ADD = 1;
/** A field gets one more value, in place of some of those it has. */
export const KEEP = 2;
/** A map gets an entry, or a set an element. */
export const ENTER = 3;
/** A map loses an entry, or a set an element. */
export const LEAVE = 4;
/** A list gets a new item. */
export const INSERT = 5;
/** An item gets another place. */
export const MOVE = 6;
/** A text gets characters, an event for each. */
export const TYPE = 7;
/** An item is removed from its list. */
export const REMOVE = 8;
/** Characters are removed. */
export const ERASE = 9;
/** Its author takes back some of their earlier events, or puts them in force again. */
export const REVERT = 10;
/** A mark is put on part of a text: its name, its value, and whether it ends before `target`. */
export const MARK = 11;

/** As an item: the document itself. As a parent: the head of a list or text. */
export const NONE = -1;

export interface Operation {
  readonly kind: number;
  /** The first event that it is; all but {@link TYPE} are one. */
  readonly event: number;
  /** Whose field `key` it concerns: the event that made the item; {@link NONE} is the document. */
  readonly item: number;
  /** Empty for a field that it cannot concern; then it does nothing. */
  readonly key: string;
  /** The element beside which it puts others; {@link NONE} for the head of the field. */
  readonly parent: number;
  readonly isBefore: boolean;
  /**
   * The item that it moves or removes; of an entry, which one it comes after; of a mark, where it
   * ends.
   */
  readonly target: number;
  /** What it writes, adds or types; the key of an entry. */
  readonly value: Plain;
  /** The events that it removes, replaces or reverts. */
  readonly ranges: readonly EventRange[];
}

export function eventsOf({ kind, value }: Pick<Operation, 'kind' | 'value'>): number {
  return kind === TYPE ? (value as string).length : 1;
}

/**
 * The key of a field is a letter for what it is and its name: register, map, set, list, text. Here
 * are, for each kind of operation, the fields that it may concern.
 */
const LETTERS = ['r', 'r', 'r', 'ms', 'ms', 'l', 'l', 't', '', '', '', 't'];

const KIND = 0x0f;
const BEFORE_PARENT = 0x10;
const BESIDE_HEAD = 0x20;
/** It concerns the same item as the operation before, or the one that that has made. */
const SAME_ITEM = 0x40;
const KNOWN_FLAGS = 0x7f;

/** The events of the commit that is written or read. */
export interface Names {
  readonly graph: Pick<EventGraph, 'eventOf' | 'rangesOf'>;
  readonly replica: number;
  /** The first event, by number and by sequence. */
  readonly start: number;
  readonly sequence: number;
}

export class OperationWriter {
  /** The fields that were not named before this commit. */
  readonly fields: string[] = [];
  readonly bytes: ByteWriter = new ByteWriter(256);
  readonly #graph: EventGraph;
  /** All that the author has named, in order, and the number of each. */
  readonly #known: string[];
  readonly #numbers: Map<string, number> = new Map();
  #item = NONE;
  #event = 0;

  constructor(graph: EventGraph, known: string[]) {
    this.#graph = graph;
    this.#known = known;
  }

  /** Begins another commit. */
  clear(): void {
    this.fields.length = 0;
    this.bytes.clear();
    this.#item = NONE;
    // Its author may have been here before under the same id.
    for (let at = this.#numbers.size; at < this.#known.length; at += 1) {
      this.#numbers.set(this.#known[at] as string, at);
    }
  }

  write(operation: Operation): void {
    const { kind, event, item, key, parent, isBefore, target, value, ranges } = operation;
    const { bytes } = this;
    this.#event = event;
    const isPlaced = kind >= INSERT && kind <= TYPE;
    const isAddressed = kind < INSERT || kind === MARK || (isPlaced && parent === NONE);
    let head = kind;
    if (isBefore) head |= BEFORE_PARENT;
    if (isPlaced && isAddressed) head |= BESIDE_HEAD;
    if (isAddressed && item === this.#item) head |= SAME_ITEM;
    bytes.byte(head);
    if (isAddressed) {
      if (item !== this.#item) this.#name(item);
      this.#item = item;
      bytes.integer(this.#numberOf(key));
    } else if (isPlaced) this.#name(parent);
    if (kind === MARK) this.#name(parent);
    if (hasTarget(kind)) this.#name(target);
    if (kind === INSERT || kind === ENTER) this.#item = event;
    if (kind <= KEEP || kind === MARK) writeValue(bytes, value);
    else if (kind <= LEAVE) writeKey(bytes, value as string);
    else if (kind === TYPE) {
      bytes.integer((value as string).length);
      writeText(bytes, value as string);
    }
    if (hasRanges(kind)) this.#ranges(ranges);
  }

  #numberOf(key: string): number {
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#known.push(key) - 1;
    this.#numbers.set(key, number);
    this.fields.push(key);
    return number;
  }

  #name(event: number): void {
    const graph = this.#graph;
    if (event === NONE) {
      this.bytes.integer(0);
      return;
    }
    const author = graph.replicaOf(event);
    const sequence = graph.sequenceOf(event);
    if (author === graph.replicaOf(this.#event)) {
      this.bytes.integer(2 * (graph.sequenceOf(this.#event) - sequence));
      return;
    }
    this.bytes.integer(2 * author + 1);
    this.bytes.integer(sequence);
  }

  #ranges(ranges: readonly EventRange[]): void {
    const graph = this.#graph;
    const runs: EventRange[] = [];
    for (const { start, end } of ranges) {
      for (let event = start; event < end; ) {
        const next = Math.min(end, event + graph.contiguous(event));
        runs.push({ start: event, end: next });
        event = next;
      }
    }
    this.bytes.integer(runs.length);
    for (const { start, end } of runs) {
      this.#name(start);
      this.bytes.integer(end - start);
    }
  }
}

/** Reads operations, and finds the events that they name. */
export class OperationReader {
  /** An event that is named and not known here; then what was read says nothing. */
  missing: EventId | undefined;
  readonly #reader: ByteReader;
  readonly #fields: readonly string[];
  readonly #names: Names;
  #item = NONE;
  #event: number;

  constructor(reader: ByteReader, fields: readonly string[], names: Names) {
    this.#reader = reader;
    this.#fields = fields;
    this.#names = names;
    this.#event = names.start;
  }

  /** The event that comes after what was read. */
  get end(): number {
    return this.#event;
  }

  /**
   * All that is left. The loop is in a function of its own: after a long first commit V8 has
   * compiled the loop, but nothing behind it, and would give up that code at the end of each of the
   * next thousand commits (0.04 ms each).
   */
  readAll(): readonly Operation[] {
    const operations: Operation[] = [];
    while (this.#reader.remaining > 0) operations.push(this.read());
    return operations;
  }

  read(): Operation {
    const reader = this.#reader;
    const event = this.#event;
    const head = reader.byte();
    const kind = head & KIND;
    const isPlaced = kind >= INSERT && kind <= TYPE;
    const isAddressed = kind < INSERT || kind === MARK || (isPlaced && (head & BESIDE_HEAD) !== 0);
    const isBefore = (head & BEFORE_PARENT) !== 0;
    checkFlags(head, isPlaced, isAddressed);
    let item = NONE;
    let key = '';
    let parent = NONE;
    if (isAddressed) {
      item = (head & SAME_ITEM) === 0 ? this.#name(true) : this.#item;
      this.#item = item;
      key = this.#key(kind);
    } else if (isPlaced) parent = this.#name(false);
    if (kind === MARK) parent = this.#name(true);
    const target = hasTarget(kind) ? this.#name(true) : NONE;
    if (kind === INSERT || kind === ENTER) this.#item = event;
    const value = this.#value(kind);
    const ranges = hasRanges(kind) ? this.#ranges(kind === REVERT) : NO_RANGES;
    const operation = { kind, event, item, key, parent, isBefore, target, value, ranges };
    this.#event += eventsOf(operation);
    return operation;
  }

  /** The field that it concerns; empty for one that it cannot concern. */
  #key(kind: number): string {
    const key = this.#fields[this.#reader.integer()] ?? '';
    return LETTERS[kind]?.includes(key.slice(0, 1)) ? key : '';
  }

  #value(kind: number): Plain {
    const reader = this.#reader;
    if (kind <= KEEP) {
      const value = frozen(readPlain(reader));
      if (kind === ADD && typeof value !== 'number') throw malformed('invalid value');
      return value;
    }
    if (kind <= LEAVE) return readKey(reader);
    if (kind === MARK) return readMark(reader);
    if (kind !== TYPE) return null;
    const length = reader.atMost(reader.remaining, 'a length');
    if (length === 0) throw malformed('invalid operation');
    return readText(reader, length);
  }

  /** The event that is named next; {@link NONE}, where that may be, for nobody. */
  #name(isOptional: boolean): number {
    const code = this.#reader.integer();
    if (code === 0) {
      if (!isOptional) throw malformed('invalid operation');
      return NONE;
    }
    const { replica, sequence, start } = this.#names;
    if (code % 2 === 1) {
      const author = (code - 1) / 2;
      if (author > MAX_REPLICA || author === replica) throw malformed('invalid event id');
      return this.#eventOf(author, this.#reader.atMost(MAX_EVENTS, 'a sequence'));
    }
    const event = this.#event - code / 2;
    if (event >= start) return event;
    const own = sequence + event - start;
    if (own < 0) throw malformed('invalid event id');
    return this.#eventOf(replica, own);
  }

  #eventOf(replica: number, sequence: number): number {
    const event = this.#names.graph.eventOf(replica, sequence);
    if (event < 0) this.missing = { replica, sequence };
    return event;
  }

  #ranges(isOwn: boolean): readonly EventRange[] {
    const reader = this.#reader;
    const ranges: EventRange[] = [];
    for (let rest = reader.atMost(reader.remaining, 'a length'); rest > 0; rest -= 1) {
      this.#range(isOwn, ranges);
    }
    return ranges;
  }

  #range(isOwn: boolean, ranges: EventRange[]): void {
    const reader = this.#reader;
    const { graph, replica, sequence, start } = this.#names;
    const code = reader.integer();
    const isOwnName = code % 2 === 0;
    const author = isOwnName ? replica : (code - 1) / 2;
    const first = isOwnName
      ? sequence + this.#event - start - code / 2
      : reader.atMost(MAX_EVENTS, 'a sequence');
    const count = reader.atMost(MAX_EVENTS, 'a length');
    const isWrong =
      author > MAX_REPLICA || first < 0 || count === 0 || (author === replica) !== isOwnName;
    const isTooLate = isOwnName && count > code / 2;
    // What is taken back was done by earlier commits.
    if (isWrong || isTooLate || (isOwn && (!isOwnName || first + count > sequence))) {
      throw malformed('invalid operation');
    }
    // What this commit itself did is not in the graph yet.
    const fresh = isOwnName ? Math.max(0, first + count - Math.max(first, sequence)) : 0;
    if (fresh < count) {
      // None are found when one is still to come, or was forgotten.
      const found = graph.rangesOf(author, first, count - fresh);
      const sequence = first + count - fresh - 1;
      if (found.length === 0) this.missing = { replica: author, sequence };
      else for (const range of found) ranges.push(range);
    }
    if (fresh > 0) {
      const end = start + first + count - sequence;
      ranges.push({ start: end - fresh, end });
    }
  }
}

const NO_RANGES: readonly EventRange[] = [];

function hasTarget(kind: number): boolean {
  return kind === ENTER || kind === MOVE || kind === REMOVE || kind === MARK;
}

function hasRanges(kind: number): boolean {
  return kind === KEEP || kind === ERASE || kind === REVERT;
}

function readMark(reader: ByteReader): Plain {
  const mark = frozen(readPlain(reader));
  const isMark =
    Array.isArray(mark) &&
    mark.length === 3 &&
    typeof mark[0] === 'string' &&
    typeof mark[2] === 'boolean';
  if (!isMark) throw malformed('invalid value');
  return mark;
}

function checkFlags(head: number, isPlaced: boolean, isAddressed: boolean): void {
  const kind = head & KIND;
  const isRight =
    head <= KNOWN_FLAGS &&
    kind <= MARK &&
    (isPlaced || (head & BESIDE_HEAD) === 0) &&
    (kind === MARK || (isPlaced && !isAddressed) || (head & BEFORE_PARENT) === 0) &&
    (isAddressed || (head & SAME_ITEM) === 0);
  if (!isRight) throw malformed('invalid operation');
}
