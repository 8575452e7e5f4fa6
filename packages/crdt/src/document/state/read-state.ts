/**
 * Restores the state that write-state.ts has put into a save's image.
 *
 * An image is trusted to agree with its history. It is checked only so far that no loop can hang, and no
 * lookup can fail without a `CrdtError`.
 *
 * Cost: O(items, entries, marks and current writes). The spans are decoded later (stored-order.ts).
 */
import { ByteReader } from '../../encoding/bytes.ts';
import { decodeIntegers, IntegerReader, readBytes, sumsOf } from '../../encoding/integers.ts';
import { frozen, type Plain, readPlain } from '../../encoding/plain.ts';
import { checkSave } from '../../errors.ts';
import { BEFORE } from '../../text/span-tree.ts';
import type { Cooperative } from '../history/cooperative-scheduling.ts';
import { NONE } from '../history/operation.ts';
import { PackedBytes } from '../history/packed-bytes.ts';
import { readJson, readStrings, UTF_8 } from '../history/stored-history.ts';
import { Container, type Item, type Mark, type Placement, type Write } from './contents.ts';
import { mapIn, type State } from './state.ts';
import { type Sequence, StoredOrder } from './stored-order.ts';
import { SupersededWrites } from './superseded-writes.ts';
import {
  ENTRY_EXISTS,
  IS_ACTIVE,
  MARK_ENDS_BEFORE,
  MARK_STARTS_BEFORE,
  PLACEMENT_IS_MOVE,
  WRITE_IS_ADDITION,
  WRITE_IS_MULTI_VALUE,
} from './write-state.ts';

/** The rows that are read between two yields. */
const BATCH = 2 ** 12;

/**
 * Fills the empty `state`, whose history is that of the image.
 * @throws {CrdtError} `CRDT_MALFORMED`
 */
export function* readState(reader: ByteReader, state: State): Cooperative<void> {
  const { commits, reverted } = state;
  // The tables are packed if they start with a length of 0, which no JSON has.
  const first = readBytes(reader);
  const tables = first.length > 0 ? reader : new ByteReader(new PackedBytes(reader).slice());
  const containerKeys = readStrings(first.length > 0 ? first : readBytes(tables));
  const registerKeys = readStrings(readBytes(tables));
  const image = new StateReader(tables, reader, state, containerKeys);
  const { rows } = image;

  for (let rest = rows.next(); rest > 0; rest -= BATCH) {
    image.readReferents(Math.min(rest, BATCH));
    yield;
  }
  if (image.moves.length > 0) yield* state.places.restore(image.moves, commits.baseEvents);
  const sequences = image.readSequences();
  for (const key of registerKeys) {
    for (let rest = rows.next(), item = 0; rest > 0; rest -= BATCH) {
      item = image.readRegisters(key, item, Math.min(rest, BATCH));
      yield;
    }
  }
  reverted.starts = sumsOf(rows.list());
  reverted.states = rows.list();

  const events = commits.graph.length;
  const superseded = new SupersededWrites(commits, new PackedBytes(reader), registerKeys);
  const order = new StoredOrder(reader, commits, sequences);
  reader.finish();
  state.resume({ events, order, superseded }, sequences.length);
}

/** Has one method for each loop, so that the engine can optimize each apart. */
class StateReader {
  readonly rows: IntegerReader;
  readonly moves: Placement[] = [];
  readonly #state: State;
  readonly #events: number;
  readonly #keys: readonly string[];
  readonly #scalars: readonly unknown[];
  readonly #compounds: ByteReader;
  readonly #owners: Int32Array;
  readonly #text: string;
  readonly #containers: Container[] = [];
  /** The first scalar is the text, if UTF-8 cannot encode it. */
  #nextScalar = 1;
  /** The event of the last row. */
  #event = 0;
  /** The container of the last referent. */
  #container = 0;
  /** Packed tables have steps where plain ones have the numbers of containers and their items. */
  readonly #hasSteps: boolean;

  /** @param rest positioned at the text, once `tables` has been read */
  constructor(tables: ByteReader, rest: ByteReader, state: State, keys: readonly string[]) {
    this.#state = state;
    this.#events = state.commits.graph.length;
    this.#keys = keys;
    this.#scalars = readJson(readBytes(tables));
    this.#compounds = new ByteReader(readBytes(tables));
    const owners = (this.#owners = decodeIntegers(readBytes(tables)));
    this.#hasSteps = tables !== rest;
    for (let at = 3; this.#hasSteps && at < owners.length; at += 3) {
      (owners[at] as number) += owners[at - 3] as number;
    }
    this.rows = new IntegerReader(readBytes(tables));
    const [illFormed] = this.#scalars;
    checkSave(typeof illFormed === 'string');
    this.#text = illFormed + UTF_8.decode(new PackedBytes(rest).slice());
  }

  /** Reads placements and entries. */
  readReferents(count: number): void {
    const { rows } = this;
    const state = this.#state;
    for (let rest = count; rest > 0; rest -= 1) {
      const step = rows.next();
      const event = (this.#event += step);
      checkSave(step >= Math.sign(state.referents.length) && event < this.#events);
      const flags = rows.next();
      this.#container = rows.next() + (this.#hasSteps ? this.#container : 0);
      const container = this.#containerAt(this.#container);
      const other = rows.next();
      const isActive = (flags & IS_ACTIVE) !== 0;

      if (container.head < 0) {
        const key = this.#nextValue();
        checkSave(
          (typeof key !== 'object' || key === null) && other >= NONE && other < this.#events,
        );
        state.addEntry(container, event, key, (flags & ENTRY_EXISTS) !== 0, other, isActive);
      } else if (flags & PLACEMENT_IS_MOVE) {
        const moved = state.itemOf(other);
        checkSave(container.key[0] === 'l' && moved?.places);
        this.moves.push(state.addPlace(container, event, moved, isActive));
      } else {
        checkSave(container.key[0] === 'l');
        const { item } = state.addPlace(container, event, undefined, isActive);
        item.removals = other;
        if (other !== 0) item.place = undefined;
      }
    }
  }

  /** Creates the remaining containers, and gives each text its characters and its marks. */
  readSequences(): Sequence[] {
    const sequences: Sequence[] = [];
    let start = 0;
    let offset = 0;
    for (let nth = 0; 3 * nth < this.#owners.length; nth += 1) {
      const container = this.#containerAt(nth);
      if (container.head < 0) continue;
      const length = (container.length = this.#owners[3 * nth + 2] as number);
      checkSave(nth === sequences.length && length >= 0 && start + length <= this.#events);

      const isText = container.key[0] === 't';
      const text = isText ? this.#text.slice(offset, (offset += length)) : undefined;
      sequences.push({ container, start, end: (start += length), text });
      if (!isText) continue;
      container.cache(text);
      const marks = this.rows.next();
      if (marks > 0) container.marks = this.#readMarks(marks);
    }
    checkSave(offset === this.#text.length);
    return sequences;
  }

  /** Reads the writes to one field in `count` items. Takes and returns the item that was read last. */
  readRegisters(key: string, lastItem: number, count: number): number {
    const { rows } = this;
    const state = this.#state;
    const byItem = mapIn(state.registers, key);
    let item = lastItem;
    for (let items = count; items > 0; items -= 1) {
      item += rows.next();
      let rest = rows.next();
      const several: Write[] | undefined = rest > 1 ? [] : undefined;
      for (; rest > 0; rest -= 1) {
        const event = item + rows.next();
        const flags = rows.next();
        const replaced = flags & WRITE_IS_MULTI_VALUE ? this.#readReplaced(event) : undefined;
        const value = this.#nextValue();
        const isAddition = (flags & WRITE_IS_ADDITION) !== 0;
        checkSave(event >= 0 && event < this.#events && (!isAddition || typeof value === 'number'));

        const write = { event, isActive: (flags & IS_ACTIVE) !== 0, value, isAddition, replaced };
        several?.push(write);
        byItem.set(item, several ?? write);
        if (replaced) state.concurrent.add(this.#itemOf(item), key, write);
      }
    }
    return item;
  }

  #readReplaced(event: number): number[] {
    const replaced = this.rows.list().map((distance) => event - distance);
    checkSave(replaced.every((other) => other >= 0 && other < this.#events));
    return replaced;
  }

  #readMarks(count: number): Mark[] {
    const { rows } = this;
    const marks: Mark[] = [];
    for (let rest = count; rest > 0; rest -= 1) {
      const event = (this.#event += rows.next());
      const flags = rows.next();
      const first = rows.next();
      const last = first + rows.next();
      const start = rows.next();
      const end = start + rows.next();
      const name = this.#nextValue();
      checkSave(typeof name === 'string' && event >= 0 && Math.min(first, last) >= NONE);
      checkSave(Math.max(event, first, last) < this.#events);
      marks.push({
        event,
        isActive: (flags & IS_ACTIVE) !== 0,
        name,
        value: this.#nextValue(),
        from: { element: first, isBefore: (flags & MARK_STARTS_BEFORE) !== 0 },
        to: { element: last, isBefore: (flags & MARK_ENDS_BEFORE) !== 0 },
        start,
        end,
      });
    }
    return marks;
  }

  /** A container is created at its first use, because its item must have been read by then. */
  #containerAt(nth: number): Container {
    const known = this.#containers[nth];
    if (known !== undefined) return known;

    const key = this.#keys[this.#owners[3 * nth + 1] as number];
    checkSave(key);
    const item = this.#itemOf(this.#owners[3 * nth] as number);
    const byItem = mapIn(this.#state.containers, key);
    checkSave(!byItem.has(item.id));
    const container = new Container(
      item,
      key,
      'lt'.includes(key[0] as string) ? BEFORE + nth : NONE,
    );
    byItem.set(item.id, container);
    return (this.#containers[nth] = container);
  }

  #itemOf(id: number): Item {
    const item = this.#state.itemOf(id);
    checkSave(item?.id === id);
    return item;
  }

  #nextValue(): Plain {
    const value = this.#scalars[this.#nextScalar++] as Plain | undefined;
    if (typeof value === 'object' && value !== null) return frozen(readPlain(this.#compounds));
    // JSON reads a number that is too large as Infinity, which no encoder accepts.
    checkSave(value !== undefined && value !== Infinity && value !== -Infinity);
    return value;
  }
}
