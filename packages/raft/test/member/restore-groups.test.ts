/** Restoring a backup of several groups, and the golden files that name their groups. */
import { readFileSync } from 'node:fs';
import { concat } from '@ds/internal';
import { World } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import { BackupWriter, readBackup } from '../../src/backup/backup-format.ts';
import { restoreRaftBackup, verifyRaftBackup } from '../../src/index.ts';
import { namesIn, RESTORE_MARKER } from '../../src/node/markers.ts';
import { type SnapshotRecord, writeSnapshot } from '../../src/state-machine/machine-snapshot.ts';
import { openMember, PROGRAMS, runOn } from '../simulation/backup-scenario.ts';

const golden = (name: string) =>
  Uint8Array.from(readFileSync(new URL(`../golden/backup-${name}`, import.meta.url)));
const ORDERS = { name: 'orders', state: 'store', clusterId: 'orders', index: 4, term: 1 };
const STOCK = { name: 'stock', state: 'object', clusterId: 'shop', index: 4, term: 1 };
const BOTH = { orders: 'data/orders', stock: 'data/stock' };
const ALONE = { self: 'a', members: ['a'], skipIndexes: 10 };

it('a backup of format 2 restores each of its groups, and is read twice', async () => {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  let reads = 0;
  const read = () => {
    reads += 1;
    return golden('2');
  };

  const states = await runOn(world, 'a', async (host) => {
    const { fileSystem, random } = host;
    const info = await restoreRaftBackup({ ...ALONE, read, directory: BOTH, fileSystem, random });
    expect(info).toEqual({ ...ORDERS, groups: [ORDERS, STOCK] });
    const stateOf = async (name: 'orders' | 'stock', options: object) =>
      (await openMember(host, { ...options, name, directory: BOTH[name], members: ['a'] })).query();
    return [
      await stateOf('orders', PROGRAMS.store),
      await stateOf('stock', { ...PROGRAMS.object, clusterId: 'shop' }),
    ];
  });
  expect(states).toEqual([
    { history: [1], ada: 'seat 7' },
    { history: [2], 'seat 7': 'ada' },
  ]);
  expect(reads).toBe(2);
});

it.each(['2', '1-named'])('the writer still produces the bytes of backup-%s', async (name) => {
  const bytes = golden(name);
  const contents = await readBackup(bytes);
  const writer = new BackupWriter(contents.map(({ info }) => info.name));

  const written: Uint8Array[] = [];
  for (const { info, group } of contents) {
    const records: SnapshotRecord[] = [];
    await readBackup(bytes, (record, of) => of === info.name && records.push(record));
    const parts = [concat(...writeSnapshot(records)), new Uint8Array(0)];
    written.push(writer.header({ ...info, group }), ...parts.map((part) => writer.frame(part)));
  }
  expect(concat(...written)).toEqual(bytes);
});

it.each([
  ['2', { orders: null, stock: 'data/stock' }],
  ['1-named', { stock: 'data/stock' }],
  ['1-named', 'data/stock'],
  ['1-object', { raft: 'data/stock' }],
])('backup-%s with the directory %j restores one group', async (name, directory) => {
  const fileSystem = new MemoryFileSystem();
  await restoreRaftBackup({ ...ALONE, read: () => golden(name), directory, fileSystem });
  expect(namesIn(fileSystem, 'data')).toEqual(['stock']);
  expect(namesIn(fileSystem, 'data/stock')).toContain('state');
});

it.each<[unknown, string]>([
  ['data/orders', 'holds the groups orders, stock, but the restore was given only the directory'],
  [{ orders: 'data/orders' }, 'was given orders.'],
  [{ ...BOTH, mail: 'data/mail' }, 'was given orders, stock, mail.'],
  [{ orders: 'data/orders', stok: null }, 'was given orders, stok.'],
  [{ orders: 'data/orders', stock: undefined }, 'directory must be'],
  [{ orders: 'data/same', stock: 'data/same' }, 'directory must be'],
  [{ orders: null, stock: null }, 'directory must be'],
  [Object.values(BOTH), 'directory must be'],
])('the directory %j is refused before anything is created', async (directory, message) => {
  const fileSystem = new MemoryFileSystem();
  const options = { ...ALONE, read: () => golden('2'), directory: directory as never, fileSystem };
  await expect(restoreRaftBackup(options)).rejects.toThrow(message);
  expect(namesIn(fileSystem, 'data')).toEqual([]);
});

it('one directory that is in use stops the restore of all groups', async () => {
  const fileSystem = new MemoryFileSystem();
  fileSystem.mkdir('data/stock/photos');
  const options = { ...ALONE, read: () => golden('2'), directory: BOTH, fileSystem };
  await expect(restoreRaftBackup(options)).rejects.toThrow('data/stock is not empty');
  expect(namesIn(fileSystem, 'data')).toEqual(['stock']);
});

it('a failure while the last group is copied leaves every directory unfinished', async () => {
  const fileSystem = new MemoryFileSystem();
  const passes = [golden('2'), golden('2').subarray(0, -1)];
  const options = { ...ALONE, read: () => passes.shift()!, directory: BOTH, fileSystem };
  await expect(restoreRaftBackup(options)).rejects.toThrow('is truncated');
  for (const path of Object.values(BOTH))
    expect(namesIn(fileSystem, path)).toContain(RESTORE_MARKER);
});

it('a backup of several groups that is cut or changed anywhere is refused', async () => {
  const backup = golden('2');
  for (const [at, byte] of backup.entries()) {
    for (const file of [backup.subarray(0, at), backup.with(at, byte ^ (1 << (at % 8)))]) {
      const error = await verifyRaftBackup(file).catch((each) => each);
      expect(error.code).toMatch(/^RAFT_(CORRUPT|FORMAT)$/);
    }
  }
});
