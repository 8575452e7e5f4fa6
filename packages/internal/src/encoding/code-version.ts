/**
 * Tells whether stored data was derived by the user's current functions.
 *
 * Their source text decides, unless the user gives a `revision`. The text does not cover the functions
 * that they call or the variables that they capture, and a formatter or a minifier changes it.
 */
import { crc32 } from './crc32.ts';

/** The user's revision, or else a checksum of the source text. */
export type CodeVersion = number | string;

/** @param parts JSON data, in which a function stands for its source text */
export function checksumOfCode(parts: readonly unknown[]): string {
  const json = JSON.stringify(parts, (_, part) => (typeof part === 'function' ? `${part}` : part));
  const bytes = new TextEncoder().encode(json);
  return `${bytes.length}-${crc32(bytes)}`;
}

/**
 * Data that was derived without a revision has revision 0, so passing that keeps it.
 * @param stored undefined for data without a version, which is taken to be that of any source text
 */
export function isSameCode(stored: CodeVersion | undefined, current: CodeVersion): boolean {
  if (typeof current === 'number') return current === (typeof stored === 'number' ? stored : 0);
  return stored === undefined || stored === current;
}
