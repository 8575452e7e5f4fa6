/** Records every attempt of every transaction, and judges the history against the final state. */
import assert from 'node:assert/strict';
import { checkTransactions } from '@ds/sim';
import type { Isolation } from '../../src/index.ts';

export type Mode = Isolation | 'serial';
export type List = readonly number[];
type Level = NonNullable<Parameters<typeof checkTransactions>[1]>['level'];

export type Operation =
  | { readonly type: 'append'; readonly key: string; readonly value: number }
  | { readonly type: 'read'; readonly key: string; readonly value: List };

export interface Attempt {
  readonly mode: Mode;
  readonly start: number;
  readonly operations: Operation[];
  end?: number;
  outcome: 'committed' | 'aborted' | 'unknown';
  /** The caller received the function's own error, which may depend on its reads. */
  hasThrown?: boolean;
  /** How many copies of the token it found. */
  tokens?: number;
}

/** Stands for the only element of a key that was deleted, until the deleter is known. */
export const DELETED = -1;

const LOCKING: readonly Mode[] = ['serial', 'two-phase-locking'];
const SERIALIZABLE: readonly Mode[] = [...LOCKING, 'serializable'];
const SNAPSHOT: readonly Mode[] = [...SERIALIZABLE, 'snapshot'];

/** Each level binds the reads of some modes, and the writes of all. */
export type Promises = readonly (readonly [Level, readonly Mode[]])[];
export const ON_ONE_STORE: Promises = [
  ['read-committed', [...SNAPSHOT, 'read-committed']],
  ['strong-snapshot', SNAPSHOT],
  ['serializable', SERIALIZABLE],
  ['strict-serializable', LOCKING],
];
export const ACROSS_SHARDS: Promises = [['strict-serializable', SERIALIZABLE]];

export class Ledger {
  readonly attempts: Attempt[] = [];
  /** The keys whose deletion counts as an append. */
  readonly #deletable: readonly string[];
  #ticks = 0;

  constructor(deletable: readonly string[]) {
    this.#deletable = deletable;
  }

  /** A number that is larger than all earlier ones: a time, or a value to append. */
  next(): number {
    return ++this.#ticks;
  }

  begin(mode: Mode, start: number): Attempt {
    const attempt: Attempt = { mode, start, operations: [], outcome: 'unknown' };
    this.attempts.push(attempt);
    return attempt;
  }

  /** `final` is the last transaction, which has read every key. */
  check(final: Attempt, promises: Promises): void {
    const lists = new Map(final.operations.map(({ key, value }) => [key, value as List]));
    const deleters = this.#settleOutcomes(lists);
    const named = (key: string, list: List): List =>
      list[0] === DELETED ? [deleters.get(key) ?? DELETED] : list;
    for (const { outcome, hasThrown, operations, tokens = 1 } of this.attempts) {
      if (outcome !== 'committed' && !hasThrown) continue;
      assert(tokens === 1, `a transaction found ${tokens} tokens`);
      const written = new Set<string>();
      for (const { type, key, value } of operations) {
        if (type === 'append') written.add(key);
        if (type === 'append' || written.has(key)) continue;
        const survives = value.every((element, i) => lists.get(key)![i] === element);
        assert(survives, `a read was lost: ${key} was [${value}] and ends as [${lists.get(key)}]`);
      }
    }
    for (const [level, modes] of promises) {
      if (!this.attempts.some((each) => each !== final && modes.includes(each.mode))) continue;
      const history = this.attempts.map(({ mode, start, end, outcome, operations }) => ({
        start,
        outcome,
        ...(end !== undefined && { end }),
        operations: operations.flatMap((operation): Operation[] => {
          if (operation.type === 'append') return [operation];
          if (outcome !== 'committed' || !modes.includes(mode)) return [];
          return [{ ...operation, value: named(operation.key, operation.value) }];
        }),
      }));
      const { ok, message } = checkTransactions(history, { level });
      assert(ok === true, `the history is not ${level}: ${message}`);
    }
  }

  /** Checks atomicity and durability, decides unknown outcomes, and returns each key's deletion. */
  #settleOutcomes(lists: ReadonlyMap<string, List>): Map<string, number> {
    const deleters = new Map<string, number>();
    for (const attempt of this.attempts) {
      const appends = attempt.operations.filter((operation) => operation.type === 'append');
      const deletes = appends.filter(({ key }) => this.#deletable.includes(key));
      const puts = appends.filter((append) => !deletes.includes(append));
      const visible = puts.filter(({ key, value }) => lists.get(key)!.includes(value)).length;
      const shown = `${attempt.mode} ${appends.map(({ key, value }) => `${key}+${value}`)}`;
      assert(visible === 0 || visible === puts.length, `a commit is partly visible: ${shown}`);
      if (attempt.outcome === 'unknown') attempt.outcome = visible > 0 ? 'committed' : 'aborted';
      if (attempt.outcome === 'aborted') {
        assert(visible === 0, `an aborted transaction is visible: ${shown}`);
        continue;
      }
      assert(visible === puts.length, `an acknowledged commit was lost: ${shown}`);
      for (const { key, value } of deletes) {
        assert(lists.get(key)![0] === DELETED, `a committed delete was lost: ${shown}`);
        assert(!deleters.has(key), `two transactions found and deleted ${key}: ${shown}`);
        deleters.set(key, value);
      }
    }
    return deleters;
  }
}
