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
import { openHash } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

it.each(ENCODINGS)(
  'with %s, a damaged record of a sealed file costs only itself',
  async (encoding) => {
    const ids = idsFrom(0, 60);
    const original = new MemoryFileSystem();
    const first = await openHash('d', { ...TINY, fileSystem: original, encoding });
    for (const id of ids) await first.write([putOf(encoding, id)]);
    await first.close();
    const bytesOf = (name: string) => Buffer.from(readWholeFile(original, `d/${name}`));
    const name = original.list('d').find((each) => bytesOf(each).includes(markOf(0)))!;
    // Without an id, it damages a copy of the shared structure.
    for (const id of [undefined, ...ids]) {
      const at = bytesOf(name).indexOf(id === undefined ? '["note"]' : markOf(id));
      if (at < 0) continue;
      await using db = await openHash('d', {
        ...TINY,
        fileSystem: damagedCopy(original, name, at),
        encoding,
      });
      expect(unreadable(db, ids)).toEqual(id === undefined ? [] : [id]);
      await db.write([putOf(encoding, id ?? 0)]);
      expect([...db.store.range()]).toHaveLength(encoding === 'msgpack' ? 62 : 60);
    }
  },
);
