/** Checks the arguments of a file system's methods, in the same way for every implementation. */
import { argument, bytes, checkOptions, oneOf, required, text } from '@ds/internal';
import type { OpenOptions } from './file-system.ts';
import { checkWholeNumber } from './limits.ts';

const MODE = { mode: required(oneOf('read', 'write', 'create')) };

/** @throws {TypeError} for what is no string */
export function checkPath(path: string): string {
  return argument('a path', path, text);
}

/** @throws {TypeError} for an unknown option; a {@link RangeError} for an unknown mode */
export function checkOpening(path: string, options: OpenOptions): OpenOptions {
  checkPath(path);
  return checkOptions('open', options, MODE);
}

/** Of a read or a write. @throws {RangeError} for an impossible position, a {@link TypeError} */
export function checkTransfer(position: number, data: Uint8Array): void {
  checkWholeNumber('a position', position, 0);
  if (!(data instanceof Uint8Array)) argument('what is read into or written', data, bytes);
}
