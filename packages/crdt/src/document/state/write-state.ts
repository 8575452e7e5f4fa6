/**
 * Writes the state into a save's image, from which read-state.ts restores it without reading a commit.
 *
 * The visible text is one string, the scalar values are one JSON array, and the rest are integers. What
 * only an undo can bring back is left out: deleted characters and superseded writes.
 *
 * The document must not change until the generator has finished.
 * Cost: O(items, entries, marks, writes and spans).
 */
import { ByteWriter } from '../../encoding/bytes.ts';
import { encodeIntegers, pushList, stepsOf, writeBytes } from '../../encoding/integers.ts';
import type { Key } from '../../encoding/keys.ts';
import { type Plain, writePlain } from '../../encoding/plain.ts';
import { type Cooperative, runYielding } from '../history/cooperative-scheduling.ts';
import { type MinGain, writePacked } from '../history/packed-bytes.ts';
import { writeJson } from '../history/stored-history.ts';
import {
  all,
  Characters,
  type Container,
  type Entry,
  type Mark,
  type OneOrMany,
  UNKNOWN_INDEX,
  type Write,
} from './contents.ts';
import type { State } from './state.ts';
import { neededOf } from './superseded-writes.ts';

/** The flags of a row. Each kind of row has the first, and those under its name. */
export const IS_ACTIVE = 1;
export const PLACEMENT_IS_MOVE = 2;
export const ENTRY_EXISTS = 2;
export const WRITE_IS_ADDITION = 2;
export const WRITE_IS_MULTI_VALUE = 4;
export const MARK_STARTS_BEFORE = 2;
export const MARK_ENDS_BEFORE = 4;

/** A text is collected in parts of this many characters. */
const TEXT_STEP = 2 ** 13;

/** When to compress each part of an image. The commits are always compressed. */
export interface Compression {
  readonly text: MinGain;
  /** The tables, the spans and the graph. */
  readonly rest: MinGain;
}

export function* writeState(
  writer: ByteWriter,
  state: State,
  compression: Compression,
): Cooperative<void> {
  const image = new StateWriter(state);
  yield* image.addContainers();
  yield* image.addReferents();
  yield* image.addMarks();
  for (const [key, byItem] of state.registers) yield* image.addWrites(key, byItem);

  const { rows, text } = image;
  pushList(rows, stepsOf(state.reverted.starts));
  pushList(rows, state.reverted.states);

  // UTF-8 cannot encode a lone surrogate, but JSON can.
  const isPlain = text.isWellFormed();
  const tables = new ByteWriter();
  writeJson(tables, [...state.containers.keys()]);
  writeJson(tables, [...state.registers.keys()]);
  writeJson(tables, [isPlain ? '' : text, ...image.scalars]);
  writeBytes(tables, image.compounds.view());
  yield;
  writeBytes(tables, encodeIntegers(image.owners));
  writeBytes(tables, encodeIntegers(rows));
  yield;
  writer.byte(0);
  yield* writePacked(writer, tables.view(), compression.rest);
  const utf8 = new TextEncoder().encode(isPlain ? text : '');
  yield* writePacked(writer, utf8, compression.text);
  yield* writePacked(writer, encodeIntegers(image.superseded));
  yield* state.elements.save(writer, compression.rest);
}

class StateWriter {
  /** Three integers for each container: its item as a step, its key and its length. */
  readonly owners: number[] = [];
  readonly rows: number[] = [];
  readonly superseded: number[] = [];
  /** The values in the order of the rows. An empty array stands for the next of `compounds`. */
  readonly scalars: Plain[] = [];
  readonly compounds: ByteWriter = new ByteWriter();
  text = '';
  readonly #state: State;
  readonly #containers: readonly Container[];
  readonly #numbers: Map<Container, number> = new Map();
  /** The map or set of each entry, and its key. */
  readonly #homes: Map<Entry, readonly [Container, Key]> = new Map();
  /** The event of the last row. */
  #event = 0;
  /** The container of the last referent. */
  #container = 0;

  constructor(state: State) {
    this.#state = state;
    // The lists and texts come first, in the order of their heads.
    this.#containers = [...state.containers.values()]
      .flatMap((byItem) => [...byItem.values()])
      .sort((a, b) => (a.head >>> 0) - (b.head >>> 0));
  }

  *addContainers(): Cooperative<void> {
    const state = this.#state;
    const keys = new Map([...state.containers.keys()].map((key, nth) => [key, nth]));
    let lastItem = 0;
    for (const container of this.#containers) {
      const { item, key, head, length, entries, value, isFresh } = container;
      this.owners.push(item.id - lastItem, keys.get(key) as number, length);
      lastItem = item.id;
      if (this.#numbers.set(container, this.#numbers.size).size % 1024 === 0) yield;
      for (const [name, few] of entries) {
        for (const entry of all(few)) this.#homes.set(entry, [container, name]);
      }

      if (key[0] !== 't') continue;
      if (isFresh && typeof value === 'string') {
        this.text += value;
        continue;
      }
      for (let at = 0; at < length; at += TEXT_STEP) {
        if (at > 0) yield;
        const ranges = state.elements.rangesAt(head, at, Math.min(TEXT_STEP, length - at));
        this.text += state.textOf(container, ranges);
      }
    }
  }

  /** Adds the placements and entries in the order of their events, so that an item precedes its fields. */
  *addReferents(): Cooperative<void> {
    const { rows } = this;
    const referents = this.#state.referents.filter((each) => !(each instanceof Characters));
    rows.push(referents.length);
    yield* runYielding(referents as Exclude<(typeof referents)[number], Characters>[], (each) => {
      const flags = this.#beginRow(each);
      if ('list' in each) {
        const { id, removals } = each.item;
        const isMove = id !== each.event;
        const list = this.#stepTo(each.list);
        rows.push(flags | (isMove ? PLACEMENT_IS_MOVE : 0), list, isMove ? id : removals);
      } else {
        const [map, key] = this.#homes.get(each) as readonly [Container, Key];
        rows.push(flags | (each.exists ? ENTRY_EXISTS : 0), this.#stepTo(map), each.after);
        this.#addValue(key);
      }
    });
  }

  /** Adds the marks of each text with their indexes, so that a read needs no span to place them. */
  *addMarks(): Cooperative<void> {
    const state = this.#state;
    for (const text of this.#containers) {
      if (text.key[0] !== 't') continue;
      const marks = all<Mark>(text.marks);
      this.rows.push(marks.length);
      yield* runYielding(marks, (mark) => {
        const { isActive, name, value, from, to } = mark;
        const sides =
          (from.isBefore ? MARK_STARTS_BEFORE : 0) | (to.isBefore ? MARK_ENDS_BEFORE : 0);
        const flags = this.#beginRow(mark) | sides;
        const start = isActive ? state.indexOfGap(text, from, 0) : UNKNOWN_INDEX;
        const end = isActive ? state.indexOfGap(text, to, text.length) : UNKNOWN_INDEX;
        this.rows.push(flags, from.element, to.element - from.element, start, end - start);
        this.#addValue(name);
        this.#addValue(value);
      });
    }
  }

  /** Adds the registers of one field key. */
  *addWrites(key: string, byItem: ReadonlyMap<number, OneOrMany<Write>>): Cooperative<void> {
    const { rows, superseded } = this;
    const stillOmitted = this.#state.stored?.superseded.of(key);
    const countAt = superseded.push(0) - 1;
    let lastItem = 0;
    let lastOmitting = 0;

    rows.push(byItem.size);
    yield* runYielding([...byItem], ([item, written]) => {
      let writes = all(written);
      const omitted = [...(stillOmitted?.get(item) ?? [])];
      if (writes.length > 1) {
        const needed = neededOf(writes);
        for (const write of writes) if (!needed.has(write)) omitted.push(write.event);
        writes = writes.filter((write) => needed.has(write));
      }

      rows.push(item - lastItem, writes.length);
      lastItem = item;
      for (const write of writes) this.#addWrite(item, write);
      if (omitted.length === 0) return;

      (superseded[countAt] as number) += 1;
      superseded.push(item - lastOmitting);
      lastOmitting = item;
      pushList(superseded, stepsOf(omitted.sort((a, b) => a - b).map((event) => event - item)));
    });
  }

  #addWrite(item: number, { event, isActive, value, isAddition, replaced }: Write): void {
    const kind = (isAddition ? WRITE_IS_ADDITION : 0) | (replaced ? WRITE_IS_MULTI_VALUE : 0);
    this.rows.push(event - item, kind | (isActive ? IS_ACTIVE : 0));
    if (replaced) {
      pushList(
        this.rows,
        replaced.map((other) => event - other),
      );
    }
    this.#addValue(value);
  }

  /** Adds the distance of an event from that of the last row. Returns the flag that all rows have. */
  #beginRow({ event, isActive }: Pick<Mark, 'event' | 'isActive'>): number {
    this.rows.push(event - this.#event);
    this.#event = event;
    return isActive ? IS_ACTIVE : 0;
  }

  /** Returns the distance from the last referent's container. Steps repeat, and so compress well. */
  #stepTo(container: Container): number {
    const last = this.#container;
    this.#container = this.#numbers.get(container) as number;
    return this.#container - last;
  }

  #addValue(value: Plain): void {
    const isCompound = typeof value === 'object' && value !== null;
    if (isCompound) writePlain(this.compounds, value);
    this.scalars.push(isCompound ? [] : value);
  }
}
