import { lstatSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { replaceFile } from '../../src/command/replace-file.ts';

it.skipIf(process.platform === 'win32')(
  'links are followed, whether or not their target exists',
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'ds-replace-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const path = (name: string) => join(root, name);
    const write = (name: string, text: string) => replaceFile(path(name), Readable.from([text]));
    mkdirSync(path('volume'));
    symlinkSync('volume/latest', path('link'));
    symlinkSync('monday', path('volume/latest'));

    for (const text of ['first', 'second']) {
      await write('link', text);
      expect(readFileSync(path('volume/monday'), 'utf8')).toBe(text);
      expect(lstatSync(path('link')).isSymbolicLink()).toBe(true);
    }

    symlinkSync('unmounted/monday', path('broken'));
    await expect(write('broken', '')).rejects.toMatchObject({ code: 'ENOENT' });
    symlinkSync('loop', path('loop'));
    await expect(write('loop', '')).rejects.toMatchObject({ code: 'ELOOP' });
  },
);

it('a large file is synced in steps while it is written', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ds-replace-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  await using handle = await open(join(root, 'other'), 'w');
  const datasync = vi.spyOn(Object.getPrototypeOf(handle), 'datasync').mockResolvedValue(undefined);
  onTestFinished(() => datasync.mockRestore());

  await replaceFile(join(root, 'large'), Readable.from(Array(9).fill(new Uint8Array(2 ** 20))));
  expect(datasync).toHaveBeenCalledTimes(2);
  expect(lstatSync(join(root, 'large')).size).toBe(9 * 2 ** 20);
});
