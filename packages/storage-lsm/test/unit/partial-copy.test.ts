/** A checkpoint or salvage that finds the disk full, at each of its disk calls in turn. */
import { SimDisk, seededRandom } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openLsmStore, salvageLsmStore } from '../../src/index.ts';
import { text } from '../text.ts';
import { TINY } from '../tiny.ts';

const KEYS = 60;

it.each(['checkpoint', 'salvage'])('a %s that does not fit leaves no data behind', async (kind) => {
  const disk = new SimDisk({ random: seededRandom(1) });
  const fileSystem = disk.fileSystem();
  await using store = await openLsmStore({ ...TINY, directory: 'd', fileSystem });
  for (let i = 0; i < KEYS; i += 1) {
    await store.write([{ type: 'put', key: text(`key ${i}`), value: new Uint8Array(100) }]);
  }
  await store.compactRange();
  if (kind === 'salvage') await store.close();
  const copy = (target: string): Promise<unknown> =>
    kind === 'salvage'
      ? salvageLsmStore({ directory: 'd', target, fileSystem })
      : store.checkpoint(target);

  let refusals = 0;
  for (let call = 0, left = -1; left < 0; call += 1) {
    const target = `copy-${call}`;
    left = call;
    disk.onCall(({ path }) => (path.includes(`${target}/`) && left-- === 0 ? 'full' : 'ok'));
    const error = await copy(target).catch((cause: unknown) => cause);
    disk.onCall(undefined);
    if (Object(error).code !== 'STORAGE_FULL') continue;
    refusals += 1;
    expect(fileSystem.list(target).filter((name) => !/lock|incomplete/.test(name))).toEqual([]);
    await copy(target);
    await using opened = await openLsmStore({ ...TINY, directory: target, fileSystem });
    expect([...opened.range()]).toHaveLength(KEYS);
  }
  expect(refusals).toBeGreaterThan(3);
});

it.each(['backup', 'checkpoint'])('a failed %s does not open as an empty store', async (kind) => {
  const disk = new SimDisk({ random: seededRandom(1) });
  const options = { ...TINY, directory: 'd', fileSystem: disk.fileSystem() };
  await using writer = await openLsmStore(options);
  await writer.write([{ type: 'put', key: text('key'), value: text('value') }]);
  await using reader = await openLsmStore({ ...options, readOnly: true });

  disk.onCall(({ path }) => (/copy\/lsm-(table|log)/.test(path) ? 'full' : 'ok'));
  const copying = kind === 'backup' ? reader.backup('copy') : writer.checkpoint('copy');
  await expect(copying).rejects.toMatchObject({ code: 'STORAGE_FULL' });
  disk.onCall(undefined);
  const opening = openLsmStore({ ...options, directory: 'copy' });
  await expect(opening).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
});

it("the target of a reader's backup that a close has interrupted does not open", async () => {
  const options = { ...TINY, directory: 'd', fileSystem: new MemoryFileSystem() };
  await using writer = await openLsmStore(options);
  await writer.write([{ type: 'put', key: text('key'), value: text('value') }]);
  await writer.compactRange();
  const reader = await openLsmStore({ ...options, readOnly: true });

  const copying = reader.backup('copy').catch((error) => error.code);
  await reader.close();
  expect(await copying).toBe('STORAGE_CLOSED');
  const opening = openLsmStore({ ...options, directory: 'copy' });
  await expect(opening).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
});

it("a reader's backup that a close interrupts in mid-table can be repeated", async () => {
  const fileSystem = new MemoryFileSystem();
  const options = { ...TINY, directory: 'd', fileSystem };
  await using writer = await openLsmStore(options);
  for (let i = 0; i < KEYS; i += 1) {
    await writer.write([{ type: 'put', key: text(`key ${i}`), value: new Uint8Array(100) }]);
  }
  await writer.compactRange();
  const reader = await openLsmStore({ ...options, readOnly: true });
  const syncDirectory = fileSystem.syncDirectory.bind(fileSystem);
  let leftAtClose: Promise<string[]> | undefined;
  fileSystem.syncDirectory = async (path) => {
    if (path.endsWith('copy') && fileSystem.list(path).length > 1) {
      leftAtClose ??= reader.close().then(() => fileSystem.list(path));
    }
    await syncDirectory(path);
  };
  await expect(reader.backup('copy')).rejects.toMatchObject({ code: 'STORAGE_CLOSED' });
  expect(await leftAtClose).not.toContainEqual(expect.stringContaining('table'));

  await using reopened = await openLsmStore({ ...options, readOnly: true });
  await reopened.backup('copy');
  await using copy = await openLsmStore({ ...options, directory: 'copy' });
  expect([...copy.range()]).toHaveLength(KEYS);
});

it('a close lets a running checkpoint finish', async () => {
  const fileSystem = new MemoryFileSystem();
  const syncDirectory = fileSystem.syncDirectory.bind(fileSystem);
  fileSystem.syncDirectory = async (path) => {
    if (path.endsWith('copy')) for (let tick = 0; tick < 1_000; tick += 1) await undefined;
    await syncDirectory(path);
  };
  const options = { ...TINY, directory: 'd', fileSystem };
  const store = await openLsmStore(options);
  await store.write([{ type: 'put', key: text('key'), value: text('value') }]);
  await Promise.all([store.checkpoint('copy'), store.close()]);

  await using copy = await openLsmStore({ ...options, directory: 'copy' });
  expect(copy.get(text('key'))).toEqual(text('value'));
});
