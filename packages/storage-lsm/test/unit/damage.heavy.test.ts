import { readFileSync } from 'node:fs';
import type { Encoding } from '@ds/storage';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import {
  damagedCopy,
  ENCODINGS,
  idsFrom,
  putOf,
  unreadable,
} from '../../../sim/test/engine-suites/damage.ts';
import { openLsm, salvageLsmStore } from '../../src/index.ts';

const DAYS = [0, 10, 20].map((first) => idsFrom(first, 10));
const STRUCTURES = 'lsm-structures';

/** One table for each day, because opening flushes the log. */
async function threeTables(encoding: Encoding) {
  const fileSystem = new MemoryFileSystem();
  for (const ids of [...DAYS, []]) {
    await using db = await openLsm('d', { fileSystem, encoding });
    await db.write(ids.map((id) => putOf(encoding, id)));
  }
  const tables = fileSystem
    .list('d')
    .filter((name) => name.includes('table'))
    .sort();
  expect(tables).toHaveLength(3);
  return { original: fileSystem, tables };
}

it.each(ENCODINGS)('with %s, any damaged table costs only its own records', async (encoding) => {
  const { original, tables } = await threeTables(encoding);
  for (const [day, table] of tables.entries()) {
    // The magic number, the rest of the header, a block and the footer.
    for (const at of [0, 20, 50, -10]) {
      const fileSystem = damagedCopy(original, table, at);
      for (const readOnly of [true, false]) {
        await using db = await openLsm('d', { fileSystem, encoding, readOnly });
        const lost = unreadable(db, DAYS.flat());
        expect(DAYS[day]).toEqual(expect.arrayContaining(lost));
        expect(lost).not.toEqual([]);
        if (!readOnly && 'write' in db) await db.write([putOf(encoding, 99, 'other')]);
      }
      await salvageLsmStore({ fileSystem, directory: 'd', target: 'saved' });
      await using saved = await openLsm('saved', { fileSystem, encoding });
      expect(unreadable(saved, DAYS.toSpliced(day, 1).flat())).toEqual([]);
      expect(saved.get(99)).toEqual(putOf(encoding, 99, 'other').value);
    }
  }
});

it.each(['missing', 0, 20, -3] as const)(
  'opening restores the file of structures (%s), and a checkpoint has it',
  async (at) => {
    const encoding = 'msgpack';
    const { original, tables } = await threeTables(encoding);
    if (at === 'missing') original.remove(`d/${STRUCTURES}`);
    const fileSystem = at === 'missing' ? original : damagedCopy(original, STRUCTURES, at);
    await using db = await openLsm('d', { fileSystem, encoding });
    await db.store.checkpoint('copy');
    await using copy = await openLsm('d', {
      fileSystem: damagedCopy(fileSystem, tables[0]!, -10, 'copy'),
      encoding,
    });
    expect(unreadable(copy, DAYS.flat())).toEqual(DAYS[0]);
  },
);

it('reads version 1 of the file of structures', async () => {
  const { original, tables } = await threeTables('msgpack');
  original.remove(`d/${STRUCTURES}`);
  const file = original.open(`d/${STRUCTURES}`, { mode: 'create' });
  file.write(0, readFileSync(new URL(`../golden/structures-v1/${STRUCTURES}`, import.meta.url)));
  file.close();
  await using db = await openLsm('d', {
    fileSystem: damagedCopy(original, tables[0]!, -10),
    encoding: 'msgpack',
  });
  expect(unreadable(db, DAYS.flat())).toEqual(DAYS[0]);
});

it('no file has the field names of an emptied and compacted store', async () => {
  const fileSystem = new MemoryFileSystem();
  const db = await openLsm('d', { fileSystem, encoding: 'msgpack', compression: false });
  const holders = () =>
    fileSystem
      .list('d')
      .filter((name) => Buffer.from(readWholeFile(fileSystem, `d/${name}`)).includes('ada@'));
  await db.put('k', { 'ada@example.org': 1 });
  expect(holders()).toContain(STRUCTURES);
  await db.clear();
  await db.compactRange();
  await db.close();
  expect(holders()).toEqual([]);
});
