import fs, {
  existsSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StorageError } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ds-node-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const fileSystem = nodeFileSystem();

function errorOf(run: () => unknown): StorageError {
  try {
    run();
  } catch (error) {
    return error as StorageError;
  }
  throw new Error('nothing was thrown');
}

function openPaths(): string[] {
  return readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      return [readlinkSync(`/proc/self/fd/${descriptor}`)];
    } catch {
      // The descriptor used for the listing is already closed.
      return [];
    }
  });
}

describe('nodeFileSystem', () => {
  it.skipIf(process.platform === 'win32')(
    'a sync fails once the file has no name left',
    async () => {
      const [first, second, third] = [
        `${directory}/a`,
        `${directory}/b (deleted)`,
        `${directory}/c`,
      ];
      const file = fileSystem.open(first, { mode: 'create' });
      await file.datasync();
      fileSystem.rename(first, second);
      await file.datasync();
      fileSystem.link(second, third);
      fileSystem.remove(second);
      await file.datasync();
      fileSystem.remove(third);
      fileSystem.open(first, { mode: 'create' }).close();
      await expect(file.datasync()).rejects.toThrow(/removed while in use/);
      expect(() => file.datasyncBlocking!()).toThrow(/removed while in use/);
      file.close();
    },
  );

  it("reads into a buffer larger than Node's per-call limit", () => {
    const file = fileSystem.open(join(directory, 'file'), { mode: 'create' });
    file.write(0, Uint8Array.of(1, 2, 3));
    // Only the pages that are read into get allocated.
    expect(file.read(0, new Uint8Array(2 ** 31 + 1))).toBe(3);
    file.close();
  });

  it('keeps the cause of an error and names the path', () => {
    const path = join(directory, 'none');
    const error = errorOf(() => fileSystem.open(path, { mode: 'read' }));
    expect(error).toBeInstanceOf(StorageError);
    expect(error.path).toBe(path);
    expect((error.cause as NodeJS.ErrnoException).code).toBe('ENOENT');
    expect(error.message).toContain(`cannot open ${path}: ENOENT`);
  });

  it.runIf(existsSync('/dev/full'))('reports a full device as STORAGE_FULL', () => {
    const file = fileSystem.open('/dev/full', { mode: 'write' });
    expect(errorOf(() => file.write(0, new Uint8Array(10))).code).toBe('STORAGE_FULL');
    file.close();
  });

  it.runIf(process.platform === 'linux')(
    'keeps a file open during a sync, so that its descriptor is not reused',
    async () => {
      const path = join(directory, 'a');
      const isOpen = () => openPaths().includes(path);
      const file = fileSystem.open(path, { mode: 'write' });
      file.write(0, Uint8Array.of(1));
      const syncs = [file.datasync(), file.datasync()];
      file.close();
      expect(isOpen()).toBe(true);
      await Promise.all(syncs);
      expect(isOpen()).toBe(false);
    },
  );

  it.runIf(process.platform === 'linux')('preallocates space and not a hole', () => {
    const path = join(directory, 'a');
    const file = fileSystem.open(path, { mode: 'write' });
    file.preallocate(1_000_000);
    file.close();
    expect(statSync(path).blocks * 512).toBeGreaterThanOrEqual(1_000_000);
  });

  it.each([-1, 1.5, Number.NaN])('throws for the position %s', (position) => {
    const file = fileSystem.open(join(directory, 'a'), { mode: 'write' });
    const byte = new Uint8Array(1);
    expect(() => file.read(position, byte)).toThrow(RangeError);
    expect(() => file.write(position, byte)).toThrow(RangeError);
    expect(() => file.truncate(position)).toThrow(RangeError);
    expect(() => file.preallocate(position)).toThrow(RangeError);
    file.close();
  });

  it.each(['ENOSPC', 'EDQUOT', 'EFBIG'])('reports %s from a write as a full disk', (code) => {
    const file = fileSystem.open(join(directory, 'file'), { mode: 'create' });
    const { writeSync } = fs;
    fs.writeSync = () => {
      throw Object.assign(new Error(code), { code });
    };
    syncBuiltinESMExports();
    try {
      const full = expect.objectContaining({ code: 'STORAGE_FULL' });
      expect(() => file.write(0, new Uint8Array(1))).toThrow(full);
      expect(() => file.preallocate(1)).toThrow(full);
    } finally {
      fs.writeSync = writeSync;
      syncBuiltinESMExports();
      file.close();
    }
  });

  it('reports ENOSPC from a sync as a failure, because the state of the data is unknown', async () => {
    const file = fileSystem.open(join(directory, 'file'), { mode: 'create' });
    const { fdatasync } = fs;
    const full = Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    fs.fdatasync = ((_: number, done: (error: Error) => void) => done(full)) as typeof fdatasync;
    syncBuiltinESMExports();
    try {
      await expect(file.datasync()).rejects.toMatchObject({ code: 'STORAGE_IO' });
    } finally {
      fs.fdatasync = fdatasync;
      syncBuiltinESMExports();
      file.close();
    }
  });

  it('reports a directory that cannot be created instead of retrying indefinitely', () => {
    const disk = join(directory, 'disk');
    symlinkSync(join(directory, 'not mounted'), disk);
    for (const path of [disk, join(disk, 'a', 'b')]) {
      const error = errorOf(() => fileSystem.mkdir(path));
      expect(error).toMatchObject({ code: 'STORAGE_NOT_FOUND', path: disk });
      expect(error.message).toContain('mount its disk');
    }
    expect(errorOf(() => fileSystem.mkdir('/dev/null/a')).code).toBe('STORAGE_NOT_A_DIRECTORY');
  });

  it.runIf(process.platform === 'linux')('names a parent that rejects new directories', () => {
    expect(errorOf(() => fileSystem.mkdir('/proc/x/y'))).toMatchObject({
      code: 'STORAGE_IO',
      message: 'cannot create entries in /proc: choose a different path than /proc/x',
    });
  });

  it('leaks no descriptor of a directory whose lock was denied', () => {
    const held = fileSystem.lock(join(directory, 'lock'));
    const before = openPaths().length;
    const refused = errorOf(() => nodeFileSystem().lock(join(directory, 'lock')));
    expect([refused.code, openPaths().length]).toEqual(['STORAGE_LOCKED', before]);
    held.release();
  });
});

it.each(['file:///data', '~/data', '~'])(
  '%s is rejected, because Node does not expand it',
  (path) => {
    expect(errorOf(() => fileSystem.resolve(path))).toMatchObject({
      code: 'STORAGE_INVALID_ARGUMENT',
      message: expect.stringContaining('working directory'),
    });
  },
);
