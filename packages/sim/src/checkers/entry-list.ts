/**
 * The call and return entries of a history in time order, as doubly linked lists from which the
 * linearizability search removes and restores operations in O(1).
 *
 * One list holds both entries of each completed operation. The other holds the calls of operations
 * that never returned. Invariant: entries are restored in the reverse order of their removal.
 * Source: Knuth's "dancing links", 2000, as used by Lowe, 2017.
 */
import type { Operation } from './history.ts';

/** A call or a return. */
export interface ListEntry {
  /** Index of the operation among those being searched. */
  readonly operation: number;
  /** Position in time order among all entries. */
  readonly rank: number;
  readonly isCall: boolean;
  /** For the call of a completed operation, its return entry. */
  readonly match: ListEntry | undefined;
  before: ListEntry | undefined;
  after: ListEntry | undefined;
}

export interface EntryLists {
  /** Sentinel head of the list of completed operations. */
  readonly returned: ListEntry;
  /** Sentinel head of the list of operations that never returned. */
  readonly open: ListEntry;
}

export function linkEntries(operations: readonly Operation<unknown, unknown>[]): EntryLists {
  const [returned, open] = [head(), head()];
  // Build backwards, so that each return entry exists before its call entry.
  const returns = new Map<number, ListEntry>();
  for (const [rank, { operation, isCall }] of [...pointsOf(operations).entries()].reverse()) {
    const match = isCall ? returns.get(operation) : undefined;
    const list = isCall && match === undefined ? open : returned;
    const { after } = list;
    const entry: ListEntry = { operation, rank, isCall, match, before: list, after };
    if (!isCall) returns.set(operation, entry);
    if (after !== undefined) after.before = entry;
    list.after = entry;
  }
  return { returned, open };
}

/** Unlinks an operation's call and return entries. They keep their links for {@link unlift}. */
export function lift({ before, after, match }: ListEntry): void {
  before!.after = after;
  if (after !== undefined) after.before = before;
  if (match === undefined) return;
  match.before!.after = match.after;
  if (match.after !== undefined) match.after.before = match.before;
}

/** Relinks the entries that {@link lift} removed. */
export function unlift(call: ListEntry): void {
  const { match } = call;
  if (match !== undefined) {
    match.before!.after = match;
    if (match.after !== undefined) match.after.before = match;
  }
  call.before!.after = call;
  if (call.after !== undefined) call.after.before = call;
}

function head(): ListEntry {
  return {
    operation: -1,
    rank: -1,
    isCall: false,
    match: undefined,
    before: undefined,
    after: undefined,
  };
}

interface Point {
  readonly operation: number;
  readonly time: number;
  readonly isCall: boolean;
}

/** Sorts by time. On ties calls precede returns, so those operations count as concurrent. */
function pointsOf(operations: readonly Operation<unknown, unknown>[]): Point[] {
  const points: Point[] = [];
  for (const [operation, { callAt, returnAt }] of operations.entries()) {
    points.push({ operation, time: callAt, isCall: true });
    if (returnAt !== undefined) points.push({ operation, time: returnAt, isCall: false });
  }
  return points.sort((a, b) => a.time - b.time || Number(b.isCall) - Number(a.isCall));
}
