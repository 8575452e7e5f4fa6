import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import {
  damagedCopy,
  ENCODINGS,
  idsFrom,
  markOf,
  putOf,
  unreadable,
} from '../../../sim/test/engine-suites/damage.ts';
import { openBtree } from '../../src/index.ts';
import { Page } from '../../src/pages/page.ts';
import { META_BYTES } from '../../src/pages/tree-file.ts';
import { TINY } from '../tiny.ts';

const IDS = idsFrom(0, 120);
const PAGE_BYTES = TINY.pageBytes!;
const offsetOf = (page: number): number => META_BYTES + (page - 1) * PAGE_BYTES;

/** The ids in or below each page of the tree. */
function recordsByOffset(file: Buffer): Map<number, number[]> {
  const records = new Map<number, number[]>();
  const visit = (id: number): number[] => {
    const bytes = file.subarray(offsetOf(id), offsetOf(id + 1));
    const page = new Page(bytes);
    const ids =
      page.level === 0
        ? IDS.filter((each) => bytes.includes(markOf(each)))
        : idsFrom(0, page.count).flatMap((child) => visit(page.childPage(child)));
    records.set(offsetOf(id), ids);
    return ids;
  };
  expect(visit(file.readUInt32LE(32))).toEqual(IDS);
  return records;
}

it.each(ENCODINGS)(
  'with %s, any damaged page costs only the records in or below it',
  async (encoding) => {
    const original = new MemoryFileSystem();
    const first = await openBtree('d', { ...TINY, fileSystem: original, encoding });
    await first.write(IDS.map((id) => putOf(encoding, id)));
    await first.store.checkpoint();
    expect(first.store.status().levels).toBe(3);
    await first.close();
    const file = Buffer.from(readWholeFile(original, 'd/tree.data'));
    const records = recordsByOffset(file);

    for (
      let offset = 0;
      offset < file.length;
      offset += offset < META_BYTES ? META_BYTES / 2 : PAGE_BYTES
    ) {
      const lost = records.get(offset) ?? [];
      const options = {
        ...TINY,
        fileSystem: damagedCopy(original, 'tree.data', offset + 30),
        encoding,
      };
      const reader = await openBtree('d', { ...options, readOnly: true });
      expect(unreadable(reader, IDS)).toEqual(lost);
      await reader.close();

      // A new structure, and pages that shrink beside the damaged one.
      const intact = IDS.filter((id) => !lost.includes(id));
      const kept = intact.filter((id) => id % 3 === 0).map((id) => putOf(encoding, id, 'other'));
      const writer = await openBtree('d', options);
      expect(unreadable(writer, IDS)).toEqual(lost);
      await writer.write([...intact.map((key) => ({ type: 'delete' as const, key })), ...kept]);
      await writer.store.checkpoint();
      if (!records.has(offset)) await writer.store.verify();
      if (lost.length > 0) {
        await writer.write([putOf(encoding, lost[0]!)], { durable: true });
        await expect(writer.close()).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
      } else await writer.close();

      await using reopened = await openBtree('d', options);
      expect(reopened.getMany(intact).filter(Boolean)).toEqual(kept.map(({ value }) => value));
      expect(unreadable(reopened, lost)).toEqual(lost.slice(1));
      expect(reopened.store.status().state).toBe(lost.length > 0 ? 'failed' : 'open');
    }
  },
);
