import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type FileSystem, StorageError } from '@ds/storage';
import { openDirectory } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { afterAll, expect, it } from 'vitest';
import { compile } from './compiled.ts';

const compiled = compile();
afterAll(() => compiled.dispose());

/** A home directory of mode 0711, which can be traversed but not read. */
class ClosedParent extends MemoryFileSystem {
  readonly synced: string[] = [];

  override async syncDirectory(directory: string): Promise<void> {
    if (directory === '/home') {
      const cause = Object.assign(new Error('EACCES: permission denied'), { code: 'EACCES' });
      throw new StorageError('STORAGE_IO', 'cannot sync /home', { path: directory, cause });
    }
    this.synced.push(directory);
    await super.syncDirectory(directory);
  }
}

it('a directory is opened below one that may not be read', async () => {
  const fileSystem = new ClosedParent();
  fileSystem.mkdir('/home');
  expect(await openDirectory(fileSystem, '/home/data')).toBe('/home/data');
  expect(fileSystem.synced).toContain('/home/data');
  expect(await openDirectory(fileSystem, '/home/data')).toBe('/home/data');
});

it('the errors of another copy of the package are understood', async () => {
  const other = (await import(compiled.node)) as { nodeFileSystem(): FileSystem };
  const root = mkdtempSync(join(tmpdir(), 'ds-copies-'));
  const fileSystem = other.nodeFileSystem();
  const directory = join(root, 'a', 'b');
  expect(await openDirectory(fileSystem, directory)).toBe(directory);
  expect(() => fileSystem.list(join(root, 'none'))).toThrow(StorageError);
  expect(new Error('other')).not.toBeInstanceOf(StorageError);
  rmSync(root, { recursive: true });
});
