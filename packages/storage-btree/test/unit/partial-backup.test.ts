import { SimDisk, seededRandom } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtree } from '../../src/index.ts';

it('a backup that does not fit leaves no data behind, whichever call finds the disk full', async () => {
  const disk = new SimDisk({ random: seededRandom(1) });
  const fileSystem = disk.fileSystem();
  await using db = await openBtree('d', { fileSystem });
  await db.put('key', 'value');
  let refusals = 0;
  for (let call = 0, left = -1; left < 0; call += 1) {
    const target = `copy-${call}`;
    left = call;
    disk.onCall(({ path }) => (path.includes(`${target}/`) && left-- === 0 ? 'full' : 'ok'));
    const error = await db.store.backup(target).catch((cause: unknown) => cause);
    disk.onCall(undefined);
    if (Object(error).code !== 'STORAGE_FULL') continue;
    refusals += 1;
    expect(fileSystem.list(target).filter((name) => name !== 'salvage-incomplete')).toEqual([]);
  }
  expect(refusals).toBeGreaterThan(2);
});

it.each([false, true])(
  'the target of a failed backup does not open until one succeeds (readOnly: %s)',
  async (readOnly) => {
    const disk = new SimDisk({ random: seededRandom(1) });
    const fileSystem = disk.fileSystem();
    await using writer = await openBtree('d', { fileSystem });
    await writer.put('key', 'value');
    await using reader = await openBtree('d', { fileSystem, readOnly: true });
    const { store } = readOnly ? reader : writer;

    disk.onCall(({ path }) => (path.includes('copy/tree-new') ? 'full' : 'ok'));
    await expect(store.backup('copy')).rejects.toMatchObject({ code: 'STORAGE_FULL' });
    disk.onCall(undefined);
    await expect(openBtree('copy', { fileSystem })).rejects.toMatchObject({
      code: 'STORAGE_CORRUPT',
      message: expect.stringContaining('did not finish'),
    });

    await store.backup('copy');
    await using copy = await openBtree('copy', { fileSystem });
    expect(copy.get('key')).toBe('value');
  },
);

it('the target of a backup that a close has interrupted does not open', async () => {
  const fileSystem = new SimDisk({ random: seededRandom(1) }).fileSystem();
  const db = await openBtree('d', { fileSystem });
  await db.put('key', 'value');
  const copying = db.store.backup('copy').catch((error) => error.code);
  await db.close();
  expect(await copying).toBe('STORAGE_CLOSED');
  await expect(openBtree('copy', { fileSystem })).rejects.toMatchObject({
    code: 'STORAGE_CORRUPT',
  });
});

it('a backup fails if a close shrinks the file under it', async () => {
  const fileSystem = new MemoryFileSystem();
  const db = await openBtree('d', { fileSystem });
  const keys = Array.from({ length: 20 }, (_, i) => `key ${i}`);
  for (const key of keys) await db.put(key, 'v'.repeat(100_000));

  // The backup pauses after its first slice, and ends while the close syncs the shrunken store.
  let resume: (() => void) | undefined;
  const open = fileSystem.open.bind(fileSystem);
  const paused = new Promise<void>((onPause) => {
    fileSystem.open = (path, options) => {
      const file = open(path, options);
      if (!path.includes('copy/tree-new')) return file;
      const datasync = async (): Promise<void> => {
        onPause();
        if (resume === undefined) await new Promise<void>((resolve) => (resume = resolve));
      };
      return { ...file, datasync };
    };
  });
  const copying = db.store.backup('copy').catch((error) => error.code);
  await paused;
  for (const key of keys) await db.delete(key);
  await db.store.checkpoint();
  const data = open('d/tree.data', { mode: 'read' });
  const bytes = data.size();
  fileSystem.syncDirectory = async (path) => {
    if (path.endsWith('copy') || data.size() >= bytes) return;
    resume!();
    await copying;
  };
  await db.close();
  data.close();
  resume!();
  expect(await copying).toBe('STORAGE_CLOSED');
});
