/** Where a backup is kept. The commands know a location only as a stream of bytes. */

import { createReadStream, existsSync, statSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { retryWhileBusy } from '@ds/internal/busy-files';
import { writeAll } from '@ds/internal/command';
import { CommandError, invalid } from './exit-codes.ts';

export interface Location {
  exists(): Promise<boolean>;
  /** Starts at the first byte on each call. */
  read(): AsyncIterable<Uint8Array>;
  /** Stores all of `chunks` durably or, if they throw, keeps what the location held before. */
  write(chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

export async function openLocation(location: string): Promise<Location> {
  if (location === '-') return standardStreams();
  const scheme = /^([a-z][a-z\d+.-]+):[/][/]/i.exec(location)?.[1];
  if (scheme?.toLowerCase() === 's3') {
    return (await import('./s3-location.ts')).s3Location(location, process.env);
  }
  if (scheme)
    throw invalid(
      `a backup's location must be a file, s3://BUCKET/KEY or '-', got a ${scheme}:// URL`,
    );
  return file(location);
}

function standardStreams(): Location {
  let wasRead = false;
  return {
    exists: async () => false,
    read() {
      if (wasRead) throw invalid('standard input can be read only once: pass a file');
      wasRead = true;
      return process.stdin;
    },
    async write(chunks) {
      if (process.stdout.isTTY)
        throw invalid('a backup is binary: redirect the output, or pass a file');
      for await (const chunk of chunks) await writeAll(chunk);
    },
  };
}

function file(path: string): Location {
  // A rename would replace a device or a pipe, and a restore could not read one twice.
  if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) {
    throw invalid(`'${path}' is not a regular file: pass a file name, or '-' for a pipe`);
  }
  return {
    exists: async () => existsSync(path),
    read() {
      if (!existsSync(path)) throw invalid(`there is no file '${path}'`);
      return createReadStream(path, { highWaterMark: 2 ** 20 });
    },
    async write(chunks) {
      const partial = `${path}.${process.pid}.partial`;
      const handle = await open(partial, 'w', 0o600).catch((cause: Error) => {
        throw invalid(`cannot create '${path}': ${cause.message}`, cause);
      });
      // Names the file, because a full disk could also be that of a member.
      const fail = (cause: NodeJS.ErrnoException): never => {
        const message = `cannot write '${path}': ${cause.message}; choose another location, or free space`;
        throw new CommandError(cause.code ?? 'EIO', message, { cause });
      };
      try {
        for await (const chunk of chunks) await handle.writeFile(chunk).catch(fail);
        await handle.sync().catch(fail);
        await handle.close();
        await retryWhileBusy(() => rename(partial, path));
      } finally {
        await handle.close();
        await rm(partial, { force: true });
      }
      await syncDirectory(dirname(path));
    },
  };
}

/** Makes the rename durable. Windows cannot open a directory. */
async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  const directory = await open(path, 'r');
  await directory.sync().finally(() => directory.close());
}
