/**
 * The steps of the background work, each of which runs in a transaction of its own. upkeep.ts decides
 * which are due.
 *
 * A step and its result are JSON, so a Raft member proposes it like any command. It checks its own
 * condition again, so it may be late, repeated or lost, and a crash between two steps loses nothing.
 */
import type { Clock } from '@ds/clock';
import { arrayOf, flag, isPlainObject, messageOf, name, requireSync, text } from '@ds/internal';
import type { TypedTransaction } from '../typed/reader.ts';
import { DECLARATIONS_KEY } from '../typed/table-keys.ts';
import { IndexEntries } from './entries.ts';
import { keyOf, type Parts, type Row, valuesOf } from './fields.ts';
import {
  type DeclaredTable,
  RECORDS,
  readDeclarations,
  readLayout,
  reconciled,
  storedDeclarations,
} from './layout.ts';
import type { TableSet } from './table-set.ts';
import { TableView } from './view.ts';

export type TableStep =
  | readonly [kind: 'declare', member: string, tables: readonly DeclaredTable[]]
  | readonly [kind: 'reconcile' | 'drop', table: string]
  | readonly [kind: 'build', table: string, indexNumber: number]
  | readonly [kind: 'expire', table: string, keys: readonly Row[]];

export interface StepContext {
  /** Decides which records have expired, and when a step has taken long enough. */
  readonly clock: Clock;
  /** The names of all processes that hold this state. */
  readonly members: () => readonly string[];
}

/** The result of a step of a build. */
export interface BuildResult {
  /** The records that the whole build has read. */
  readonly records: number;
  readonly isComplete: boolean;
  /** Pairs of keys whose records have the same values in a unique index. */
  readonly duplicates: readonly (readonly [Parts, Parts])[];
}

/** The most records or entries of one step. With the longest keys, they still fit a Raft log's entry. */
export const SLICE = 128;
/** Large records end a slice earlier. A leader that decoded 128 of them could miss its heartbeats. */
export const TIME_SLICE_MS = 5;

/** Returns a function that says whether a slice which begins now may take another record. */
export function sliceTimer(clock: Clock): () => boolean {
  const endMs = clock.monotonic() + TIME_SLICE_MS;
  return () => clock.monotonic() < endMs;
}

/** @throws {TypeError} if `step` is none, as any client of a Raft group can propose it */
export function runStep(
  set: TableSet,
  store: TypedTransaction,
  step: TableStep,
  context: StepContext,
): BuildResult | boolean | null {
  if (!isStep(step)) throw new TypeError('this is no step of the upkeep of tables');
  if (step[0] === 'build') return build(store, step[1], step[2], sliceTimer(context.clock));
  if (step[0] === 'drop') return drop(store, step[1]);
  if (step[0] === 'declare') declare(store, step[1], step[2], context.members());
  else if (step[0] === 'expire') expire(set, store, step[1], step[2], context);
  else reconcile(store, step[1], context.members());
  return null;
}

/** Records what `self` declares, and forgets the members that have left. */
function declare(
  store: TypedTransaction,
  self: string,
  tables: readonly DeclaredTable[],
  members: readonly string[],
): void {
  const others = readDeclarations(store).filter(({ member }) => member !== self);
  const all = [...others, { member: self, tables }];
  store.put(
    DECLARATIONS_KEY,
    storedDeclarations(all.filter(({ member }) => members.includes(member))),
  );
}

function reconcile(store: TypedTransaction, table: string, members: readonly string[]): void {
  const layout = readLayout(store, table);
  const next = layout && reconciled(table, layout, readDeclarations(store), members);
  if (next !== layout) store.put([null, table], next);
}

/** Adds the next records to an unfinished index. */
function build(
  store: TypedTransaction,
  table: string,
  number: number,
  hasTime: () => boolean,
): BuildResult | null {
  const layout = readLayout(store, table);
  const index = layout?.indexes.find((each) => each.number === number);
  if (layout === undefined || index?.build === undefined) return null;

  const entries = new IndexEntries(store, table, index);
  const duplicates: [Parts, Parts][] = [];
  const prefix = [null, table, RECORDS];
  let { lastKey, records } = index.build;
  let isComplete = true;
  for (const { value } of store.range({ prefix, gt: [...prefix, ...lastKey], limit: SLICE })) {
    lastKey = keyOf(table, value as Row, layout.key);
    records += 1;
    try {
      const other = entries.addBesideHolders(valuesOf(table, value as Row, index.fields), lastKey);
      if (other !== undefined) duplicates.push([other, lastKey]);
    } catch (cause) {
      throw new Error(`at the record ${JSON.stringify(lastKey)}: ${messageOf(cause)}`, { cause });
    }
    isComplete = records - index.build.records < SLICE && hasTime();
    if (!isComplete) break;
  }

  const { build: _, ...complete } = index;
  const next = isComplete ? complete : { ...complete, build: { lastKey, records } };
  const indexes = layout.indexes.map((each) => (each === index ? next : each));
  store.put([null, table], { ...layout, indexes });
  return { records, isComplete, duplicates };
}

/** Deletes the next entries of a removed index, or else forgets it. Returns whether there was one. */
function drop(store: TypedTransaction, table: string): boolean {
  const layout = readLayout(store, table);
  const [number, ...dropped] = layout?.dropped ?? [];
  if (number === undefined) return false;

  const entries = [...store.keys({ prefix: [null, table, number], limit: SLICE })];
  for (const entry of entries) store.delete(entry);
  // The layout is written in a step of its own, because a full disk accepts only deletions.
  if (entries.length === 0) store.put([null, table], { ...layout, dropped });
  return true;
}

/** Deletes those of the records that are still due, and runs the table's handler for each. */
function expire(
  set: TableSet,
  store: TypedTransaction,
  name: string,
  keys: readonly Row[],
  { clock, members }: StepContext,
): void {
  const table = set.tables.get(name);
  // The step was proposed by a former leader, whose code may differ.
  if (table?.expires === undefined) return;
  const { expires } = table;
  const handler = set.handlers.get(name);
  set.checkMayRemoveExpired(store, name, { members });
  const now = clock.now();
  const view = new TableView(store, name, table);

  for (const key of keys) {
    const record = view.get(key);
    const time = record?.[expires];
    if (typeof time !== 'number' || time > now) continue;
    view.delete(key);
    if (handler === undefined) continue;

    let unfinished: Error | undefined;
    const db = set.views(store, now, { members, onUnfinished: (error) => (unfinished = error) });
    requireSync('onExpire', handler(db as never, record), 'it runs in a transaction');
    // The handler has caught the error, and gone on without its answer.
    if (unfinished !== undefined) throw unfinished;
    // Otherwise it would expire again and again.
    const nextTime = view.get(key)?.[expires];
    if (typeof nextTime === 'number' && nextTime <= time) {
      throw new RangeError(`onExpire must put a record back with a later ${expires}, or with none`);
    }
  }
}

function isStep(step: unknown): step is TableStep {
  if (!Array.isArray(step) || !text.accepts(step[1])) return false;
  const [kind, , last] = step;
  if (kind === 'declare') return Array.isArray(last) && last.every(isDeclaredTable);
  if (kind === 'expire') return Array.isArray(last) && last.every(isPlainObject);
  return step[1] !== '' && ['reconcile', 'build', 'drop'].includes(kind);
}

function isDeclaredTable(table: Partial<DeclaredTable> | null): boolean {
  const { accepts: areNames } = arrayOf(name);
  return (
    name.accepts(table?.name) &&
    areNames(table?.key) &&
    Array.isArray(table?.indexes) &&
    table.indexes.every((index) => areNames(index?.fields) && flag.accepts(index.isUnique))
  );
}
