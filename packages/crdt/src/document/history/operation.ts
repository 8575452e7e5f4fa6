/**
 * The operations of a document and their encoding (docs/format.md).
 *
 * The kinds are numbered in groups, which the code tests as ranges: writes to a register (up to KEEP),
 * entries (up to LEAVE), operations that take a position (up to TYPE), and removals (up to ERASE).
 *
 * Invariant: an operation's validity depends only on its bytes, and its effect only on the events
 * that it references. All replicas therefore accept the same operations, with the same effect.
 */
import { type ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import { readKey, writeKey } from '../../encoding/keys.ts';
import { frozen, type Plain, readPlain, writeValue } from '../../encoding/plain.ts';
import { malformed } from '../../errors.ts';
import type { EventGraph, EventRange } from '../../text/event-graph.ts';
import { type EventId, MAX_EVENTS, MAX_REPLICA, readText, writeText } from '../../text/update.ts';

/** Assigns a value to a field. */
export const WRITE = 0;
/** Adds a number to a counter. */
export const ADD = 1;
/** Writes a value to a multi-value register, superseding the listed writes. */
export const KEEP = 2;
/** Inserts a map entry or set element. */
export const ENTER = 3;
/** Removes a map entry or set element. */
export const LEAVE = 4;
/** Inserts a list item. */
export const INSERT = 5;
/** Moves an item. */
export const MOVE = 6;
/** Inserts characters into a text, one event each. */
export const TYPE = 7;
/** Removes a list item. */
export const REMOVE = 8;
/** Deletes characters. */
export const ERASE = 9;
/** Reverts some of the author's earlier events, or restores them if they are reverted. */
export const REVERT = 10;
/** Marks a text range. The value is [name, value, whether the range ends before `target`]. */
export const MARK = 11;

/** As an item, the document root. As a parent, the head of a list or text. */
export const NONE = -1;

export interface Operation {
  readonly kind: number;
  /** The operation's first event. Only {@link TYPE} spans more than one. */
  readonly event: number;
  /** The item that owns the field `key`, given by its creating event. {@link NONE} is the root. */
  readonly item: number;
  /** The field key. Empty if the field's type does not fit the operation, which is then a no-op. */
  readonly key: string;
  /** The Fugue parent of the inserted elements, or {@link NONE} for the head of the field. */
  readonly parent: number;
  readonly isBefore: boolean;
  /**
   * The item to move or remove. For an entry, the preceding removal of its key. For a mark, its
   * end.
   */
  readonly target: number;
  /** The value to write, add or type, or the key of an entry. */
  readonly value: Plain;
  /** The events that it removes, replaces or reverts. */
  readonly ranges: readonly EventRange[];
}

export function eventsOf({ kind, value }: Pick<Operation, 'kind' | 'value'>): number {
  return kind === TYPE ? (value as string).length : 1;
}

/**
 * The field types that each kind of operation applies to. A field key is a type letter (register,
 * map, set, list, text) followed by the field's name.
 */
const LETTERS = ['r', 'r', 'r', 'ms', 'ms', 'l', 'l', 't', '', '', '', 't'];

const KIND = 0x0f;
export const BEFORE_PARENT = 0x10;
const BESIDE_HEAD = 0x20;
/** Flag: the item is the one that the previous operation addressed or created. */
export const SAME_ITEM = 0x40;
const KNOWN_FLAGS = 0x7f;

/** The context for resolving event references within one commit. */
export interface Names {
  readonly graph: Pick<EventGraph, 'eventOf' | 'rangesOf'>;
  readonly replica: number;
  /** The local number and the sequence of the commit's first event. */
  readonly start: number;
  readonly sequence: number;
}

export class OperationWriter {
  /** The field keys that this commit uses for the first time. */
  readonly fields: string[] = [];
  readonly bytes: ByteWriter = new ByteWriter(256);
  readonly #graph: EventGraph;
  /** The author's field table, and the index of each key in it. */
  readonly #known: string[];
  readonly #numbers: Map<string, number> = new Map();
  #item = NONE;
  #event = 0;

  constructor(graph: EventGraph, known: string[]) {
    this.#graph = graph;
    this.#known = known;
  }

  /** Resets the writer for the next commit. */
  clear(): void {
    this.fields.length = 0;
    this.bytes.clear();
    this.#item = NONE;
    // Loaded history may have extended the table with this replica's fields from an earlier run.
    for (let at = this.#numbers.size; at < this.#known.length; at += 1) {
      this.#numbers.set(this.#known[at] as string, at);
    }
  }

  write(operation: Operation): void {
    const { kind, event, item, key, parent, isBefore, target, value, ranges } = operation;
    const { bytes } = this;
    this.#event = event;
    const takesPosition = kind >= INSERT && kind <= TYPE;
    const namesField = kind < INSERT || kind === MARK || (takesPosition && parent === NONE);

    let head = kind;
    if (isBefore) head |= BEFORE_PARENT;
    if (takesPosition && namesField) head |= BESIDE_HEAD;
    if (namesField && item === this.#item) head |= SAME_ITEM;
    bytes.byte(head);

    // Where it applies: a field of an item, or beside a parent element.
    if (namesField) {
      if (item !== this.#item) this.#reference(item);
      this.#item = item;
      bytes.integer(this.#numberOf(key));
    } else if (takesPosition) this.#reference(parent);
    if (kind === MARK) this.#reference(parent);
    if (hasTarget(kind)) this.#reference(target);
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

  /** An event of the same author is written as its distance back, and any other as its id. */
  #reference(event: number): void {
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
      for (let event = start; event < end;) {
        const next = Math.min(end, event + graph.contiguous(event));
        runs.push({ start: event, end: next });
        event = next;
      }
    }
    this.bytes.integer(runs.length);
    for (const { start, end } of runs) {
      this.#reference(start);
      this.bytes.integer(end - start);
    }
  }
}

/** Decodes operations and resolves their event references. */
export class OperationReader {
  /**
   * A referenced event that is unknown here. If set, the decoded operations must not be applied.
   */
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

  /** The number of the first event after the decoded operations. */
  get end(): number {
    return this.#event;
  }

  /**
   * Decodes the remaining operations. The loop has its own function because, after a long first
   * commit, V8 has optimized the loop but not the code after it, and would deoptimize at the end of
   * each of the next thousand commits (0.04 ms each).
   */
  readAll(): readonly Operation[] {
    const operations: Operation[] = [];
    while (this.#reader.remaining > 0) operations.push(this.read());
    return operations;
  }

  /** Goes on to the author's next commit, whose first event is `event`. */
  restart(event: number): void {
    this.#event = event;
    this.#item = NONE;
  }

  read(): Operation {
    const reader = this.#reader;
    const event = this.#event;
    const head = reader.byte();
    const kind = head & KIND;
    const takesPosition = kind >= INSERT && kind <= TYPE;
    const namesField =
      kind < INSERT || kind === MARK || (takesPosition && (head & BESIDE_HEAD) !== 0);
    const isBefore = (head & BEFORE_PARENT) !== 0;
    checkFlags(head, takesPosition, namesField);

    // Where it applies: a field of an item, or beside a parent element.
    let item = NONE;
    let key = '';
    let parent = NONE;
    if (namesField) {
      item = (head & SAME_ITEM) === 0 ? this.#reference(true) : this.#item;
      this.#item = item;
      key = this.#key(kind);
    } else if (takesPosition) parent = this.#reference(false);
    if (kind === MARK) parent = this.#reference(true);
    const target = hasTarget(kind) ? this.#reference(true) : NONE;
    if (kind === INSERT || kind === ENTER) this.#item = event;

    const value = this.#value(kind);
    const ranges = hasRanges(kind) ? this.#ranges(kind === REVERT) : NO_RANGES;
    const operation = { kind, event, item, key, parent, isBefore, target, value, ranges };
    this.#event += eventsOf(operation);
    return operation;
  }

  /** Reads a field key. Returns '' if the field's type does not fit the operation. */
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

  /** Reads an event reference. An optional reference may be {@link NONE}. */
  #reference(isOptional: boolean): number {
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
    // A revert may target only the author's earlier commits.
    if (isWrong || isTooLate || (isOwn && (!isOwnName || first + count > sequence))) {
      throw malformed('invalid operation');
    }

    // Events of the current commit are not in the graph yet.
    const fresh = isOwnName ? Math.max(0, first + count - Math.max(first, sequence)) : 0;
    if (fresh < count) {
      // The result is empty if any of the events has not arrived or was pruned.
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

export const NO_RANGES: readonly EventRange[] = [];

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

function checkFlags(head: number, takesPosition: boolean, namesField: boolean): void {
  const kind = head & KIND;
  const isRight =
    head <= KNOWN_FLAGS &&
    kind <= MARK &&
    (takesPosition || (head & BESIDE_HEAD) === 0) &&
    (kind === MARK || (takesPosition && !namesField) || (head & BEFORE_PARENT) === 0) &&
    (namesField || (head & SAME_ITEM) === 0);
  if (!isRight) throw malformed('invalid operation');
}
