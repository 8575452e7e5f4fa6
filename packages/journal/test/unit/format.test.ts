import { ManualClock } from '@ds/clock/memory';
import { eachRecord, openJournal } from '@ds/journal';
import type { Operation } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { skipLostPositions } from '../../src/internal.ts';

/** The keys and values of a small journal, as specified in docs/format.md. */
const WRITTEN = [
  '006a0000000000000001 e80300000000020900000' +
    '00f00001000000000000400000000000000100000110000000000090000000000000022632f31222c2274222c' +
    '6e756c6c2c6e756c6c',
  '006a0000000000000012 e8030000000001070000000000070100000000000d0000000100000022' +
    '61222c2274222c302c2278222c7b226d223a317d07',
  '006a01 0412e8070f00',
  '006a0261 1201001f8024',
  '006a02632f31 01110f2a9022',
  '006a0363 01110f009022',
  '006a040000000000000100000000000001 8002810281028102810281028102810281028102810281028102810281028102',
  '006a050000000000000100000000000001 8f20',
  '006a060000000000001278 1201',
  '006a0866 110000000000000063',
];

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

it('a journal is written in the format that is documented', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store, clock: new ManualClock({ wallMs: 1_000 }) });
  const records = Array.from({ length: 17 }, () => ({ type: 't' }));
  await journal.append([{ stream: 'c/1', records }]);
  const last = { type: 't', id: 'x', data: Uint8Array.of(7), metadata: { m: 1 } };
  await journal.append([{ stream: 'a', records: [last] }]);
  await journal.moveCheckpoint('f', { from: 0, to: 17, category: 'c' });
  await journal.retain('c/1', { maxRecords: 2 });
  const written = Array.from(store.range(), ({ key, value }) => `${hex(key)} ${hex(value)}`);
  expect(written).toEqual(WRITTEN);
});

it('a journal in the documented format is readable', async () => {
  const store = new MemoryStore();
  const puts = WRITTEN.map((line): Operation => {
    const [key, value] = line.split(' ').map((part) => Buffer.from(part, 'hex'));
    return { type: 'put', key: key!, value: value! };
  });
  await store.write(puts);
  const journal = await openJournal({ store });
  const found: unknown[] = [];
  for await (const { stream, version, data } of eachRecord(journal.read())) {
    found.push([stream, version, data]);
  }
  expect(found).toEqual([
    ['c/1', 16, null],
    ['c/1', 17, null],
    ['a', 1, Uint8Array.of(7)],
  ]);
  expect(await journal.checkpoint('f')).toBe(17);
});

it('the positions that a restore skips are stored as documented, once for each restore', async () => {
  const stored = new Map([['006a01', '0412e8070f00']]);
  const keys = {
    get(key: Uint8Array) {
      const value = stored.get(hex(key));
      return value === undefined ? undefined : Buffer.from(value, 'hex');
    },
    put: (key: Uint8Array, value: Uint8Array) => void stored.set(hex(key), hex(value)),
  };
  // 2^35 positions after 2026 began.
  const nowMs = Date.UTC(2026, 0) + 2 ** 31;
  for (const later of [0, 1]) skipLostPositions(keys, { id: 7, nowMs: nowMs + later });
  expect(Object.fromEntries(stored)).toEqual({
    '006a01': '04808080808001e8070f00',
    '006a0100': '0712808080808001',
  });

  const store = new MemoryStore();
  for (const pair of stored) {
    const [key, value] = pair.map((part) => Buffer.from(part, 'hex'));
    await store.write([{ type: 'put', key: key!, value: value! }]);
  }
  const journal = await openJournal({ store });
  const { position } = await journal.append([{ stream: 'a', records: [{ type: 't' }] }]);
  expect(position).toBe(2 ** 35 + 1);
  const read = (after: number) => Array.fromAsync(eachRecord(journal.read({ after })));
  for (const kept of [18, position - 1]) expect(await read(kept)).toMatchObject([{ position }]);
  for (const lost of [19, position - 2, position + 1]) {
    await expect(read(lost)).rejects.toMatchObject({ isHistoryLost: true });
  }
});

it('an unknown format is rejected with a clear error, and the store is unchanged', async () => {
  // Formats 1 and 2 used a different key.
  for (const key of [Uint8Array.of(0, 0x6a, 1), Uint8Array.of(0xff, 0x6a, 0)]) {
    const store = new MemoryStore();
    await store.write([{ type: 'put', key, value: Uint8Array.of(2, 1, 1, 0) }]);
    for (const _ of ['once', 'again']) {
      await expect(openJournal({ store })).rejects.toMatchObject({
        code: 'JOURNAL_CORRUPT',
        message: expect.stringContaining('export it with the version that wrote it'),
      });
    }
    expect([...store.range()]).toHaveLength(1);
  }
});
