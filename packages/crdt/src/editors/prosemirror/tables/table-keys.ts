/**
 * The stored names of a table's rows and columns. table-writer.ts writes them, and table-grid.ts reads
 * them. docs/format.md lists the registers.
 *
 * ProseMirror knows a cell's column only by counting the cells before it. If one user inserts a column
 * while another adds a row, the new row lacks a cell, and its later values slide under other headings.
 * So each row and column has a *key*, which it keeps for good, and each cell names the keys that it
 * belongs to.
 *
 * - A record's *place* is `true` for a table with keys, the key for a row, and a {@link CellPlace} for a
 *   cell. The first place survives an undo, because a colleague may have typed in that cell meanwhile.
 *   A merge of cells writes a later place, into a register that keeps all concurrent values.
 * - A row or column is *present* from its creation until its deletion. A register of the table says so.
 * - Rows and columns are sorted by their *positions*: lists of integers, compared like the digits of a
 *   fraction, so that another always fits in between. A key is its own position, until a move stores a
 *   different one.
 */
import { PLACE_KEY } from '../../../document/changes/content-keys.ts';
import type { Transaction } from '../../../document/changes/transaction.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import type { Plain } from '../../../encoding/plain.ts';
import { isEqual, registerOf } from '../sequence/sequence.ts';

/** The key of the last row that a cell spans, or '' if it spans one row. Then those of its columns. */
export type CellPlace = readonly [lastRow: string, ...columns: string[]];

/** The start of the key of every register that this file describes. */
export const TABLE_REGISTER = 'r// ';
const LATER_PLACE_KEY = 'r// later place';
/** Followed by a replica's id. */
const MOVES_KEY = 'r// moves ';

/**
 * Ends the key of a row or column that an edit has added. Such a one is present only while a register
 * says so, and an undo of the edit reverts that register. Any other is present unless one denies it.
 */
export const ADDED = '!';

/** Returns the place of a record: none, one, or several after concurrent merges. */
function placesOf(state: State, record: Item | undefined): readonly Plain[] {
  if (record === undefined) return [];
  const hasLater = state.writes(record, LATER_PLACE_KEY) !== undefined;
  const later = hasLater ? state.concurrent.of(record, LATER_PLACE_KEY) : [];
  if (later.length > 0) return later.map(({ value }) => value);
  const first = registerOf(state, record, PLACE_KEY);
  return first === undefined ? [] : [first];
}

export function hasPlace(state: State, record: Item | undefined): boolean {
  return placesOf(state, record).length > 0;
}

export function isKeyedTable(state: State, record: Item | undefined): boolean {
  return placesOf(state, record).at(-1) === true;
}

export function rowKeyOf(state: State, record: Item | undefined): string | undefined {
  const place = placesOf(state, record).at(-1);
  return typeof place === 'string' ? place : undefined;
}

export function cellPlacesOf(state: State, record: Item | undefined): readonly CellPlace[] {
  const isCellPlace = (place: Plain): place is CellPlace =>
    Array.isArray(place) && place.length > 1 && place.every((key) => typeof key === 'string');
  return placesOf(state, record).filter(isCellPlace);
}

/** Makes `place` the only place of a record, unless it is already. */
export function writePlace(transaction: Transaction, record: Item, place: Plain): void {
  const { state } = transaction;
  const places = placesOf(state, record);
  if (places.length === 0) transaction.write(record, PLACE_KEY, place);
  else if (!places.every((each) => isEqual(each, place))) {
    transaction.keep(record, LATER_PLACE_KEY, place, state.concurrent.of(record, LATER_PLACE_KEY));
  }
}

/** Records that the moves which this replica has made in a table so far have updated its positions. */
export function noteMoves(transaction: Transaction, table: Item): void {
  const { graph } = transaction.state.commits;
  const last = graph.length - 1;
  transaction.write(table, MOVES_KEY + graph.replicaOf(last), graph.sequenceOf(last));
}

/** Whether a writer that knows nothing of keys has moved a line, given the id of its slot. */
export function isMoveWithoutKeys(state: State, table: Item, slot: Plain | undefined): boolean {
  if (typeof slot !== 'string') return false;
  const [replica, sequence] = slot.split('.');
  const noted = registerOf(state, table, MOVES_KEY + replica);
  return typeof noted !== 'number' || Number(sequence) > noted;
}

export type AxisName = 'rows' | 'columns';

/** The registers in which one table describes its rows, or its columns. */
export class Axis {
  readonly #state: State;
  readonly #table: Item;
  readonly #prefix: string;

  constructor(state: State, table: Item, name: AxisName) {
    this.#state = state;
    this.#table = table;
    this.#prefix = `${TABLE_REGISTER}${name} `;
  }

  isPresent(key: string): boolean {
    const stored = registerOf(this.#state, this.#table, this.#prefix + key);
    return (stored ?? !key.endsWith(ADDED)) === true;
  }

  setPresent(transaction: Transaction, key: string, isPresent: boolean): void {
    if (this.isPresent(key) === isPresent) return;
    transaction.write(this.#table, this.#prefix + key, isPresent);
  }

  positionOf(key: string): string {
    const stored = registerOf(this.#state, this.#table, `${this.#prefix}${key} position`);
    return typeof stored === 'string' ? stored : key;
  }

  setPosition(transaction: Transaction, key: string, position: string): void {
    transaction.write(this.#table, `${this.#prefix}${key} position`, position);
  }

  /** Returns each of the keys once, in the order of their positions. */
  sorted(keys: Iterable<string>): string[] {
    const parsed = [...new Set(keys)].map((key) => {
      return { key, digits: digitsOf(this.positionOf(key)) };
    });
    parsed.sort((a, b) => compareDigits(a.digits, b.digits) || (a.key < b.key ? -1 : 1));
    return parsed.map(({ key }) => key);
  }
}

/**
 * Returns a position between two others. An undefined one stands for that end of the table.
 * @param suffix further digits, which tell it from the positions that other writers choose in that gap
 */
export function positionBetween(
  low: string | undefined,
  high: string | undefined,
  suffix: string,
): string {
  const below = digitsOf(low);
  let above = digitsOf(high);
  // Copy the digits of `low` until there is room for another digit.
  for (let depth = 0; ; depth += 1) {
    const from = below[depth];
    const to = above[depth];
    if (from === undefined || to === undefined || to - from > 1) {
      const digit = from === undefined ? (to ?? 1) - 1 : from + 1;
      return [...below.slice(0, depth), digit, suffix].join('.');
    }
    // After a smaller digit, the position is below `high` whatever follows.
    if (from !== to) above = [];
  }
}

function digitsOf(position: string | undefined): number[] {
  return position?.split('.').map((digit) => Number.parseInt(digit, 10) || 0) ?? [];
}

function compareDigits(a: readonly number[], b: readonly number[]): number {
  for (let depth = 0; depth < a.length && depth < b.length; depth += 1) {
    if (a[depth] !== b[depth]) return (a[depth] as number) - (b[depth] as number);
  }
  return a.length - b.length;
}
