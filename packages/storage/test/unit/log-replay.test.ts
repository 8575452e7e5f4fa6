/** The replay of a write-ahead log, on segments that are built record by record. */
import { describe, expect, it } from 'vitest';
import { encodeBatch } from '../../src/engine/batch-codec.ts';
import { ByteWriter, setU32 } from '../../src/engine/byte-writer.ts';
import { encodeFileHeader, FILE_HEADER_BYTES, fileName } from '../../src/engine/file-header.ts';
import { type LogReplayOptions, replayLogs } from '../../src/engine/log-replay.ts';
import type { Memtable } from '../../src/engine/memtable.ts';
import { RECORD_HEADER_BYTES, sealRecord } from '../../src/engine/record-log.ts';
import { crc32 } from '../../src/internal.ts';
import { MemoryFileSystem } from '../../src/memory.ts';

const format = { magic: 'DSTSTLOG', version: 1, name: 'log' };
const STORE_ID = 7;

/** A record with one put. `synced` is the sequence that it claims to be durable. */
interface Written {
  readonly sequence: number;
  readonly synced?: number;
  /** A sync marker has no payload. */
  readonly isMarker?: boolean;
  readonly damaged?: 'header' | 'payload';
  /** The number of an earlier log, whose file was recycled. */
  readonly logNumber?: number;
}

function segment(
  number: number,
  firstSequence: number,
  records: readonly (number | Written)[],
  storeId = STORE_ID,
): Uint8Array {
  const bytes = [...encodeFileHeader({ format, number, firstSequence, storeId })];
  for (const given of records) {
    const record = typeof given === 'number' ? { sequence: given } : given;
    const { sequence, synced = 0, isMarker, damaged, logNumber = number } = record as Written;
    const out = new ByteWriter(64);
    out.length = RECORD_HEADER_BYTES;
    const key = Uint8Array.of(sequence);
    if (!isMarker) encodeBatch(out, [{ type: 'put', key, value: key }]);
    const start = { logNumber, firstSequence: sequence, syncedSequence: synced };
    sealRecord(out, 0, bytes.length, start);
    if (damaged) out.bytes[damaged === 'header' ? 24 : out.length - 1]! ^= 1;
    bytes.push(...out.view());
  }
  return Uint8Array.from(bytes);
}

/** The segments get the numbers 1, 2, 3 and so on. */
function replay(
  segments: readonly Uint8Array[],
  { flushedSequence = 0, syncedSequence = 0 } = {},
  options: Partial<LogReplayOptions> = {},
) {
  const fileSystem = new MemoryFileSystem();
  fileSystem.mkdir('d');
  const numbers = segments.map((bytes, nth) => {
    fileSystem.open(pathOf(nth + 1), { mode: 'create' }).write(0, bytes);
    return nth + 1;
  });
  const place = { fileSystem, directory: 'd', format, storeId: STORE_ID, memtableBytes: 1e6 };
  return replayLogs(numbers, { flushedSequence, syncedSequence }, { ...place, ...options });
}

const pathOf = (number: number) => `d/${fileName(format, number)}`;
const corruptAt = (number: number, offset: number) =>
  expect.objectContaining({ code: 'STORAGE_CORRUPT', path: pathOf(number), offset });
const ONE_RECORD = segment(1, 1, [1]).length;

it('replays consecutive segments from the last flushed sequence, past sync markers', () => {
  const marker = { sequence: 6, synced: 5, isMarker: true };
  const segments = [segment(1, 5, [5, marker, 6]), segment(2, 7, []), segment(3, 7, [7])];
  expect(replay(segments, { flushedSequence: 4, syncedSequence: 7 })).toMatchObject({
    memtables: [{ firstSequence: 5, entries: 3 }],
    lastSequence: 7,
    ends: segments.map((bytes, nth) => ({ number: nth + 1, offset: bytes.length })),
  });
});

it('passes on each full memtable, oldest first', () => {
  const segments = [segment(1, 1, [1, 2, 3])];
  expect(replay(segments, {}, { memtableBytes: 1 }).memtables).toHaveLength(3);

  const taken: Memtable[] = [];
  const { memtables } = replay(
    segments,
    {},
    { memtableBytes: 1, take: (full) => taken.push(full) },
  );
  expect([taken, memtables]).toMatchObject([
    [{ firstSequence: 1 }, { firstSequence: 2 }],
    [{ firstSequence: 3 }],
  ]);
});

describe.each<[string, Written]>([
  ['a damaged header', { sequence: 2, damaged: 'header' }],
  ['a damaged payload', { sequence: 2, damaged: 'payload' }],
  ['a record of a recycled file', { sequence: 2, synced: 9, logNumber: 257 }],
  ['a gap in the sequences', { sequence: 4 }],
])('after %s', (_, second) => {
  const third = (synced: number) => ({ sequence: 3, synced });

  it('the rest is a torn tail if nothing says that it was synced', () => {
    const segments = [segment(1, 1, [1, second, third(1)]), segment(2, 4, [4]), segment(3, 2, [2])];
    expect(replay(segments)).toMatchObject({
      lastSequence: 1,
      ends: [{ number: 1, offset: ONE_RECORD }],
    });
  });

  it('the log is corrupt if a later record, a later segment or the caller says so', () => {
    const marker = { sequence: 4, synced: 2, isMarker: true };
    const silent = segment(1, 1, [1, second, third(1)]);
    for (const replaying of [
      () => replay([segment(1, 1, [1, second, third(2), 4])]),
      () => replay([silent, segment(2, 4, [marker])]),
      () => replay([silent], { syncedSequence: 2 }),
    ]) {
      expect(replaying).toThrow(corruptAt(1, ONE_RECORD));
    }
  });
});

it('a record that is cut short at any byte ends the log', () => {
  const whole = segment(1, 1, [1, 2]);
  for (let length = ONE_RECORD; length < whole.length; length += 1) {
    expect(replay([whole.subarray(0, length)]).lastSequence).toBe(1);
  }
});

it('a copy of a record at another offset, as within a value, claims nothing', () => {
  const inner = { sequence: 9, synced: 9, isMarker: true };
  const value = segment(1, 1, [inner]).subarray(FILE_HEADER_BYTES);
  const torn = segment(1, 1, [1, { sequence: 2, damaged: 'payload' }]);
  expect(replay([Uint8Array.from([...torn, ...value])]).lastSequence).toBe(1);
});

describe('the header', () => {
  const first = segment(1, 1, [1]);

  it('of the first segment must be intact, and continue the flushed sequences', () => {
    expect(() => replay([first.with(20, 9)])).toThrow(corruptAt(1, expect.any(Number)));
    expect(() => replay([segment(1, 1, [1], 8)])).toThrow(pathOf(1));
    expect(() => replay([first], { flushedSequence: 1 })).toThrow(corruptAt(1, 16));
  });

  it.each([
    ['empty', new Uint8Array(0)],
    ['torn', segment(2, 2, [2]).with(20, 9)],
    ['not a log', new Uint8Array(100).fill(65)],
    ['of another store', segment(2, 2, [{ sequence: 2, synced: 9 }], 8)],
  ])('of a later segment may be %s', (_, second) => {
    const { lastSequence, ends } = replay([first, second, segment(3, 2, [2, 3])]);
    expect([lastSequence, ends.map(({ number }) => number)]).toEqual([3, [1, 3]]);
  });

  it('of a later segment is corrupt if records behind it were synced', () => {
    const second = segment(2, 2, [2, { sequence: 3, synced: 2 }]).with(20, 9);
    expect(() => replay([first, second])).toThrow(corruptAt(1, ONE_RECORD));
  });

  it('of a later segment is no torn one if it has a newer version', () => {
    const newer = segment(2, 2, [2]).with(8, 2);
    setU32(newer, 36, crc32(newer, 0, 36));
    const error = expect.objectContaining({ code: 'STORAGE_FORMAT', path: pathOf(2) });
    expect(() => replay([first, newer])).toThrow(error);
  });
});
