import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  compareTimestamps,
  formatSortableTimestamp,
  HybridLogicalClock,
  type NodeTimestamp,
  parseSortableTimestamp,
} from '../../src/index.ts';

const stamps = fc.record({
  wallMs: fc.oneof(fc.nat(2), fc.integer({ min: 0, max: 253_402_300_799_999 })),
  logical: fc.oneof(fc.nat(17), fc.nat(65_535)),
  node: fc.string({ minLength: 1, maxLength: 4 }),
});
const textOf = (stamp: NodeTimestamp): string => formatSortableTimestamp(stamp, stamp.node);
const compareText = (a: string, b: string): number => Number(a > b) - Number(a < b);

it('sortable text parses back, and sorts by timestamp and then by node', async () => {
  await fc.assert(
    fc.property(stamps, stamps, (a, b) => {
      expect(parseSortableTimestamp(textOf(a))).toEqual(a);
      for (const other of [b, { ...a, node: b.node }]) {
        expect(Math.sign(compareTimestamps(a, other))).toBe(compareText(textOf(a), textOf(other)));
      }
      expect(compareTimestamps(a, { wallMs: a.wallMs, logical: a.logical })).toBe(0);
    }),
    { seed: 1 },
  );
});

it('sortable text begins with the ISO 8601 time', async () => {
  await fc.assert(
    fc.property(stamps, (stamp) => {
      const counter = stamp.logical.toString(16).toUpperCase().padStart(4, '0');
      expect(textOf(stamp)).toBe(
        `${new Date(stamp.wallMs).toISOString()}-${counter}-${stamp.node}`,
      );
    }),
    { seed: 1, numRuns: 1_000 },
  );
});

it('a clock accepts a parsed timestamp', () => {
  const sent = formatSortableTimestamp(new HybridLogicalClock().now(), 'berlin');
  const receiver = new HybridLogicalClock();
  receiver.update(parseSortableTimestamp(sent));
  expect(formatSortableTimestamp(receiver.now(), 'aachen') > sent).toBe(true);
});

it.each([
  '2024-02-30T00:00:00.000Z-0000-a',
  '2024-02-10T24:00:00.000Z-0000-a',
  '2024-02-10T10:59:60.000Z-0000-a',
  '2100-02-29T00:00:00.000Z-0000-a',
  '2024-12-32T00:00:00.000Z-0000-a',
  '2024-06-00T00:00:00.000Z-0000-a',
  '2024-00-10T00:00:00.000Z-0000-a',
  '1969-12-31T23:59:59.999Z-0000-a',
  '2024-06-10T06:13:20.123Z-000a-a',
  '2024-13-01T00:00:00.000Z-0000-a',
  '2024-06-10T06:13:20.123Z-0007-',
  '1,5',
])('%s is malformed', (text) =>
  expect(() => parseSortableTimestamp(text)).toThrow('invalid hybrid timestamp'),
);

it('a timestamp whose text would not sort is rejected', () => {
  expect(() => textOf({ wallMs: 253_402_300_800_000, logical: 0, node: 'a' })).toThrow(RangeError);
  expect(() => textOf({ wallMs: 1, logical: 65_536, node: 'a' })).toThrow(RangeError);
});
