/** The input and the result of `checkTransactions`. docs/transactions.md defines the levels. */

export type TransactionLevel =
  | 'read-committed'
  | 'read-atomic'
  | 'causal'
  | 'prefix'
  | 'snapshot'
  | 'serializable'
  | 'session-snapshot'
  | 'session-serializable'
  | 'strong-snapshot'
  | 'strict-serializable';

/** A key, a list element or a register value. Compared by identity, so `1` differs from `'1'`. */
export type TransactionValue = string | number;

/** Each value must be appended or written to its key only once, also across retries. */
export type TransactionOperation =
  | {
      readonly type: 'append' | 'write';
      readonly key: TransactionValue;
      readonly value: TransactionValue;
    }
  | {
      readonly type: 'read';
      readonly key: TransactionValue;
      /** The whole list, or the register's value; `undefined` or `null` if the key was absent. */
      readonly value?: readonly TransactionValue[] | TransactionValue | null | undefined;
    };

/** One attempt of a transaction. Record each retry separately. */
export interface RecordedTransaction {
  /** The session. Its transactions ran in order of `start`, or else in history order. */
  readonly process?: string | number | undefined;
  /** Times may have any unit and origin. A transaction precedes another if `end < start`. */
  readonly start?: number | undefined;
  readonly end?: number | undefined;
  /** A transaction with an `'unknown'` outcome may commit at any later time, or never. */
  readonly outcome: 'committed' | 'aborted' | 'unknown';
  /** In program order. Reads are checked only if the outcome is `'committed'`. */
  readonly operations: readonly TransactionOperation[];
}

export interface TransactionCheckOptions {
  readonly level: TransactionLevel;
  /** Bounds the search for a version order that the reads leave open. @default 10_000_000 */
  readonly maxSteps?: number;
}

type CycleAnomaly = 'G0' | 'G1c' | 'G-single' | 'G-nonadjacent' | 'G2';

export type TransactionAnomaly =
  | CycleAnomaly
  | `${CycleAnomaly}-${'session' | 'realtime'}`
  | 'G1a'
  | 'G1b'
  | 'internal'
  | 'invented-value'
  | 'duplicate-element'
  | 'incompatible-order'
  | 'lost-append'
  | 'lost-update'
  | 'non-monotonic-read'
  | 'fractured-read'
  | 'causality-violation'
  | 'no-version-order';

/** An edge of a cycle. `from` and `to` are indexes into the history. */
export interface TransactionDependency {
  readonly from: number;
  readonly to: number;
  readonly kind: 'ww' | 'wr' | 'rw' | 'session' | 'realtime';
  /** Absent for `'session'` and `'realtime'`. */
  readonly key?: TransactionValue;
}

export interface TransactionResult {
  /** `'unknown'` if the search reached `maxSteps`. It is truthy, so compare with `true`. */
  readonly ok: boolean | 'unknown';
  /** `ok` in the terms of the other checkers. */
  readonly verdict: 'kept' | 'violated' | 'undecided';
  readonly anomaly?: TransactionAnomaly;
  readonly cycle?: readonly TransactionDependency[];
  /** Present unless `ok` is `true`. */
  readonly message?: string;
}
