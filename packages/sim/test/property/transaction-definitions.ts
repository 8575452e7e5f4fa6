/** The isolation levels by brute force, and generators of histories. Shares no code with src. */
import {
  drawInteger,
  type Random,
  type RecordedTransaction,
  type TransactionLevel,
  type TransactionOperation,
  type TransactionValue,
} from '@ds/sim';

type Txn = RecordedTransaction;

export const LEVELS: TransactionLevel[] = [
  'read-committed',
  'read-atomic',
  'causal',
  'prefix',
  'snapshot',
  'serializable',
  'session-snapshot',
  'session-serializable',
  'strong-snapshot',
  'strict-serializable',
];

const valuesOf = (operations: readonly TransactionOperation[], key: TransactionValue) =>
  operations.flatMap((each) => (each.type !== 'read' && each.key === key ? [each.value] : []));
const writes = (txn: Txn, key: TransactionValue) =>
  txn.operations.some((each) => each.type !== 'read' && each.key === key);

/** Tries every commit order of the committed transactions and any of the unknown ones. */
export function levelsHolding(history: Txn[], lists: boolean): Set<TransactionLevel> {
  const holding = new Set<TransactionLevel>();
  const extend = (order: Txn[], rest: Txn[]) => {
    if (rest.every(({ outcome }) => outcome === 'unknown')) {
      for (const level of LEVELS) {
        if (!holding.has(level) && explains(history, order, lists, level)) holding.add(level);
      }
    }
    for (const next of rest) {
      // At every level, a committed transaction reads only from earlier ones.
      if (sourcesOf(next, order, lists))
        extend(
          [...order, next],
          rest.filter((each) => each !== next),
        );
    }
  };
  extend(
    [],
    history.filter(({ outcome }) => outcome !== 'aborted'),
  );
  return holding;
}

/** For each external read, the index in `before` of its writer; -1 for the initial state. */
function sourcesOf(txn: Txn, before: Txn[], lists: boolean) {
  const sources: { key: TransactionValue; from: number }[] = [];
  for (const [index, { type, key, value }] of txn.operations.entries()) {
    if (type !== 'read' || txn.outcome !== 'committed') continue;
    const own = valuesOf(txn.operations.slice(0, index), key);
    if (!lists && own.length > 0) {
      if (value === own.at(-1)) continue;
      return undefined;
    }
    const versions = [-1, ...[...before.keys()].filter((at) => writes(before[at]!, key))];
    const from = (own.length > 0 ? versions.slice(-1) : versions).find((at) => {
      const all = [
        ...before.slice(0, at + 1).flatMap(({ operations }) => valuesOf(operations, key)),
        ...own,
      ];
      return lists ? all.join() === String(value) : all.at(-1) === value;
    });
    if (from === undefined) return undefined;
    sources.push({ key, from });
  }
  return sources;
}

function explains(history: Txn[], order: Txn[], lists: boolean, level: TransactionLevel): boolean {
  const plain =
    level === 'snapshot' || level === 'serializable' || (lists && level === 'read-committed');
  const precedes = (a: Txn, b: Txn) =>
    !plain &&
    a.outcome === 'committed' &&
    ((a.process === b.process && history.indexOf(a) < history.indexOf(b)) ||
      (/^str/.test(level) && a.end! < b.start!));
  const pasts: number[][] = [];
  return order.every((txn, at) => {
    if (order.slice(at + 1).some((later) => precedes(later, txn))) return false;
    const before = order.slice(0, at);
    const where = (test: (other: Txn, index: number) => boolean) =>
      [...before.keys()].filter((index) => test(before[index]!, index));
    const sources = sourcesOf(txn, before, lists)!;
    const readFrom = sources.map(({ from }) => from);
    let visible = where((other, index) => precedes(other, txn) || readFrom.includes(index));
    if (level === 'causal')
      visible = pasts[at] = visible.flatMap((index) => [index, ...pasts[index]!]);
    if (level.endsWith('snapshot'))
      visible.push(
        ...where((other) =>
          txn.operations.some(({ type, key }) => type !== 'read' && writes(other, key)),
        ),
      );
    if (level.endsWith('snapshot') || level === 'prefix')
      visible = where((_, index) => index <= Math.max(...visible));
    if (level.endsWith('serializable')) visible = where(() => true);
    return sources.every(({ key, from }, index) => {
      if (level === 'read-committed') visible = lists ? [] : readFrom.slice(0, index);
      return visible.every((other) => other <= from || !writes(order[other]!, key));
    });
  });
}

/** A few transactions on a store that serves stale, and sometimes corrupt, reads. */
export function smallHistory(random: Random, lists: boolean): Txn[] {
  const below = (bound: number) => drawInteger(random, 0, bound - 1);
  const states: TransactionValue[][][] = [[[], [], []]];
  const keys = 2 + below(2);
  const sessions = 2 + below(5);
  const fractured = below(3) === 0;
  let counter = 0;
  const history = Array.from({ length: 3 + below(4) }, (_, index): Txn => {
    const stale = () => states[Math.max(below(states.length), below(states.length))]!;
    const snapshot = stale();
    const own: TransactionValue[][] = [[], [], []];
    const operations = Array.from({ length: 1 + below(4) }, (): TransactionOperation => {
      const key = below(keys);
      if (below(2) === 0) {
        own[key]!.push(++counter);
        return { type: lists ? 'append' : 'write', key, value: counter };
      }
      const state = own[key]!.length > 0 ? states.at(-1)! : fractured ? stale() : snapshot;
      const list = [...state[key]!, ...own[key]!];
      if (below(40) === 0)
        list.splice(
          below(list.length + 1),
          below(2),
          ...(below(2) ? [1 + below(counter + 2)] : []),
        );
      return { type: 'read', key, value: lists ? list : list.at(-1) };
    });
    const outcome = (['aborted', 'unknown'] as const)[below(14)] ?? 'committed';
    if (outcome === 'committed' || below(2) === 0)
      states.push(states.at(-1)!.map((list, key) => [...list, ...own[key]!]));
    const start = index + below(4);
    return { process: below(sessions), start, end: start + below(5), outcome, operations };
  });
  return history.sort((a, b) => a.start! - b.start!);
}

/**
 * Ten clients on a store with snapshot isolation, which also validates reads if `serializable`.
 * A key is retired after 16 writes, so its last writes often stay unobserved. In order of start.
 */
export function largeHistory(
  random: Random,
  count: number,
  lists: boolean,
  serializable: boolean,
): Txn[] {
  const below = (bound: number) => drawInteger(random, 0, bound - 1);
  const active = Array.from({ length: 100 }, (_, key) => key);
  const store: TransactionValue[][] = active.map(() => []);
  const finish: (((now: number) => void) | undefined)[] = [];
  const history: Txn[] = [];
  let counter = 0;
  for (let now = 0; history.length < count; now++) {
    const process = below(10);
    finish[process]?.(now);
    const seen = new Map<number, TransactionValue[]>();
    const own = new Map<number, TransactionValue[]>();
    const operations = Array.from({ length: 4 }, (): TransactionOperation => {
      const slot = below(active.length);
      if (store[active[slot]!]!.length >= 16) active[slot] = store.push([]) - 1;
      const key = active[slot]!;
      seen.set(key, store[key]!);
      const list = own.get(key) ?? store[key]!;
      if (below(2) === 0) return { type: 'read', key, value: lists ? list : list.at(-1) };
      own.set(key, [...list, ++counter]);
      return { type: lists ? 'append' : 'write', key, value: counter };
    });
    const start = now + 0.5;
    const id = history.push({ process, start, outcome: 'unknown', operations }) - 1;
    finish[process] = (end) => {
      const valid = [...(serializable ? seen : own).keys()].every(
        (key) => store[key] === seen.get(key),
      );
      if (valid) for (const [key, list] of own) store[key] = list;
      if (below(100) > 0)
        history[id] = { process, start, end, outcome: valid ? 'committed' : 'aborted', operations };
    };
  }
  return history;
}
