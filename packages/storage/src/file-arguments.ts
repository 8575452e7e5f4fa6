/** Argument validation shared by all `FileSystem` implementations. */
import { argument, bytes, checkOptions, oneOf, required, text } from '@ds/internal';
import type { OpenOptions } from './file-system.ts';
import { checkInteger } from './limits.ts';

const MODE = { mode: required(oneOf('read', 'write', 'create')) };

/** @throws {TypeError} if `path` is not a string */
export function checkPath(path: string): string {
  return argument('a path', path, text);
}

/** @throws {TypeError} for an unknown option; a {@link RangeError} for an unknown mode */
export function checkOpening(path: string, options: OpenOptions): OpenOptions {
  checkPath(path);
  return checkOptions('open', options, MODE);
}

/**
 * Validates the arguments of a read or write.
 * @throws {RangeError} for an invalid position; a {@link TypeError} if `data` is not a `Uint8Array`
 */
export function checkTransfer(position: number, data: Uint8Array): void {
  checkInteger('a position', position, 0);
  if (!(data instanceof Uint8Array)) argument('the buffer', data, bytes);
}
