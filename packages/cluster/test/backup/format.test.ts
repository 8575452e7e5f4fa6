import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { extractClusterState, verifyBackup } from '../../src/operator/backup/verify-backup.ts';
import {
  failureFrame,
  readSections,
  type Section,
  writeSections,
} from '../../src/stores/backup-source/backup-format.ts';
import {
  decodePieces,
  encodePieces,
  type ObjectPiece,
} from '../../src/stores/backup-source/object-pieces.ts';
import { decodeRecords, encodeRecords } from '../../src/stores/backup-source/record-pages.ts';
import { collect } from './contents.ts';

const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'latin1'));
const golden = (name: string): Buffer => readFileSync(join(import.meta.dirname, '../golden', name));
const INVALID = { code: 'CLUSTER_INVALID_BACKUP' };

const SECTIONS: readonly Section[] = [
  { type: 'manifest', cluster: 'shop', createdAtMs: 1_800_000_000_000 },
  { type: 'cluster-state', bytes: bytes('state') },
  { type: 'store', name: 'orders', definition: { topology: 'raft', shards: 2 } },
  { type: 'page', records: [{ key: bytes('\0\xff'), values: [bytes('')] }] },
  { type: 'page', records: [{ key: bytes('pear'), values: [bytes('3')] }] },
  { type: 'store-end', records: 2, bytes: 7, pausedMs: 12, warnings: [] },
  { type: 'store', name: 'carts', definition: { topology: 'leaderless' } },
  { type: 'page', records: [{ key: bytes('ada'), values: [bytes('milk'), bytes('eggs')] }] },
  { type: 'store-end', records: 1, bytes: 11, pausedMs: 0, warnings: ['c did not answer'] },
];

describe('the backup format of stores', () => {
  const file = golden('stores-1.backup');

  it('reads the golden file in chunks of any size, and writes the same bytes', async () => {
    for (const chunks of [[file], [...file].map((byte) => Uint8Array.of(byte))]) {
      const read = [];
      for await (const section of readSections(chunks)) read.push(section);
      expect(read).toEqual([...SECTIONS, { type: 'end', digest: file.toString('hex').slice(-64) }]);
    }
    expect(Buffer.concat(await collect(writeSections(SECTIONS)))).toEqual(file);
    expect(await collect(extractClusterState([file]))).toEqual([bytes('state')]);
  });

  it('rejects every truncation, a changed bit in any byte, and trailing bytes', async () => {
    for (let at = 0; at < file.length; at += 1) {
      const changed = Uint8Array.from(file);
      changed[at]! ^= 1 << (at % 8);
      await expect(verifyBackup([changed])).rejects.toMatchObject(INVALID);
      await expect(verifyBackup([file.subarray(0, at)])).rejects.toThrow('is truncated');
    }
    await expect(verifyBackup([file, bytes('\0')])).rejects.toThrow('bytes follow its end');
  });

  it('rejects intact frames that are missing, repeated or reordered', async () => {
    const frames = await collect(writeSections(SECTIONS));
    for (let at = 1; at < frames.length - 1; at += 1) {
      const [frame, next] = [frames[at]!, frames[at + 1]!];
      for (const instead of [[next], [frame, frame, next], [next, frame]]) {
        await expect(verifyBackup(frames.toSpliced(at, 2, ...instead))).rejects.toMatchObject(
          INVALID,
        );
      }
    }
  });

  it('names the cause for another format, a later version and an abandoned backup', async () => {
    await expect(verifyBackup([golden('format-1.backup')])).rejects.toThrow('restoreCluster');
    await expect(verifyBackup([bytes('key,value\n')])).rejects.toThrow('unknown format');
    await expect(verifyBackup([bytes('DSSTORES\0\0\0\x7f')])).rejects.toThrow('has format 127');
    const abandoned = [file.subarray(0, 12), failureFrame('no quorum')];
    await expect(verifyBackup(abandoned)).rejects.toThrow('abandoned by its writer (no quorum)');
  });

  it('decodes a page to what was encoded, and any other bytes to a RangeError', async () => {
    const record = fc.record(
      { key: fc.uint8Array({ minLength: 1 }), values: fc.array(fc.uint8Array(), { minLength: 1 }) },
      { noNullPrototype: true },
    );
    const roundTrip = fc.property(fc.array(record), (records) => {
      expect(decodeRecords(encodeRecords(records))).toEqual(records);
    });
    const garbage = fc.property(fc.uint8Array({ max: 3 }), (page) => {
      let decoded: ReturnType<typeof decodeRecords>;
      try {
        decoded = decodeRecords(page);
      } catch (error) {
        expect(error).toBeInstanceOf(RangeError);
        return;
      }
      expect(encodeRecords(decoded)).toEqual(page);
    });
    await fc.assert(roundTrip, { seed: 1, numRuns: 50 });
    await fc.assert(garbage, { seed: 1, numRuns: 300 });
  });
});

describe('object stores in a backup', () => {
  const piece = (key: string, offset: number, content: string): ObjectPiece => ({
    key,
    size: 4,
    version: 'v',
    contentType: 'text/plain',
    metadata: { owner: 'ada' },
    offset,
    bytes: bytes(content),
  });
  const sectionsWith = (...pages: ObjectPiece[][]): Section[] => [
    { type: 'manifest', cluster: 'shop', createdAtMs: 1_800_000_000_000, objectStores: 1 },
    { type: 'object-store', name: 'photos', replicas: 3 },
    ...pages.map((pieces): Section => ({ type: 'object-page', pieces })),
    { type: 'object-store-end', objects: 1, bytes: 4, warnings: ['dog is missing'] },
  ];
  const [first, second] = [piece('cät', 0, 'me'), piece('cät', 2, 'ow')];
  const abandoned: ObjectPiece[] = [
    piece('dog', 0, 'w'),
    { ...piece('dog', 1, ''), isAbandoned: true },
  ];

  it('reads the golden file, and writes the same bytes', async () => {
    const sections = sectionsWith([first], [second, ...abandoned]);
    const file = golden('stores-2.backup');
    const read = [];
    for await (const section of readSections([file])) read.push(section);
    expect(read.slice(0, -1)).toEqual(sections);
    expect(Buffer.concat(await collect(writeSections(sections)))).toEqual(file);
  });

  it('rejects pieces that are missing, repeated, reordered or of another object', async () => {
    const foreign = { ...second, version: 'w' };
    for (const pieces of [
      [second],
      [first, first, second],
      [second, first],
      [first, foreign],
      [first, second, abandoned[0]!],
    ]) {
      await expect(verifyBackup(writeSections(sectionsWith(pieces)))).rejects.toMatchObject(
        INVALID,
      );
    }
  });

  it('decodes a damaged page to pieces within their objects, or throws a parse error', async () => {
    const page = encodePieces([first, second]);
    const damage = fc.property(fc.nat(page.length - 1), fc.nat(255), (at, byte) => {
      let pieces: ObjectPiece[];
      try {
        pieces = decodePieces(page.with(at, byte));
      } catch (error) {
        expect((error as Error).name).toMatch(/^(Range|Syntax)Error$/);
        return;
      }
      for (const each of pieces)
        expect(each.offset + each.bytes.length).toBeLessThanOrEqual(each.size);
    });
    await fc.assert(damage, { seed: 1, numRuns: 300 });
  });
});
