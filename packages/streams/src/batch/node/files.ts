/** Plain files as an object store. A key is a path, relative to the working directory. */

import type { Stats } from 'node:fs';
import { mkdir, open, readdir, realpath, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { isError } from '@ds/internal';
import { retryWhileBusy } from '@ds/internal/busy-files';
import { invalidInput, isSkipped } from '../formats/input.ts';
import type { BatchObjects, ObjectVersion } from '../formats/objects.ts';
import { removeAbandoned, temporaryName } from './temporary-files.ts';

function versionOf({ size, mtimeMs }: Stats): string {
  return `${size}-${mtimeMs}`;
}

function unlessMissing(error: unknown): undefined {
  if (['ENOENT', 'ENOTDIR'].includes((error as { code: string }).code)) return undefined;
  throw error;
}

async function head(key: string): Promise<ObjectVersion | undefined> {
  const found = await stat(key).catch(unlessMissing);
  return found?.isFile() ? { key, size: found.size, version: versionOf(found) } : undefined;
}

async function listFolder(prefix: string): Promise<ObjectVersion[]> {
  const found: ObjectVersion[][] = [];
  for (const name of ((await readdir(prefix).catch(unlessMissing)) ?? []).sort()) {
    if (isSkipped(name)) continue;
    const key = prefix + name;
    const entry = await stat(key).catch(unlessMissing);
    // A link to an unmounted volume must not pass for a folder without rows.
    if (entry === undefined) throw invalidInput(key, 'it is a broken link, or was just removed');
    if (entry.isFile()) found.push([{ key, size: entry.size, version: versionOf(entry) }]);
    else found.push(await listFolder(`${key}/`));
  }
  return found.flat();
}

/** The absolute name of a file that may not exist yet, without links and with forward slashes. */
export async function canonicalKey(key: string): Promise<string> {
  const path = resolve(key);
  const real = dirname(path) === path ? path : await realpath(path).catch(unlessMissing);
  return (real ?? join(await canonicalKey(dirname(path)), basename(path))).replaceAll(sep, '/');
}

export async function isFolder(key: string): Promise<boolean> {
  return (await stat(key).catch(unlessMissing))?.isDirectory() ?? false;
}

export const localFiles: BatchObjects = {
  head,

  async get(key, { start, end }) {
    const file = await open(key).catch(unlessMissing);
    if (file === undefined) return undefined;
    try {
      const { buffer, bytesRead } = await file.read(
        Buffer.allocUnsafe(end - start),
        0,
        end - start,
        start,
      );
      // The version is taken after the read, so that it reveals a concurrent write.
      const version = versionOf(await file.stat());
      const body = (async function* () {
        yield buffer.subarray(0, bytesRead);
      })();
      return { version, body };
    } finally {
      await file.close();
    }
  },

  list: async ({ prefix }) => ({ objects: await listFolder(prefix) }),

  /** Writes and syncs a hidden file with the permissions of the target, and renames it. */
  async put(key, body) {
    const folder = dirname(key);
    const temporary = join(folder, await temporaryName());
    await mkdir(folder, { recursive: true });
    try {
      await removeAbandoned(folder);
      const previous = await stat(key).catch(unlessMissing);
      await sync(temporary, 'wx', async (file) => {
        const { mode } = await file.stat();
        if (previous && previous.mode !== mode) await file.chmod(previous.mode & 0o777);
        await writeFile(file, body);
      });
      await retryWhileBusy(() => rename(temporary, key));
    } catch (error) {
      await rm(temporary, { force: true });
      // Add the output's name to the error. Node's error for a failed write names no file, so the
      // user could not tell whether the output's disk is full or the one with the intermediate
      // data.
      if (isError(error) && 'syscall' in error) {
        error.message = `cannot write ${key}: ${error.message}`;
      }
      throw error;
    }
    // Windows cannot open a directory.
    if (process.platform !== 'win32') await sync(folder, 'r');
  },
};

async function sync(
  path: string,
  flags: string,
  write?: (file: Awaited<ReturnType<typeof open>>) => Promise<void>,
): Promise<void> {
  const file = await open(path, flags);
  try {
    await write?.(file);
    await file.sync();
  } finally {
    await file.close();
  }
}
