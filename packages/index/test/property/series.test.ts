import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { decodeChunk, encodeChunk, MAX_MAGNITUDE } from '../../src/series/chunk-compression.ts';
import { openSeriesIndex } from '../../src/series.ts';
import { codeOf } from '../failure.ts';

const open = (partitionMs = 1_000) =>
  openSeriesIndex({ store: new MemoryStore(), name: 's', partitionMs });

it('compression is lossless', async () => {
  const times = fc.uniqueArray(fc.integer({ min: -MAX_MAGNITUDE, max: MAX_MAGNITUDE }), {
    minLength: 1,
  });
  const value = fc.oneof(
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.integer().map((each) => each / 100),
  );
  const property = fc.property(
    times,
    fc.array(value, { minLength: 1, maxLength: 3 }),
    (all, values) => {
      const samples = all
        .sort((a, b) => a - b)
        .map((time, at) => ({ time, value: values[at % values.length]! }));
      expect(decodeChunk(encodeChunk(samples))).toEqual(samples);
    },
  );
  await fc.assert(property);
});

it('a regular series with two decimals takes about a byte per sample', () => {
  const samples = Array.from({ length: 256 }, (_, at) => ({
    time: 1.7e12 + at * 1e4,
    value: (2_000 + (at % 7)) / 100,
  }));
  expect(encodeChunk(samples).length).toBeLessThan(310);
});

it('late, repeated and deleted samples give the same results as a map', async () => {
  const time = fc.integer({ min: -1_200, max: 1_200 });
  const burst = fc.tuple(
    time,
    fc.oneof(fc.integer({ min: 1, max: 400 }), fc.integer({ min: 1, max: 3 })),
    fc.constantFrom(1, 3, -2),
    fc.option(fc.integer(), { freq: 4 }),
  );
  const property = fc.property(
    fc.array(burst),
    time,
    time,
    fc.integer({ min: 1, max: 900 }),
    async (bursts, from, to, everyMs) => {
      const index = await open();
      const model = new Map<number, number>();
      for (const [start, length, step, value] of bursts) {
        const ids = Array.from({ length }, (_, at) => ({ source: 's', time: start + at * step }));
        await index.write(
          ids.map((id) => (value === null ? { type: 'delete', id } : { type: 'put', id, value })),
        );
        for (const { time } of ids) value === null ? model.delete(time) : model.set(time, value);
      }
      const all = Array.from(model, ([time, value]) => ({ time, value })).sort(
        (a, b) => a.time - b.time,
      );
      const inRange = all.filter(({ time }) => time >= from && time < to);
      expect(JSON.stringify(index.samples('s'))).toBe(JSON.stringify(all));
      expect(index.samples('s', { from, to, reverse: true, limit: 5 })).toEqual(
        inRange.toReversed().slice(0, 5),
      );
      const groups = new Map<number, number[]>();
      for (const { time, value } of inRange) {
        const start = Math.floor((time - 7) / everyMs) * everyMs + 7;
        groups.set(start, [...(groups.get(start) ?? []), value]);
      }
      const buckets = Array.from(groups, ([start, values]) => {
        const sum = values.reduce((a, b) => a + b);
        return {
          start,
          count: values.length,
          sum,
          min: Math.min(...values),
          max: Math.max(...values),
          mean: sum / values.length,
        };
      });
      expect(index.aggregate('s', { from, to, everyMs, origin: 7 })).toEqual(buckets);
    },
  );
  await fc.assert(property, { numRuns: 30 });
});

it('retention drops whole partitions of every source', async () => {
  const index = await open();
  await index.add(
    'a',
    [-5, 999, 1_000, 1_400].map((time) => ({ time, value: 1 })),
  );
  await index.add('ab', [{ time: 3, value: 1 }]);
  expect(index.sources()).toEqual(['a', 'ab']);
  expect(await index.dropBefore(1_500)).toBe(1_000);
  expect([index.sources(), index.samples('a').map(({ time }) => time)]).toEqual([
    ['a'],
    [1_000, 1_400],
  ]);
});

it('invalid samples and oversized results get a typed error', async () => {
  const index = await open();
  for (const sample of [
    { time: 1.7e15, value: 1 },
    { time: 0.5, value: 1 },
    { time: 0, value: Number.NaN },
  ]) {
    expect(await codeOf(() => index.add('a', [sample]))).toBe('INDEX_INVALID_VALUE');
  }
  await index.add(
    'a',
    [1, 2, 3].map((time) => ({ time, value: 1 })),
  );
  expect(await codeOf(() => index.aggregate('a', { everyMs: 1, maxBuckets: 2 }))).toBe(
    'INDEX_QUERY_LIMIT',
  );
  expect(await codeOf(() => index.samples('a', { maxSamples: 2 }))).toBe('INDEX_QUERY_LIMIT');
});

it('an append writes little more than its sample, and full partitions end up compact', async () => {
  const index = await open(300);
  const write = vi.spyOn(index.store, 'write');
  const samples = Array.from({ length: 700 }, (_, time) => ({ time, value: Math.sin(time) }));
  for (const sample of samples) await index.add('s', [sample]);
  let bytes = 0;
  for (const operation of write.mock.calls.flatMap(([batch]) => [...batch])) {
    if (operation.type === 'put') bytes += operation.key.length + operation.value.length;
    if (operation.type === 'delete') bytes += operation.key.length;
  }
  expect(bytes / samples.length).toBeLessThan(120);
  expect(index.samples('s')).toEqual(samples);
  // The header, two chunks in each full partition, and the last one's chunk and tail.
  expect([...index.store.range()].length).toBeLessThan(1 + 4 + 10);
  await index.delete({ source: 's', time: 698 });
  await index.put({ source: 's', time: 697 }, 5);
  const values = index.samples('s', { from: 697 }).map(({ value }) => value);
  expect(values).toEqual([5, Math.sin(699)]);
});
