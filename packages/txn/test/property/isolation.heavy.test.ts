/** Random schedules: the conflict graph against its definition, and mixed levels against a search. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ConflictGraph, ReadSet } from '../../src/ssi-conflict-graph.ts';
import { execute, LEVELS, parse, SERIALIZABLE, serialOrder } from '../known/schedule.ts';

const { DS_SEEDS = '1', DS_FIRST_SEED = '0' } = process.env;
const runs = (count: number) => ({
  seed: Number(DS_FIRST_SEED),
  numRuns: Math.ceil(count * Number(DS_SEEDS)),
});

function readSet(...keys: string[]): ReadSet {
  const reads = new ReadSet();
  for (const key of keys) reads.addKey(key);
  return reads;
}

describe('the conflict graph', () => {
  const KEYS = ['a', 'aa', 'ab', 'aba', 'abb', 'b', 'ba', 'c'];
  const key = fc.constantFrom(...KEYS);
  const event = fc.record({
    client: fc.nat(4),
    kind: fc.constantFrom('snapshot', 'snapshot', 'snapshot', 'locked', 'abort'),
    keys: fc.array(key, { maxLength: 2 }),
    range: fc.option(fc.tuple(key, fc.option(key, { nil: undefined })), { freq: 2 }),
    writes: fc.uniqueArray(key, { maxLength: 2 }),
  });
  /** A committed transaction that saw the first `snapshot` commits. */
  type Commit = { snapshot: number; reads: string[]; writes: string[] };

  /** Whether the last commit lies on a cycle of the complete, unpruned graph. */
  function closesCycle(log: Commit[]): boolean {
    const meet = (a: string[], b: string[]) => a.some((key) => b.includes(key));
    const reached = new Set([log.length - 1]);
    for (const from of reached) {
      const a = log[from] as Commit;
      for (const [to, b] of log.entries()) {
        const edge =
          (from < to && meet(a.writes, b.writes)) ||
          (from < b.snapshot && meet(a.writes, b.reads)) ||
          (from !== to && a.snapshot <= to && meet(a.reads, b.writes));
        if (edge && to === log.length - 1) return true;
        if (edge) reached.add(to);
      }
    }
    return false;
  }

  it.each([
    ['refuses exactly the commits that close a cycle, and ends empty', undefined],
    ['admits no cycle when it drops old transactions', 0],
  ])('%s', async (_, maxOld) => {
    const events = fc.array(event, { minLength: 20, maxLength: 60 });
    const property = fc.property(events, (events) => {
      const graph = new ConflictGraph(maxOld);
      const log: Commit[] = [];
      const open = new Map<number, { at: number; snapshot: number }>();
      for (const { client, kind, keys, range, writes } of events) {
        const own = kind === 'locked' ? undefined : open.get(client);
        if (!own && kind !== 'locked') {
          open.set(client, { at: graph.begin(), snapshot: log.length });
          continue;
        }
        if (kind !== 'abort') {
          const reads = readSet(...keys);
          if (range) reads.addRange(...range);
          const scanned = KEYS.filter((key) => range && range[0] <= key && key < (range[1] ?? 'z'));
          log.push({ snapshot: own?.snapshot ?? log.length, reads: [...keys, ...scanned], writes });
          const refused = graph.commit(reads, writes, own?.at) !== undefined;
          if (maxOld === undefined || !refused) expect(refused).toBe(closesCycle(log));
          if (refused) log.pop();
        }
        if (own) graph.end(own.at);
        if (own) open.delete(client);
      }
      for (const { at } of open.values()) graph.end(at);
      expect(graph.size).toBe(0);
    });
    await fc.assert(property, runs(1000));
  });

  it('names the keys of a write skew', () => {
    const graph = new ConflictGraph();
    const [first, second] = [graph.begin(), graph.begin()];
    expect(graph.commit(readSet('a', 'x'), ['b'], first)).toBeUndefined();
    expect(graph.commit(readSet('b', 'x'), ['a', 'y'], second)).toEqual(['b', 'a']);
  });

  it('retains no more commits than there are clients when conflicts are rare', () => {
    const graph = new ConflictGraph();
    const open = Array.from({ length: 64 }, () => graph.begin());
    let largest = 0;
    for (let turn = 0; turn < 5000; turn++) {
      const at = open.shift() as number;
      const key = `${turn % 100}`;
      expect(graph.commit(readSet(key, 'shared'), [key], at)).toBeUndefined();
      graph.end(at);
      open.push(graph.begin());
      largest = Math.max(largest, graph.size);
    }
    expect(largest).toBeLessThanOrEqual(64);
  });

  it('stays bounded on an endless chain of stale reads', () => {
    const graph = new ConflictGraph(100);
    let at = graph.begin();
    let refused = 0;
    for (let turn = 1; turn <= 2000; turn++) {
      const next = graph.begin();
      if (graph.commit(readSet(`${turn - 1}`), [`${turn}`], at)) refused++;
      graph.end(at);
      at = next;
      expect(graph.size).toBeLessThanOrEqual(102);
    }
    expect(refused).toBeLessThanOrEqual(20);
  });
});

it('serializable, locking and serial transactions have a serial order among any others', async () => {
  const key = fc.integer({ min: 1, max: 5 });
  const operation = fc.oneof(
    key.map((key) => `r${key}`),
    key.map((key) => `w${key}=`),
    key.map((key) => `w${key}=`),
    key.map((key) => `d${key}`),
    fc
      .tuple(key, key, fc.constantFrom('', '', '>1', '<1', '>2', '<2'))
      .map(([a, b, limit]) => `s${Math.min(a, b)}-${Math.max(a, b)}${limit}`),
  );
  const transaction = fc.record({
    level: fc.constantFrom('serializable' as const, 'serializable' as const, ...LEVELS),
    operations: fc.array(operation, { minLength: 1, maxLength: 4 }),
    end: fc.constantFrom(...'ccccccca'),
  });
  const transactions = fc.array(transaction, { minLength: 3, maxLength: 5 });
  const turns = fc.array(fc.nat(59), { minLength: 25, maxLength: 25 });
  const property = fc.property(transactions, turns, async (transactions, turns) => {
    const queues = transactions.map(({ operations, end }, txn) =>
      [...operations, end].map((word) => `${txn}${word}`),
    );
    const words = turns.flatMap((turn, at) => {
      const left = queues.filter((queue) => queue.length > 0);
      return left[turn % left.length]?.shift()?.replace('=', `=${100 + at}`) ?? [];
    });
    const initial = { 1: 10, 3: 30, 5: 50 };
    const steps = parse(words.join(' '));
    const levelOf = (txn: number) => transactions[txn]?.level ?? 'serializable';
    const outcome = await execute(initial, steps, levelOf);
    // The reads of weaker transactions are unconstrained, but their writes must fit the order.
    const order = serialOrder(initial, steps, outcome, (txn) =>
      SERIALIZABLE.includes(levelOf(txn)),
    );
    expect(order, `${words.join(' ')} gave ${JSON.stringify(outcome)}`).toBeDefined();
  });
  await fc.assert(property, runs(1500));
});
