import { Document, text } from '@ds/crdt/document';
import type { FileSystem, KeyValueStore } from '@ds/storage';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openBtreeForest, openBtreeStore } from '@ds/storage-btree';
import { openHashStore } from '@ds/storage-hash';
import { openLsmStore } from '@ds/storage-lsm';
import { deflateCodec } from '@ds/storage-lsm/node';
import { expect, it } from 'vitest';
import { migrate, rollBackSavedDocument } from '../../src/index.ts';

const options = { replica: 1, schema: { note: text() } };
const author = new Document(options);
author.change(({ note }) => note.set('Some ordinary words. '.repeat(50)));
author.change(({ note }) => note.delete(3, 100));
const SAVED = author.save();
const CORRUPT = SAVED.with(40, (SAVED[40] as number) ^ 1);
const keyOf = (name: string): Uint8Array => new TextEncoder().encode(name);

function expectConverted(bytes: Uint8Array | undefined): void {
  expect(bytes?.[4]).toBe(1);
  expect(Document.load(bytes as Uint8Array, options).updateSince()).toEqual(author.updateSince());
}

type Place = { fileSystem: FileSystem; directory: string };
const ENGINES: Record<string, (place: Place) => Promise<KeyValueStore>> = {
  'an LSM tree': (place) => openLsmStore({ ...place, compression: deflateCodec() }),
  'a B+tree': (place) => openBtreeStore(place),
  'a forest': async (place) => (await openBtreeForest(place)).store,
  'a hash store': (place) => openHashStore(place),
};

it.each(Object.entries(ENGINES))(
  'converts the saves in %s once it is closed, and leaves the other values',
  async (_, open) => {
    const place = { fileSystem: new MemoryFileSystem(), directory: '/data' };
    const errors = async () =>
      (await migrate({ ...place, rollback: true })).units.map(({ error }) => error?.code);
    const values = { '\0\x01a': CORRUPT, '\0\x01b': SAVED, '\0\x01c': keyOf('other') };
    const running = await open(place);
    await running.write(
      Object.entries(values).map(([name, value]) => ({ type: 'put', key: keyOf(name), value })),
    );
    expect(await errors()).toEqual(['MIGRATE_IN_USE']);
    await running.close();
    expect(await errors()).toEqual(['MIGRATE_CORRUPT']);

    const store = await open(place);
    const [corrupt, saved, other] = Object.keys(values).map((name) => store.get(keyOf(name)));
    expect([corrupt, other]).toEqual([CORRUPT, keyOf('other')]);
    expectConverted(saved);
    await store.write([{ type: 'delete', key: keyOf('\0\x01a') }]);
    await store.close();
    expect(await errors()).toEqual([undefined]);
  },
);

it('converts a file only when asked for a rollback, and only once', async () => {
  const fileSystem = new MemoryFileSystem();
  fileSystem.mkdir('/data');
  const file = fileSystem.open('/data/note', { mode: 'create' });
  file.write(0, SAVED);
  file.close();

  const statuses = async (more: object) =>
    (await migrate({ fileSystem, directory: '/data', ...more })).units.map(({ status }) => status);
  expect(await statuses({})).toEqual([]);
  expect(await statuses({ rollback: true, dryRun: true })).toEqual(['pending']);
  expect(await statuses({ rollback: true })).toEqual(['converted']);
  expect(await statuses({ rollback: true })).toEqual([]);
  expectConverted(readWholeFile(fileSystem, '/data/note'));
});

it('takes a save of either format, and names what is wrong with any other', () => {
  expectConverted(rollBackSavedDocument(rollBackSavedDocument(SAVED)));
  for (const [bytes, code] of [
    [CORRUPT, 'MIGRATE_CORRUPT'],
    [SAVED.with(4, 3), 'MIGRATE_UNSUPPORTED'],
  ] as const) {
    expect(() => rollBackSavedDocument(bytes)).toThrow(expect.objectContaining({ code }));
  }
});
