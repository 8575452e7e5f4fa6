import { containerOf } from './signatures.ts';

/**
 * Decodes a small file as editors and shells save it. Windows tools begin UTF-8 with a byte order
 * mark, and PowerShell writes UTF-16 with one.
 *
 * @throws {RangeError} if it is compressed or binary
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const container = containerOf(bytes);
  if (container !== undefined) throw new RangeError(`the file is ${container.words}, not text`);
  const mark = (bytes[0]! << 8) | bytes[1]!;
  const encoding = mark === 0xfffe ? 'utf-16le' : mark === 0xfeff ? 'utf-16be' : 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
}
