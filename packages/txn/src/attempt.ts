/** The interface between the retry loop and the two kinds of transactions. */

import type { SortedKeys } from '@ds/internal';
import type { Key, Span } from './keys.ts';
import type { Isolation } from './transactions.ts';

/** A result that is a native promise only if the call has to wait. */
export type Maybe<T> = T | Promise<T>;

/** A value, or `undefined` for an absent or deleted key. Never modified once created. */
export type Value = Uint8Array | undefined;

export type Row = readonly [key: Key, value: Uint8Array];

/** What a store with TTLs adds to the row of a key that expires. */
export interface Expiring {
  readonly expiresAtMs?: number | undefined;
}

export type Change = readonly [key: Key, value: Value];

/** A validated range: `span` is not empty, and `limit` is at least 1, possibly `Infinity`. */
export interface Scan {
  readonly span: Span;
  readonly limit: number;
  readonly reverse: boolean;
}

export type IndexRow = readonly [key: Key, value: Uint8Array, indexKey: readonly unknown[]];

/** A query of an index. The store validates `bounds`. */
export interface IndexRequest extends Pick<Scan, 'limit' | 'reverse'> {
  readonly index: string;
  readonly bounds: object;
}

/**
 * Validated records for the journal that belongs to the store. Those with one `orderKey` reach it in
 * the order of their commits.
 */
export interface JournalAppend {
  readonly writes: readonly {
    readonly stream: string;
    readonly records: readonly { readonly type: string }[];
  }[];
  readonly orderKey?: string | undefined;
  /** Only one transaction with this name commits. A later one fails with `TXN_DUPLICATE`. */
  readonly once?: string | undefined;
}

/**
 * One execution of a transaction's function. It buffers its writes, and its reads see them.
 * Arguments are validated copies. Any error aborts the attempt; after `TXN_CONFLICT` and
 * `TXN_DEADLOCK` the function runs again.
 */
export interface Attempt {
  /** How long the transaction has waited, in all its attempts, in a queue that was advancing. */
  readonly queuedMs?: number;
  /** Called before a serial function. Afterwards no read or write may wait. */
  prepareSerial?(): Promise<void> | undefined;
  get(key: Key): Maybe<Value>;
  /** The rows of `range` and `query` may also be {@link Expiring}. */
  range(scan: Scan): Maybe<Row[]>;
  query?(request: IndexRequest): Promise<IndexRow[]>;
  /** Like `query`, with a `cursor` among the bounds. Resolves with one if more rows follow. */
  queryPage?(request: IndexRequest): Promise<{ rows: IndexRow[]; cursor?: string }>;
  write(key: Key, value: Value): Maybe<void>;
  /** A put whose key expires. Only for a backend with `concurrentCalls`. */
  writeExpiring?(key: Key, value: Uint8Array, ttlMs: number): void;
  /** A put that keeps the key's expiry time. `ttlMs` applies only if the key has none. */
  writeKeepingTtl?(key: Key, value: Uint8Array, ttlMs: number | undefined): void;
  /** Buffers records for the store's journal, and returns their size. Only with `concurrentCalls`. */
  append?(request: JournalAppend): number;
  /** Implements {@link JournalAppend.once}. */
  claimOnce?(name: string): Promise<void>;
  /** Called when the function has returned and no call is pending. Releases all resources. */
  commit(): Maybe<void>;
  /**
   * Called instead of `commit` when the function has thrown. Its error reaches the caller only if
   * this succeeds, so that an error derived from invalid reads can become a retry.
   */
  rollback(): Maybe<void>;
  /**
   * Releases all resources. Called after every error, timeout, cancellation or close, possibly
   * several times. A pending `commit` still decides the outcome: it must settle promptly, and may
   * reject with `reason` only if it will never take effect.
   */
  abort(reason: unknown): void;
  /** Called on a transaction's last attempt when the call settles, with its error if it has one. */
  end?(reason?: unknown): void;
}

export interface AttemptContext {
  readonly isolation: Isolation;
  /** 1 for the first attempt. */
  readonly attempt: number;
  /** Unique per `run` and the same for all its attempts. Lower is older. */
  readonly age: number;
  /** The failed attempt before this one. */
  readonly previous: Attempt | undefined;
}

export interface Backend {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  /** Whether an attempt accepts a call while another is pending. If not, calls are queued. */
  readonly concurrentCalls: boolean;
  /** An error, such as `TXN_UNSUPPORTED` for a level, rejects the `run`. */
  begin(context: AttemptContext): Attempt;
}

/**
 * Applies `changes` to `rows`, both in the order of `scan`, and stops at its limit. Neither is read
 * further than one element beyond the result.
 */
export function mergeRows(
  rows: Iterable<Row>,
  changes: Iterator<Change, void>,
  { limit, reverse }: Scan,
): Row[] {
  const merged: Row[] = [];
  const add = (row: Change): boolean => row[1] !== undefined && merged.push(row as Row) >= limit;
  let change = changes.next().value;
  for (const row of rows) {
    let isReplaced = false;
    while (change && (reverse ? change[0] >= row[0] : change[0] <= row[0])) {
      if (add(change)) return merged;
      isReplaced = change[0] === row[0];
      change = changes.next().value;
    }
    if (!isReplaced && add(row)) return merged;
  }
  while (change && !add(change)) change = changes.next().value;
  return merged;
}

/** The pending writes that can affect `scan`, in its order: those up to its `limit`-th put. */
export function writesWithin(
  scan: Scan,
  writes: ReadonlyMap<Key, Value>,
  order: SortedKeys,
): Change[] {
  const changes: Change[] = [];
  let puts = 0;
  for (const key of order.within(scan)) {
    const value = writes.get(key);
    changes.push([key, value]);
    if (value !== undefined && ++puts >= scan.limit) break;
  }
  return changes;
}

/** The part of the span that determined `rows`: a scan that reached its limit saw no further. */
export function scannedSpan({ span, limit, reverse }: Scan, rows: readonly Row[]): Span {
  if (rows.length < limit) return span;
  const last = rows.at(-1)![0];
  return reverse ? { lower: last, upper: span.upper } : { lower: span.lower, upper: `${last}\0` };
}
