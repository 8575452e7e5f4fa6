/** The storage engines, the abstract-level adapter and the lock directory. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { KeyValueStore, Operation, Reader } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtreeForest, openBtreeStore } from '@ds/storage-btree';
import { StoreLevel } from '@ds/storage-level';
import { type LsmStore, openLsmStore } from '@ds/storage-lsm';
import { deflateCodec } from '@ds/storage-lsm/node';
import { bytes, defineFormat, Files, type Format, text } from './format.ts';

const fileSystem = nodeFileSystem();
const DURABLE = { durable: true };

export const openLsm = (directory: string): Promise<LsmStore> =>
  openLsmStore({ directory, fileSystem, memtableBytes: 65_536 });
const openDeflated = (directory: string) =>
  openLsmStore({ directory, fileSystem, memtableBytes: 65_536, compression: deflateCodec() });
const openBtree = (directory: string) => openBtreeStore({ directory, fileSystem });

/** Every entry of a store whose keys and values are text. */
export function entriesOf(reader: Pick<Reader, 'range'>): Record<string, string> {
  return Object.fromEntries([...reader.range()].map(({ key, value }) => [text(key), text(value)]));
}

function put(key: string, value: string): Operation {
  return { type: 'put', key: bytes(key), value: bytes(value) };
}

/** Several pages or blocks, and a value larger than either. */
async function load(store: Pick<KeyValueStore, 'write'>, count: number): Promise<void> {
  const sensors = Array.from({ length: count }, (_, n) =>
    put(`sensor/${100 + n}`, `reading ${n * n} ${'~'.repeat(n % 50)}`),
  );
  await store.write([...sensors, put('blank', ''), put('größe', '温度')], DURABLE);
  await store.write([put('manual', 'chapter '.repeat(1_200))], DURABLE);
}

/** Every kind of operation, on top of loaded entries. */
async function edit(store: Pick<KeyValueStore, 'write'>): Promise<void> {
  const range = { gte: bytes('sensor/110'), lt: bytes('sensor/120') };
  await store.write([{ type: 'deleteRange', ...range }, put('sensor/100', 'replaced')], DURABLE);
  await store.write([{ type: 'delete', key: bytes('sensor/101') }], DURABLE);
  await store.write([put('sensor/115', 'written after the range deletion')], DURABLE);
}

function engine<Store extends KeyValueStore>(
  name: string,
  open: (directory: string) => Promise<Store>,
  { crash = false, flush }: { crash?: boolean; flush?: (store: Store) => Promise<unknown> } = {},
): Format {
  return defineFormat<Store, Record<string, string>>({
    name,
    crash,
    open,
    async fill(store) {
      await load(store, 150);
      await flush?.(store);
      await edit(store);
    },
    read: entriesOf,
    async update(store, before) {
      await store.write([put('added', 'later')], DURABLE);
      return { ...before, added: 'later' };
    },
  });
}

const flush = (store: LsmStore) => store.compactRange();

const forest = defineFormat({
  name: 'btree-forest',
  async open(directory) {
    const trees = await openBtreeForest({ directory, fileSystem });
    const [north, south] = [await trees.tree('north'), await trees.tree('south')];
    return { north, south, close: () => trees.close() };
  },
  async fill({ north, south }) {
    await load(north, 40);
    await south.write([put('sensor/100', 'only in the south')], DURABLE);
    await edit(north);
  },
  read: ({ north, south }) => ({ north: entriesOf(north), south: entriesOf(south) }),
  async update({ south }, before) {
    await south.write([put('added', 'later')], DURABLE);
    return { ...before, south: { ...before.south, added: 'later' } };
  },
});

function level(name: string, open: (directory: string) => Promise<KeyValueStore>): Format {
  return defineFormat({
    name,
    open: (directory) => new StoreLevel(() => open(directory)),
    async fill(db) {
      await db.put('', 'value of the empty key');
      await db.put('plain', 'text');
      await db.put('removed', 'text');
      await db.del('removed');
      await db.sublevel('stations').sublevel('alpine').put('height', '2962');
    },
    read: async (db) => Object.fromEntries(await db.iterator().all()),
    async update(db, before) {
      await db.put('added', 'later');
      return { ...before, added: 'later' };
    },
  });
}

/** `released` was closed by its owner; `abandoned` was copied while it was held. */
const lock: Format = {
  name: 'lock',
  async write(directory) {
    const path = join(directory, 'released');
    fileSystem.lock(path).release();
    const held = fileSystem.lock(path);
    cpSync(path, join(directory, 'abandoned'), { recursive: true });
    held.release();
    return { generation: 2, pid: process.pid };
  },
  async check(directory, records) {
    const { generation, pid } = records as { generation: number; pid: number };
    const acquireTwice = (name: string): void => {
      const path = join(directory, name);
      const held = fileSystem.lock(path);
      assert.throws(() => fileSystem.lock(path), { code: 'STORAGE_LOCKED' });
      held.release();
      fileSystem.lock(path).release();
      assert.equal(text(new Files(path).get('floor')), `generation ${generation + 2}\n`);
    };
    acquireTwice('released');
    try {
      acquireTwice('abandoned');
    } catch (error) {
      // Unless the file system is known to be local, an owner on another host may still be alive.
      // The lock must then be refused in the name of the recorded owner.
      const { code, message } = error as { code?: string; message: string };
      if (code !== 'STORAGE_LOCKED') throw error;
      assert.match(message, new RegExp(`\\b${pid}\\b`));
    }
  },
};

export const STORAGE_FORMATS: readonly Format[] = [
  engine('lsm', openLsm, { flush }),
  engine('lsm-deflate', openDeflated, { flush }),
  engine('lsm-crashed', openLsm, { flush, crash: true }),
  engine('btree', openBtree),
  engine('btree-crashed', openBtree, { crash: true }),
  forest,
  level('level-lsm', openLsm),
  level('level-btree', openBtree),
  lock,
];
