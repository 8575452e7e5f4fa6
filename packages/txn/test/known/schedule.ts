/** Runs interleaved transactions step by step, and searches for a serial order by brute force. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryStore } from '@ds/storage/memory';
import { type Isolation, openTransactions, TxnError } from '../../src/index.ts';

export type Level = Isolation | 'serial';
export type State = Record<string, number>;
export type Row = [key: string, value: number];
/** A value, `null` for an absent key, or rows. Undefined for writes and steps that never ran. */
export type Answer = number | null | Row[] | undefined;

interface Scan {
  readonly type: 'scan';
  readonly bounds: { gte?: string; lte?: string; limit?: number; reverse?: boolean };
  /** A new value for each row: `null` deletes it, and undefined leaves it unchanged. */
  readonly update?: ((value: number) => number | null | undefined) | undefined;
}
export type Step = { readonly txn: number } & (
  | { readonly type: 'get'; readonly key: string }
  | { readonly type: 'write'; readonly key: string; readonly value: number | null }
  | { readonly type: 'commit' | 'abort' }
  | Scan
);

export interface Outcome {
  readonly answers: Answer[];
  readonly committed: number[];
  /** The error code of each transaction that the database aborted. */
  readonly aborted: Record<number, string>;
  /** The steps that did not finish before the next one was issued. */
  readonly blocked: number[];
  readonly final: State;
}

export const SERIALIZABLE: readonly Level[] = ['serializable', 'two-phase-locking', 'serial'];
export const LEVELS: readonly Level[] = ['read-committed', 'snapshot', ...SERIALIZABLE];

/**
 * Parses steps such as `2r3` (transaction 2 reads key 3), `2w3=7` or `2p3=7` (put), `2d3` (delete),
 * `2s1-3` (scan), `2s` (scan all), `2s1-3>2` and `2s1-3<2` (the first or last two rows), `2c`
 * (commit) and `2a` (abort). `2u` scans all keys and applies the next of `updates`.
 */
export function parse(schedule: string, updates: Scan['update'][] = []): Step[] {
  let used = 0;
  return schedule.split(' ').map((word): Step => {
    const match = /^(\d)([rwpdsuca])(\d)?(?:=(\d+)|-(\d))?(?:([<>])(\d))?$/.exec(word);
    if (!match) throw new Error(`invalid step ${word}`);
    const [, id, type, key = '', value, lte, direction, limit] = match;
    const txn = Number(id);
    if (type === 'r') return { txn, type: 'get', key };
    if (type === 'c' || type === 'a') return { txn, type: type === 'c' ? 'commit' : 'abort' };
    if (type === 'u') return { txn, type: 'scan', bounds: {}, update: updates[used++] };
    if (type !== 's') return { txn, type: 'write', key, value: value ? Number(value) : null };
    const cut = direction ? { limit: Number(limit), reverse: direction === '<' } : {};
    return { txn, type: 'scan', bounds: { ...(lte ? { gte: key, lte } : {}), ...cut } };
  });
}

const ROLLBACK = new Error('rolled back by the schedule');
const toRows = (entries: Iterable<{ key: unknown; value: unknown }>): Row[] =>
  Array.from(entries, ({ key, value }) => [key as string, value as number]);

/** The writes of a step, given its answer. */
function writesOf(step: Step, answer: Answer): [string, number | null][] {
  if (step.type === 'write') return [[step.key, step.value]];
  if (step.type !== 'scan') return [];
  return (answer as Row[]).flatMap(([key, old]) => {
    const value = step.update?.(old);
    return value === undefined ? [] : [[key, value]];
  });
}

/**
 * Issues the steps in order, without retries. The later steps of a blocked transaction queue while
 * the others continue. A `serial` transaction runs as a whole at its last step.
 */
export async function execute(
  initial: State,
  steps: readonly Step[],
  levelOf: (txn: number) => Level,
): Promise<Outcome> {
  const store = new MemoryStore();
  const db = await openTransactions({ store, encoding: 'json', maxAttempts: 1 });
  await db.serial((tx) => {
    for (const [key, value] of Object.entries(initial)) tx.put(key, value);
  });
  const answers: Answer[] = steps.map(() => undefined);
  const committed: number[] = [];
  const aborted: Record<number, string> = {};
  const done = new Set<number>();
  const issue: (() => void)[] = [];
  const issued = steps.map(() => new Promise<void>((resolve) => issue.push(resolve)));

  async function transact(txn: number): Promise<void> {
    const own = [...steps.entries()].filter(([, step]) => step.txn === txn);
    const isolation = levelOf(txn);
    if (isolation === 'serial') {
      for (const [at] of own) await issued[at]?.then(() => done.add(at));
      return db.serial((tx) => {
        for (const [at, step] of own) {
          if (step.type === 'abort') throw ROLLBACK;
          if (step.type === 'get') answers[at] = (tx.get(step.key) as number) ?? null;
          if (step.type === 'scan') answers[at] = toRows(tx.range(step.bounds));
          for (const [key, value] of writesOf(step, answers[at])) {
            if (value === null) tx.delete(key);
            else tx.put(key, value);
          }
        }
      });
    }
    return db.run(
      async (tx) => {
        for (const [at, step] of own) {
          await issued[at];
          if (step.type === 'abort') throw ROLLBACK;
          if (step.type === 'commit') return;
          if (step.type === 'get') answers[at] = ((await tx.get(step.key)) as number) ?? null;
          if (step.type === 'scan') answers[at] = toRows(await tx.range(step.bounds));
          for (const [key, value] of writesOf(step, answers[at])) {
            await (value === null ? tx.delete(key) : tx.put(key, value));
          }
          done.add(at);
        }
      },
      { isolation },
    );
  }

  const ended = new Set<number>();
  const running = [...new Set(steps.map((step) => step.txn))].map(async (txn) => {
    try {
      await transact(txn);
      committed.push(txn);
    } catch (error) {
      if (error instanceof TxnError && /CONFLICT|DEADLOCK/.test(error.code)) {
        aborted[txn] = error.code;
      } else if (error !== ROLLBACK) throw error;
    }
    ended.add(txn);
  });
  const blocked: number[] = [];
  for (const [at, { txn }] of steps.entries()) {
    issue[at]?.();
    // Nothing here waits for a timer or for I/O, so a step that is unfinished after a few turns of
    // the event loop waits for a lock.
    const finished = () => done.has(at) || ended.has(txn);
    await nextTurn();
    for (let turn = 0; turn < 6 && !finished(); turn++) await nextTurn();
    if (!finished()) blocked.push(at);
  }
  await Promise.all(running);
  const final = Object.fromEntries(await db.serial((tx) => toRows(tx.range({}))));
  await db.close();
  if (store.status().snapshots > 0) throw new Error('a snapshot was not released');
  return { answers, committed: committed.sort(), aborted, blocked, final };
}

/**
 * An order of the committed transactions that explains the final state and the reads of those that
 * `checked` selects, or undefined if there is none.
 */
export function serialOrder(
  initial: State,
  steps: readonly Step[],
  { answers, committed, final }: Outcome,
  checked: (txn: number) => boolean = () => true,
): number[] | undefined {
  const same = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
  const rowsOf = (state: State) => Object.entries(state).sort(([a], [b]) => (a < b ? -1 : 1));

  function replay(txn: number, state: State): boolean {
    return steps.every((step, at) => {
      if (step.txn !== txn) return true;
      let answer: Answer;
      if (step.type === 'get') answer = state[step.key] ?? null;
      if (step.type === 'scan') {
        const { gte = '', lte = '~', limit, reverse } = step.bounds;
        const rows = rowsOf(state).filter(([key]) => gte <= key && key <= lte);
        answer = (reverse ? rows.reverse() : rows).slice(0, limit);
      }
      for (const [key, value] of writesOf(step, answers[at])) {
        if (value === null) delete state[key];
        else state[key] = value;
      }
      return !checked(txn) || same(answer, answers[at]);
    });
  }

  function search(state: State, left: number[]): number[] | undefined {
    if (left.length === 0) return same(rowsOf(state), rowsOf(final)) ? [] : undefined;
    for (const txn of left) {
      const next = { ...state };
      const others = left.filter((other) => other !== txn);
      const rest = replay(txn, next) ? search(next, others) : undefined;
      if (rest) return [txn, ...rest];
    }
    return undefined;
  }
  return search(initial, committed);
}
