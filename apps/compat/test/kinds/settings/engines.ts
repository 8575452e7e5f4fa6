/** The settings of storage engines, indexes and object stores. */
import { HashRing } from '@ds/hashring';
import { openKv } from '@ds/kv';
import { openReplicatedObjects } from '@ds/objects';
import { type KeyValueStore, openTables, table, typedStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openHashStore } from '@ds/storage-hash';
import { openLsmStore } from '@ds/storage-lsm';
import { deflateCodec } from '@ds/storage-lsm/node';
// @boundaries-ignore no other test of this app needs the package
import { openBitmapIndex } from '../../../../../packages/index/src/bitmap.ts';
// @boundaries-ignore no other test of this app needs the package
import { openSeriesIndex } from '../../../../../packages/index/src/series.ts';
// @boundaries-ignore no other test of this app needs the package
import { openTextIndex } from '../../../../../packages/index/src/text.ts';
import type { Entrances, Program } from './entrance.ts';

const KEY = 'k'.repeat(100);
const VALUE = 'v'.repeat(3_000);
const USER = { id: 1, email: 'ada@example.com', team: 'red', until: null };
const MISMATCH = /was created as .* and is opened as/;

function engineProgram(store: KeyValueStore): Program {
  const db = typedStore(store);
  return { write: () => db.put(KEY, VALUE), read: () => [...db.range()].map(({ value }) => value) };
}

export const ENGINES: Entrances = {
  'LSM store': {
    covers: ['openLsm', 'openLsmStore'],
    stored: [VALUE],
    kept: [
      { compression: deflateCodec() },
      { compaction: 'tiered' },
      { blockBytes: 1_024, bloomBitsPerKey: 4 },
      { maxKeyBytes: 64, maxValueBytes: 1_024 },
    ],
    async open({ own, disk }, changed) {
      const store = own(await openLsmStore({ ...disk, ...changed }));
      const { write, read } = engineProgram(store);
      return { write: () => Promise.try(write).then(() => store.compactRange()), read };
    },
  },
  tables: {
    covers: ['openTables'],
    stored: [USER],
    kept: [{ unique: ['email'] }, { indexes: [['team', 'email']] }, { expires: 'until' }],
    refused: [[{ key: 'email' }, /a key cannot change/]],
    async open({ own, disk, clock }, changed) {
      const users = table<typeof USER>({ key: 'id', indexes: ['team'], ...changed });
      const store = typedStore(own(await openBtreeStore(disk)));
      const db = own(await openTables(store, { tables: { users }, clock }));
      return {
        write: () => db.transact(({ users }) => users.put(USER)),
        read: () => db.users.find(),
      };
    },
  },
  'B+tree': {
    covers: ['openBtree', 'openBtreeStore'],
    stored: [VALUE],
    kept: [{ pageBytes: 16_384 }, { extentBytes: 65_536 }, { maxValueBytes: 1_024 }],
    open: async ({ own, disk }, changed) =>
      engineProgram(own(await openBtreeStore({ ...disk, ...changed }))),
  },
  'hash store': {
    covers: ['openHash', 'openHashStore'],
    stored: [VALUE],
    kept: [{ fileBytes: 65_536 }, { maxValueBytes: 1_024 }],
    refused: [[{ maxKeyBytes: 64 }, /exceeds the limit of 64/]],
    open: async ({ own, disk }, changed) =>
      engineProgram(own(await openHashStore({ ...disk, ...changed }))),
  },
  'typed store': {
    covers: [],
    stored: 7,
    refused: [
      [{ encoding: 'text' }, /was written as 'json'/],
      [{ encoding: 'msgpack' }, /was written as 'json'/],
    ],
    async open({ store }, changed) {
      const db = typedStore(store(), { encoding: 'json', ...changed });
      return { write: () => db.put('ada', 7), read: () => db.get('ada') };
    },
  },

  'text index': {
    covers: ['openTextIndex'],
    stored: 1,
    kept: [{ fields: { body: 5 } }, { maxDocumentLength: 5 }],
    refused: [
      [{ fields: { title: 1, body: 1 } }, MISMATCH],
      [{ filters: ['tenant'] }, MISMATCH],
      [{ filters: ['tenant'], partitionBy: 'tenant' }, MISMATCH],
      [{ suffixes: true }, MISMATCH],
      [{ stem: (word: string) => word.slice(0, 4) }, MISMATCH],
      [{ tokenize: (text: string) => text.split(',') }, MISMATCH],
    ],
    async open({ store }, changed) {
      const options = { store: store(), name: 'pages', fields: { body: 1 }, ...changed };
      const index = await openTextIndex(options);
      return {
        write: () => index.put('pie', { body: 'green apples' }),
        read: () => index.search('apples').total,
      };
    },
  },
  'series index': {
    covers: ['openSeriesIndex'],
    stored: ['boiler'],
    refused: [[{ partitionMs: 3_600_000 }, MISMATCH]],
    async open({ store }, changed) {
      const index = await openSeriesIndex({ store: store(), name: 'heat', ...changed });
      return {
        write: () => index.add('boiler', [{ time: 1e9, value: 70 }]),
        read: () => index.sources(),
      };
    },
  },
  'bitmap index': {
    covers: ['openBitmapIndex'],
    stored: 1,
    kept: [{ columns: ['size', 'colour'] }],
    refused: [[{ columns: ['size'] }, MISMATCH]],
    async open({ store }, changed) {
      const options = { store: store(), name: 'shirts', columns: ['colour', 'size'], ...changed };
      const index = await openBitmapIndex(options);
      return {
        write: () => index.put('polo', { colour: 'red', size: 'L' }),
        read: () => index.count({ size: 'L' }),
      };
    },
  },

  'replicated objects': {
    covers: ['openReplicatedObjects'],
    stored: VALUE,
    kept: [{ chunkBytes: 1_024 }, { replicas: 2, minReplicas: 1 }, { retentionMs: 1_000 }],
    async open({ own, join, store, disk, ports }, changed) {
      const kv = own(await openKv({ store: store(), ...ports }));
      const view = new HashRing({ epoch: 1, nodes: ['a'] });
      const options = { ...disk, ...ports, kv, view, transport: join('a'), replicas: 1 };
      const bucket = own(await openReplicatedObjects({ ...options, ...changed }));
      return {
        write: () => bucket.put('report', VALUE),
        read: async () => (await bucket.get('report'))?.text(),
      };
    },
  },
};
