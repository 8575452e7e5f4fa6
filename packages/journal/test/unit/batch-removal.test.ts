import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { Batch } from '../../src/embedded/batch.ts';
import { encodeBatch } from '../../src/embedded/batch-builder.ts';
import { encodeRecord } from '../../src/embedded/encode-record.ts';
import {
  encodeAppend,
  encodeOperation,
  isMaintenanceCommand,
} from '../../src/replicated/commands.ts';

const RECORD = fc.record(
  {
    stream: fc.constantFrom('a', 'b/"é"'),
    type: fc.constantFrom('x', 'ÿ'),
    data: fc.oneof(fc.jsonValue({ maxDepth: 2, stringUnit: 'grapheme' }), fc.uint8Array()),
    id: fc.string({ minLength: 1 }),
    metadata: fc.option(fc.constant({ by: 'ü' }), { nil: undefined }),
    isRemoved: fc.boolean(),
  },
  { requiredKeys: ['stream', 'type', 'data', 'metadata', 'isRemoved'] },
);

it('a batch without some records has the bytes of a batch that never had them', async () => {
  const property = fc.property(fc.array(RECORD, { minLength: 1, maxLength: 12 }), (records) => {
    const entries = records.map(({ stream, isRemoved, ...record }, offset) => {
      const version = 2 ** 33 + offset;
      return { stream, record: encodeRecord(record), offset, version, count: undefined, isRemoved };
    });
    const kept = entries.filter(({ isRemoved }) => !isRemoved);
    const removed = entries.filter(({ isRemoved }) => isRemoved).map(({ offset }) => 7 + offset);
    const rest = new Batch(7, encodeBatch(entries, 1_800_000_000_000)).without(new Set(removed));
    if (kept.length === 0) expect(rest).toBeUndefined();
    else expect([...rest!]).toEqual([...encodeBatch(kept, 1_800_000_000_000)]);
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

it.each([0, 2 ** 48 - 1])('steps of retention and of a purge are maintenance at time %i', (now) => {
  const commands = [
    encodeOperation(['retain', 'a', { maxRecords: 1 }], now),
    encodeOperation(['clear', 0], now),
    encodeOperation(['move', 'a', { from: 0, to: 1 }], now),
    encodeAppend([{ stream: '["clear"', records: [{ type: 'x' }] }], now),
  ];
  expect(commands.map(isMaintenanceCommand)).toEqual([true, true, false, false]);
});

it('retention does not scan the store for each index block of adjacent records', async () => {
  const store = new MemoryStore();
  await using journal = await openJournal({ store });
  const records = Array.from({ length: 800 }, () => ({ type: 'x' }));
  await journal.append([{ stream: 'a/1', records }]);
  const range = vi.spyOn(store, 'range');
  expect(await journal.retain('a/1', { maxRecords: 1 })).toBe(799);
  // The records fill 50 blocks.
  expect(range.mock.calls.length).toBeLessThan(20);
});
