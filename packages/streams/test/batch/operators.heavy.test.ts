import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareKeys, hashKey, sortableText } from '../../src/batch/keys.ts';
import { decodeRequest, decodeResponse } from '../../src/batch/protocol.ts';
import { type Dataset, dataset, type Key, type Progress } from '../../src/batch.ts';
import { collect, jsonLines, MemoryObjects, sorted } from './memory-objects.ts';

interface Row {
  readonly key: Key;
  readonly id: number;
}

const keys = fc.constantFrom<Key>(null, 1, '1', 2.5, true, 'é😀', '', [1], [1, null], ['a', 2]);
const rows = fc
  .array(keys, { maxLength: 40, size: 'max' })
  .map((all) => all.map((key, id) => ({ key, id })));
const tuning = fc.record({
  partitions: fc.constantFrom(1, 3, 130),
  memoryBytes: fc.constantFrom(1_024, 1_000_000),
  splitBytes: fc.constantFrom(97, 1_000_000),
});
const input = dataset<Row>('in');
const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

function nestedLoopJoin(left: Row[], right: Row[], type: string): unknown[] {
  const text = ({ key }: Row): string => JSON.stringify(key);
  const match = (a: Row, b: Row): boolean => text(a) === text(b) && !text(a).includes('null');
  const unmatched = (side: Row[], other: Row[], name: string): Row[] =>
    type === name || type === 'full' ? side.filter((a) => !other.some((b) => match(a, b))) : [];
  return [
    ...left.flatMap((a) => right.filter((b) => match(a, b)).map((b) => [a, b])),
    ...unmatched(left, right, 'left').map((row) => [row, null]),
    ...unmatched(right, left, 'right').map((row) => [null, row]),
  ];
}

describe('operators equal a plain computation, however they spill', () => {
  const types = ['inner', 'left', 'right', 'full'] as const;
  const joins = [
    ...types.flatMap((type) => [['sort-merge', type] as const, ['partitioned', type] as const]),
    ...types.slice(0, 2).map((type) => ['broadcast', type] as const),
  ];
  it.each(joins)('the %s %s join', async (strategy, type) => {
    const job = input.join(dataset<Row>('right'), { on: 'key', type, strategy });
    const property = fc.property(rows, rows, tuning, async (left, right, options) => {
      const memoryBytes = strategy === 'broadcast' ? 1e6 : options.memoryBytes;
      const result = await collect(job, { in: left, right }, { ...options, memoryBytes });
      expect(sorted(result.rows)).toEqual(sorted(nestedLoopJoin(left, right, type)));
    });
    await fc.assert(property, { seed: 1, numRuns: 6 });
  });

  it('union keeps the order of its sides, through every operator', async () => {
    const both = input.union(dataset<Row>('right'));
    const property = fc.property(rows, rows, tuning, async (left, right, options) => {
      const run = async (job: Dataset, more = {}) =>
        (await collect(job, { in: left, right }, { ...options, ...more })).rows;
      const all = [...left, ...right];
      expect(await run(both.union(input))).toEqual([...all, ...left]);
      const ids = both.map(({ id }) => [0, [id]]).reduceByKey((a, b) => [...a, ...b]);
      expect(await run(ids.flatMap(([, each]) => each))).toEqual(all.map(({ id }) => id));
      for (const strategy of ['sort-merge', 'partitioned', 'broadcast'] as const) {
        const job = both.join(both, { on: 'key', type: 'left', strategy });
        const joined = await run(job, strategy === 'broadcast' ? { memoryBytes: 1e6 } : {});
        expect(sorted(joined)).toEqual(sorted(nestedLoopJoin(all, all, 'left')));
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 4 });
  });

  it('distinct keeps the first row of a key, and limit the first rows', async () => {
    const property = fc.property(rows, fc.nat(45), tuning, async (all, count, options) => {
      const run = async (job: Dataset) => (await collect(job, { in: all }, options)).rows;
      const firsts = all.filter(
        ({ key }, at) => all.findIndex((row) => compareKeys(row.key, key) === 0) === at,
      );
      expect(sorted(await run(input.distinct('key')))).toEqual(sorted(firsts));
      const reordered = input.map(({ key, id }) => ({ id, key }));
      expect(sorted(await run(input.union(reordered).distinct()))).toEqual(sorted(all));
      const twice = input.limit(count).flatMap((row) => [row, row]);
      expect(await run(twice)).toEqual(all.slice(0, count).flatMap((row) => [row, row]));
      const top = input.sortBy('id', { descending: true }).limit(count);
      expect(await run(top)).toEqual(all.toReversed().slice(0, count));
    });
    await fc.assert(property, { seed: 1, numRuns: 6 });
  });

  it('limit stops reading a split that has given enough rows', async () => {
    const result = await collect(dataset('in').limit(2), { in: range(100_000) }, {});
    expect(result.rows).toEqual([0, 1]);
    expect(result.rowsRead).toBeLessThan(20_000);
  });

  it('reduceByKey folds in input order, and sortBy is stable', async () => {
    const lists = input.map(({ key, id }) => [key, [id]]).reduceByKey((a, b) => [...a, ...b]);
    const property = fc.property(rows, tuning, fc.boolean(), async (all, options, descending) => {
      const expected = new Map<string, [Key, number[]]>();
      for (const { key, id } of all) {
        expected.set(JSON.stringify(key), [
          key,
          [...(expected.get(JSON.stringify(key))?.[1] ?? []), id],
        ]);
      }
      expect(sorted((await collect(lists, { in: all }, options)).rows)).toEqual(
        sorted([...expected.values()]),
      );
      expect(
        (await collect(input.sortBy('key', { descending }), { in: all }, options)).rows,
      ).toEqual(all.toSorted((a, b) => (descending ? -1 : 1) * compareKeys(a.key, b.key)));
    });
    await fc.assert(property, { seed: 2, numRuns: 12 });
  });

  it('more runs than one merge takes', async () => {
    const all = range(700).map((id) => ({ key: (id * 37) % 11, id }));
    const result = await collect(input.sortBy('key'), { in: all }, { memoryBytes: 1_024 });
    expect(result.spills).toBeGreaterThan(128);
    expect(result.rows).toEqual(all.toSorted((a, b) => a.key - b.key));
  });

  it.each(['sort-merge', 'partitioned'] as const)(
    'a hot key that exceeds memory, %s',
    async (strategy) => {
      const hot = range(60).map((id) => ({ key: 'hot', id }));
      const job = input.join(input, { on: 'key', strategy }).map(([a, b]) => a.id * 60 + b.id);
      const result = await collect(job, { in: hot }, { memoryBytes: 1_024 });
      expect(result.rows.toSorted((a, b) => a - b)).toEqual(range(3_600));
    },
  );

  it('a growing accumulator spills, and a row may span many blocks', async () => {
    const job = input.map(({ id }) => ['all', `${id}😀`.repeat(300)]).reduceByKey((a, b) => a + b);
    const all = range(100).map((id) => ({ key: 0, id }));
    const result = await collect(job, { in: all }, { memoryBytes: 50_000 });
    expect(result.spills).toBeGreaterThan(2);
    expect(result.rows).toEqual([['all', all.map(({ id }) => `${id}😀`.repeat(300)).join('')]]);
  });
});

it('equal keys have equal hashes, and sortable text has the order of its keys', async () => {
  const scalar = fc.oneof(
    keys,
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.string({ unit: fc.constantFrom('\0', 'a', '\ud83d', '\uffff'), maxLength: 2 }),
    fc.constantFrom(0, -0, false),
  );
  const key = fc.oneof(scalar, fc.array(scalar, { maxLength: 2 }));
  const property = fc.property(key, key, fc.boolean(), (a, b, descending) => {
    const [x, y] = [a, b].map((each) => sortableText(each, descending)) as [string, string];
    // Whatever follows a key on a line must not affect the order.
    const order = x === y ? 0 : `${x}f` < `${y}0` ? -1 : 1;
    expect(order).toBe(Math.sign(compareKeys(a, b)) * (descending ? -1 : 1) + 0);
    expect(hashKey(a)).toBe(hashKey(JSON.parse(JSON.stringify(a))));
  });
  await fc.assert(property, { seed: 3, numRuns: 500 });
});

it('a malformed message is rejected', async () => {
  const kind = fc.constantFrom(
    'open',
    'renew',
    'run',
    'read',
    'opened',
    'blocks',
    'done',
    'failed',
    '__proto__',
  );
  const junk = fc.oneof(
    fc.constant(-1),
    fc.boolean(),
    fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 1 })),
  );
  const property = fc.property(kind, junk, (name, value) => {
    const fields = ['timeoutMs', 'session', 'task', 'segment', 'blocks', 'runs', 'code'];
    const message = { kind: name, ...Object.fromEntries(fields.map((field) => [field, value])) };
    expect(() => decodeRequest(message)).toThrow(TypeError);
    expect(() => decodeResponse(message)).toThrow(TypeError);
  });
  await fc.assert(property, { seed: 4, numRuns: 50 });
});

describe('a mistake fails the job with its cause', () => {
  const add = (a: number, b: number): number => a + b;
  const pairs = input.map(({ id }) => ['k', id]);
  it.each<[Dataset, RegExp]>([
    [input.map(() => JSON.parse('{')), /'in > map' failed on the row \{"key":1,"id":0\}/],
    [input.map(() => undefined), /must return a row, got undefined/],
    [input.filter(() => Promise.resolve(false)), /got a promise/],
    [input.flatMap(() => 'ab'), /must return an array/],
    [input.map(() => ({ at: new Date(0) })), /a row\.at .* got a Date/],
    [input.map(() => ['k', Number.NaN]).reduceByKey(add), /got NaN/],
    [pairs.reduceByKey(() => Number.NaN), /got NaN/],
    [pairs.reduceByKey(() => undefined as never), /returned undefined/],
    [(input as never as typeof pairs).reduceByKey(add), /takes \[key, value\] rows/],
    [input.sortBy('kye' as never), /no field 'kye', only key, id/],
    [input.sortBy(() => ({}) as never), /a key must be/],
  ])('%#', async (job, message) => {
    await expect(collect(job, { in: [0, 1].map((id) => ({ key: 1, id })) })).rejects.toMatchObject({
      code: 'STREAMS_FUNCTION_FAILED',
      message: expect.stringMatching(message),
    });
  });

  it('a broadcast side that is preserved or too large', async () => {
    expect(() => input.join(input, { on: 'key', strategy: 'broadcast', type: 'full' })).toThrow(
      /swap the sides/,
    );
    const job = input.join(input, { on: 'key', strategy: 'broadcast' });
    const all = range(50).map((id) => ({ key: id, id }));
    await expect(collect(job, { in: all }, { memoryBytes: 1_024 })).rejects.toMatchObject({
      code: 'STREAMS_TOO_LARGE',
    });
  });

  it('an input that changes during the run', async () => {
    const objects = new MemoryObjects({ 'in.jsonl': jsonLines(range(100)) });
    const job = input.filter(() => objects.set('in.jsonl', jsonLines(range(100).reverse())));
    await expect(collect(job, { in: [] }, { objects, splitBytes: 50 })).rejects.toMatchObject({
      code: 'STREAMS_INPUT_CHANGED',
    });
  });
});

it('progress ends with all tasks and rows, and a run leaves no scratch data', async () => {
  const scratch = new MemoryStore();
  const reports: Progress[] = [];
  const all = range(50).map((id) => ({ key: id, id }));
  await collect(
    input.sortBy('id'),
    { in: all },
    { scratch, splitBytes: 300, onProgress: (it) => reports.push(it) },
  );
  expect(reports[0]).toMatchObject({ stage: 'in', tasksDone: 0 });
  expect(reports.at(-1)).toEqual({
    stage: 'sortBy',
    tasks: 7,
    tasksDone: 7,
    rowsRead: 50,
    workers: 1,
  });

  const stop = new AbortController();
  const onProgress = ({ tasksDone }: Progress) =>
    tasksDone === 2 && stop.abort(new Error('enough'));
  const options = { scratch, splitBytes: 300, onProgress, signal: stop.signal };
  await expect(collect(input.sortBy('id'), { in: all }, options)).rejects.toThrow('enough');
  expect([...scratch.range()]).toEqual([]);
});
