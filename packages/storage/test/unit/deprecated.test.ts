/** Programs written for release 0.1.0 keep working. */

import * as main from '@ds/storage';
import { type BasicFileSystem, openDirectory, withinBounds } from '@ds/storage';
import * as engine from '@ds/storage/engine';
import {
  completeFileSystem,
  decodeFileHeader,
  encodeFileHeader,
  halfOpen,
  logName,
  paddedNumber,
  replayLogs,
  SAFE_LOG_DECISIONS,
  takeLock,
  WriteAheadLog,
} from '@ds/storage/engine';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';

const format = { magic: 'MYENGINE', version: 1 };

function basicFileSystem(): BasicFileSystem {
  const inner = new MemoryFileSystem();
  return {
    open: (path, options) => inner.open(path, options),
    rename: (from, to) => inner.rename(from, to),
    link: (existing, added) => inner.link(existing, added),
    remove: (path) => inner.remove(path),
    list: (directory) => inner.list(directory),
    mkdir: (directory) => inner.mkdir(directory),
    syncDirectory: (directory) => inner.syncDirectory(directory),
    lock(path) {
      const held = inner.lock(path);
      return { path, release: () => held.release() };
    },
  };
}

it('the engine entry exports halfOpen, logName and paddedNumber', () => {
  expect([logName(7), paddedNumber(1_234_567)]).toEqual(['000007.log', '1234567']);
  expect(halfOpen({ gt: Uint8Array.of(1), limit: 1 })).toEqual({
    lower: Uint8Array.of(1, 0),
    upper: undefined,
  });
});

it('withinBounds accepts the options of a range', () => {
  const key = Uint8Array.of(1);
  expect(withinBounds(key, { gte: key, limit: 0, reverse: true, views: true })).toBe(true);
});

it('a file system needs neither resolve() nor lock ids', async () => {
  const fileSystem = basicFileSystem();
  expect(await openDirectory(fileSystem, 'a/b')).toBe('a/b');
  expect(fileSystem.list('a')).toEqual(['b']);
  const first = takeLock(fileSystem, 'a/lock');
  expect(() => fileSystem.lock('a/lock')).toThrow(/locked/);
  first.release();
  const second = completeFileSystem(fileSystem).lock('a/lock');
  expect([first.id, second.id].every((id) => Number.isSafeInteger(id) && id >= 1)).toBe(true);
  expect(second.id).not.toBe(first.id);
});

it('a header needs neither a store id nor a format name', () => {
  const header = { format, number: 3, firstSequence: 9 };
  const expected = { format, number: 3, path: 'file' };
  expect(decodeFileHeader(encodeFileHeader(header), expected, SAFE_LOG_DECISIONS)).toMatchObject(
    header,
  );
});

it('a log without a store id or a format name is called logName() and is replayed', async () => {
  const fileSystem = basicFileSystem();
  const place = { fileSystem, directory: await openDirectory(fileSystem, 'data'), format };
  const log = new WriteAheadLog({ ...place, logPreallocateBytes: 4_096 }, 0);
  log.rotate(1, 1);
  log.append([{ type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(2) }], 1);
  log.flush();
  await log.sync();
  expect(fileSystem.list('data')).toEqual([logName(1)]);
  const options = { ...place, decisions: SAFE_LOG_DECISIONS, memtableBytes: 65_536 };
  const replay = replayLogs([1], { flushedSequence: 0, syncedSequence: 1 }, options);
  expect([replay.lastSequence, replay.memtables.length]).toEqual([1, 1]);
});

it("a caller's own checks still decide which headers and records are valid", () => {
  const bytes = encodeFileHeader({ format, number: 3, firstSequence: 9 });
  const log = new engine.ByteWriter(128);
  log.length = bytes.length + engine.RECORD_HEADER_BYTES + 1;
  engine.sealRecord(log, 40, 40, { logNumber: 2, firstSequence: 9, syncedSequence: 0 });
  const endOf = (decisions: engine.LogDecisions): number =>
    engine.scanLog(log.bytes.subarray(0, log.length), 3, 9, decisions, () => 1).nextSequence;
  expect(endOf(SAFE_LOG_DECISIONS)).toBe(9);
  expect(endOf({ ...SAFE_LOG_DECISIONS, isNextRecord: () => true })).toBe(10);

  bytes[36]! ^= 1;
  const expected = { format, path: 'file' };
  expect(() => decodeFileHeader(bytes, expected)).toThrow(/checksum/);
  expect(decodeFileHeader(bytes, expected, { checksumMatches: () => true }).number).toBe(3);
});

it('each deprecated alias refers to its replacement', () => {
  expect(main.isShortage).toBe(main.isResourceExhausted);
  expect(main.unlessShortage).toBe(engine.ignoreResourceExhaustion);
  expect(main.inTakenRoom).toBe(engine.inPreallocatedSpace);
  expect(main.clearAway).toBe(engine.removeBestEffort);
  expect(engine.checkUnoccupied).toBe(engine.assertNoForeignFiles);
  expect(engine.inOneGo).toBe(engine.runToCompletion);
  expect(engine.readBesideWriter).toBe(engine.readWhileWriterActive);
  expect(engine.DeadRun).toBe(engine.TombstoneSkipper);
  expect(engine.Gaps).toBe(engine.DeletedRangeCache);
  expect(engine.Health).toBe(engine.StoreState);
  expect(engine.Pace).toBe(engine.Yielder);
  expect(engine.PacedIterator).toBe(engine.YieldingIterator);
  expect(engine.Reserve).toBe(engine.SpaceReserve);
  expect(engine.WaitingLine).toBe(engine.FifoQueue);
});
