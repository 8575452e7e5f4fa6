import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  hopping,
  type JoinType,
  Pipeline,
  session,
  TestDriver,
  tumbling,
} from '../../src/index.ts';
import { Task } from '../../src/task.ts';

type Event = readonly [side: 0 | 1, key: string, value: string | null, timestamp: number];

const LAG = 8;
const pair = (left: unknown, right: unknown) => `${left}-${right}`;
const types = fc.constantFrom<JoinType>('inner', 'left', 'outer');
const source = { maxOutOfOrderMs: LAG };
const check = { seed: 1, numRuns: 50 };

/** Events that are at most LAG out of order, so that none is late. */
const events = fc
  .array(
    fc.tuple(
      fc.constantFrom(0 as const, 1 as const),
      fc.constantFrom('a', 'b/1', ''),
      fc.nat(4),
      fc.nat(LAG),
    ),
    { maxLength: 40, size: 'max' },
  )
  .map((list) =>
    list.map(
      ([side, key, kind, lag], at): Event => [side, key, kind ? `v${at}` : null, 2 * at - lag - 10],
    ),
  );

/** Feeds the first two nodes. With `restarts`, restores a new task from JSON after every record. */
function run(p: Pipeline, input: readonly Event[], restarts: boolean) {
  const out: string[] = [];
  const stored = new Map<string, string>();
  const open = () => {
    const task: Task = new Task({
      nodes: p.nodes,
      sink: () => (key, value, timestamp) => {
        expect(timestamp).toBeGreaterThanOrEqual(task.watermark(p.nodes[2]!));
        out.push(`${key} ${value} ${timestamp}`);
      },
    });
    for (const change of [...stored.values()].reverse())
      task.restore(...(JSON.parse(change) as [string, string, unknown]));
    task.restored();
    return task;
  };
  let task = open();
  for (const [side, key, value, timestamp] of input) {
    task.ingest(p.nodes[side]!, key, value, timestamp, 0);
    for (const change of task.drain()) {
      if (change[2] === undefined) stored.delete(`${change[0]} ${change[1]}`);
      else stored.set(`${change[0]} ${change[1]}`, JSON.stringify(change));
    }
    if (restarts) task = open();
  }
  for (const node of p.nodes.slice(0, 2)) task.advance(node, 1e6);
  const maps = [...task.maps].filter(([name]) => name !== 'watermarks');
  return { out, entries: maps.reduce((sum, [, map]) => sum + map.size, 0) };
}

/** The result of an undisturbed run, which a run with restarts must equal. */
function resultOf(p: Pipeline, input: readonly Event[]) {
  const result = run(p, input, false);
  expect(run(p, input, true)).toEqual(result);
  return result;
}

function nestedLoop(input: readonly Event[], type: JoinType, matches: (gap: number) => boolean) {
  const [left, right] = [0, 1].map((side) =>
    input.filter((e) => e[0] === side && e[2] !== null),
  ) as [Event[], Event[]];
  const meet = (l: Event, r: Event) => l[1] !== '' && l[1] === r[1] && matches(r[3] - l[3]);
  const out = left.flatMap((l) => {
    const pairs = right.filter((r) => meet(l, r));
    if (pairs.length === 0 && type !== 'inner') return [`${l[1]} ${l[2]}-null ${l[3]}`];
    return pairs.map((r) => `${l[1]} ${l[2]}-${r[2]} ${Math.max(l[3], r[3])}`);
  });
  const alone = right.filter((r) => type === 'outer' && !left.some((l) => meet(l, r)));
  return [...out, ...alone.map((r) => `${r[1]} null-${r[2]} ${r[3]}`)].sort();
}

/** The key's row with the greatest timestamp up to `time`; of equal ones, the last to arrive. */
function asOf(input: readonly Event[], side: number, key: string, time: number): string | null {
  const rows = input.filter((e) => e[0] === side && e[1] === key && key !== '' && e[3] <= time);
  return rows.sort((a, b) => a[3] - b[3]).at(-1)?.[2] ?? null;
}

describe('with and without restarts', () => {
  it('an interval join equals a nested loop, and releases its state', async () => {
    const property = fc.property(
      events,
      types,
      fc.integer({ min: -6, max: 12 }),
      fc.nat(12),
      (input, type, beforeMs, width) => {
        const afterMs = width - beforeMs;
        const p = new Pipeline();
        p.stream('L', source)
          .join(p.stream('R', source), { type, beforeMs, afterMs }, pair)
          .to('out');
        const { out, entries } = resultOf(p, input);
        expect(out.sort()).toEqual(
          nestedLoop(input, type, (gap) => gap >= -beforeMs && gap <= afterMs),
        );
        expect(entries).toBe(0);
      },
    );
    await fc.assert(property, check);
  });

  it('a window join equals a nested loop per window, and releases its state', async () => {
    const property = fc.property(
      events,
      types,
      fc.integer({ min: 3, max: 10 }),
      (input, type, stepMs) => {
        const p = new Pipeline();
        p.stream('L', source)
          .join(p.stream('R', source), { type, window: hopping(10, stepMs) }, pair)
          .to('out');
        const copies = input.flatMap(([side, key, value, time]) =>
          Array.from({ length: 10 }, (_, back) => time - back)
            .filter((start) => start % stepMs === 0)
            .map((start): Event => [side, key, value, start + 9]),
        );
        const { out, entries } = resultOf(p, input);
        expect(out.sort()).toEqual(nestedLoop(copies, type, (gap) => gap === 0));
        expect(entries).toBe(0);
      },
    );
    await fc.assert(property, check);
  });

  const liveRows = (input: readonly Event[], side: number) =>
    ['a', 'b/1'].filter((key) => asOf(input, side, key, Infinity) !== null).length;

  it('a versioned lookup reads the row as of the record, and keeps only live rows', async () => {
    const property = fc.property(events, (input) => {
      const p = new Pipeline();
      p.stream('L', source)
        .join(p.table('R', { ...source, versioned: true }), { type: 'left', historyMs: 0 }, pair)
        .to('out');
      const out = input.flatMap(([side, key, value, time], at) =>
        side === 0 && value !== null
          ? [`${key} ${value}-${asOf(input.slice(0, at), 1, key, time)} ${time}`]
          : [],
      );
      expect(resultOf(p, input)).toEqual({ out, entries: liveRows(input, 1) });
    });
    await fc.assert(property, check);
  });

  it('a join of versioned tables ends with the newest rows, and forgets deletions', async () => {
    const property = fc.property(events, (input) => {
      const p = new Pipeline();
      const table = (name: string) => p.table(name, { ...source, versioned: true });
      table('L').join(table('R'), { type: 'outer', historyMs: 0 }, pair).to('out');
      const { out, entries } = run(p, input, false);
      expect(run(p, input, true).out).toEqual(out);
      for (const key of ['a', 'b/1']) {
        const last = out.findLast((line) => line.startsWith(key))?.split(' ')[1] ?? 'null';
        const rows = pair(asOf(input, 0, key, Infinity), asOf(input, 1, key, Infinity));
        expect(last).toBe(rows === 'null-null' ? 'null' : rows);
      }
      expect(entries).toBe(liveRows(input, 0) + liveRows(input, 1));
    });
    await fc.assert(property, check);
  });
});

describe('a join', () => {
  const values = (driver: TestDriver, sink: string) =>
    driver.output(sink).map(({ value }) => value);

  it('accepts records within the allowed lateness, and diverts older ones', () => {
    const p = new Pipeline();
    p.stream('L')
      .join(p.stream('R'), { withinMs: 5, allowedLatenessMs: 10, late: 'old' }, pair)
      .to('out');
    const driver = new TestDriver(p);
    driver.feed('L', { key: 'k', value: 'A', timestamp: 85 });
    driver.advanceTo(100);
    driver.feed('R', { key: 'k', value: 'a', timestamp: 90 });
    driver.feed('R', { key: 'k', value: 'b', timestamp: 89 });
    expect([values(driver, 'out'), values(driver, 'old')]).toEqual([['A-a'], ['b']]);
  });

  it('diverts a record whose version has been dropped', () => {
    const p = new Pipeline();
    p.stream('L')
      .join(p.table('R', { versioned: true }), { historyMs: 10, late: 'old' }, pair)
      .to('out');
    const driver = new TestDriver(p);
    driver.feed('R', { key: 'k', value: 'a', timestamp: 1 });
    driver.feed('R', { key: 'k', value: 'b', timestamp: 5 });
    driver.advanceTo(100);
    driver.feed('L', { key: 'k', value: 'A', timestamp: 4 });
    driver.feed('L', { key: 'k', value: 'B', timestamp: 5 });
    expect([values(driver, 'out'), values(driver, 'old')]).toEqual([['B-b'], ['A']]);
  });

  it('with a silent table does not delay windows', () => {
    const p = new Pipeline();
    p.stream('L').join(p.table('R'), { type: 'left' }, pair).window(tumbling(10)).count().to('out');
    const driver = new TestDriver(p);
    for (const timestamp of [1, 10]) driver.feed('L', { key: 'k', value: 'A', timestamp });
    expect(values(driver, 'out')).toEqual([{ start: 0, end: 10, value: 1 }]);
  });

  it('rejects invalid arguments', () => {
    const p = new Pipeline();
    const [stream, table] = [p.stream('S'), p.table('T')];
    expect(() => stream.join(stream, {}, pair)).toThrow(/exactly one time range/);
    expect(() => stream.join(stream, { withinMs: 1, afterMs: 1 }, pair)).toThrow(/exactly one/);
    expect(() => stream.join(stream, { beforeMs: -2, afterMs: 1 }, pair)).toThrow(RangeError);
    expect(() => stream.join(stream, { window: session(1) }, pair)).toThrow(/tumbling or hopping/);
    expect(() => stream.join(table, { type: 'outer' as never }, pair)).toThrow(/"inner" or "left"/);
    expect(() => stream.join(table, { withinMs: 1 } as never, pair)).toThrow(/no option/);
    expect(() => table.join(stream as never, {}, pair)).toThrow(/must be a table/);
    expect(() => table.join(table, {}, async () => 1)).toThrow(/synchronous/);
    expect(() => table.join(new Pipeline().table('T'), {}, pair)).toThrow(/same pipeline/);
  });
});
