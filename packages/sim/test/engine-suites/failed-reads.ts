/** Checks that opening a store never treats a failed read as a missing or empty file. */
import { alteredFiles } from '@ds/sim/engines';
import { type FileSystem, type KeyValueStore, StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';

export interface FailedReads {
  open(place: { fileSystem: FileSystem; directory: string }): Promise<KeyValueStore>;
  /** The manifest: the file that lists the others, without which the store is corrupt. */
  readonly mainFile: string;
  /** The magic bytes of another engine's file. */
  readonly foreign: string;
}

const text = (value: string): Uint8Array => new TextEncoder().encode(value);

/** Fails the `failing`-th read, or all reads from then on, and reports whether it was reached. */
function withFailure(inner: FileSystem, failing: number, lasts: boolean) {
  let reads = 0;
  const fileSystem = alteredFiles(inner, (file) => ({
    read: (position, target) => {
      reads += 1;
      if (lasts ? reads < failing : reads !== failing) return file.read(position, target);
      throw new StorageError('STORAGE_IO', `cannot read ${file.path}`, { path: file.path });
    },
  }));
  return { fileSystem, hasFailed: () => reads >= failing };
}

export function testFailedReads({ open, mainFile, foreign }: FailedReads): void {
  const outcome = async (fileSystem: FileSystem): Promise<string> => {
    try {
      const store = await open({ fileSystem, directory: 'd' });
      try {
        return store.get(text('k')) === undefined ? 'empty' : 'whole';
      } finally {
        await store.close();
      }
    } catch (error) {
      return (error as StorageError).code;
    }
  };

  /** The files of a store that was killed, without its main file. */
  const left = async (): Promise<MemoryFileSystem> => {
    const fileSystem = new MemoryFileSystem();
    const store = await open({ fileSystem, directory: 'd' });
    await store.write([{ type: 'put', key: text('k'), value: text('v') }]);
    const copy = new MemoryFileSystem();
    copy.mkdir('d');
    for (const name of fileSystem.list('d')) {
      if (name === mainFile || name === 'LOCK') continue;
      const file = fileSystem.open(`d/${name}`, { mode: 'read' });
      const bytes = new Uint8Array(file.size());
      file.read(0, bytes);
      copy.open(`d/${name}`, { mode: 'create' }).write(0, bytes);
    }
    await store.close();
    return copy;
  };

  it('no new store is created over one whose files cannot be read', async () => {
    for (const lasts of [false, true]) {
      for (let failing = 1; ; failing += 1) {
        const files = await left();
        const { fileSystem, hasFailed } = withFailure(files, failing, lasts);
        expect(['STORAGE_CORRUPT', 'STORAGE_IO']).toContain(await outcome(fileSystem));
        expect(await outcome(files)).toBe('STORAGE_CORRUPT');
        if (!hasFailed()) break;
      }
    }
  });

  it('no new store is created beside an unreadable file that may belong to another', async () => {
    const files = new MemoryFileSystem();
    files.mkdir('d/lost+found');
    files.open('d/other', { mode: 'create' }).write(0, text(foreign));
    expect(await outcome(withFailure(files, 1, true).fileSystem)).toBe('STORAGE_IO');
    expect(await outcome(files)).toBe('STORAGE_FORMAT');
    expect(files.list('d')).toEqual(['lost+found', 'other']);
  });
}
