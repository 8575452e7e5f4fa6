/** Where a backup is kept. The commands know a location only as a stream of bytes. */

import { createReadStream, existsSync, statSync } from 'node:fs';
import { replaceFile, syncOutput, writeAll } from '@ds/internal/command';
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
      syncOutput();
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
      try {
        await replaceFile(path, chunks);
      } catch (error) {
        const { syscall, code = 'EIO', message } = error as NodeJS.ErrnoException;
        if (syscall === undefined) throw error;
        if (syscall === 'open') throw invalid(`cannot create '${path}': ${message}`, error);
        // Names the file, because a full disk could also be that of a member.
        const text = `cannot write '${path}': ${message}; choose another location, or free space`;
        throw new CommandError(code, text, { cause: error });
      }
    },
  };
}
