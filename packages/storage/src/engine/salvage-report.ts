/** How an engine's salvage describes what it could not copy. */
import { decodeOrderedKey } from '@ds/internal';
import { StorageError } from '../errors.ts';
import type { Key, TypedKeyRange } from '../typed/keys.ts';

/** Keys whose latest writes may have been lost. A side that is `undefined` is unbounded. */
export interface LostRange {
  /** The inclusive lower bound. */
  readonly gte: Uint8Array | undefined;
  /** The inclusive upper bound. */
  readonly lte: Uint8Array | undefined;
  /** The damaged file. */
  readonly path: string;
  /** What is wrong with it. */
  readonly reason: string;
}

/** The result of `salvageLsmStore` and `salvageBtreeStore`. */
export interface SalvageReport {
  /** The number of keys in the new store. */
  readonly entries: number;
  /** One range for each damaged part. Ranges may overlap. Empty if nothing was lost. */
  readonly lost: readonly (LostRange & {
    /** For a typed store: the bounds as its keys. A bound that is no such key is left open. */
    readonly typed: TypedKeyRange;
  })[];
  /** What the operator should know besides, such as a log that ends inside a record. Absent if nothing. */
  readonly warnings?: readonly string[];
}

/** What a salvage has found so far. */
export interface SalvageFindings {
  readonly lost: LostRange[];
  readonly warnings: string[];
}

export function salvageReport(entries: number, { lost, warnings }: SalvageFindings): SalvageReport {
  return { entries, lost: lost.map(withTypedBounds), ...(warnings.length > 0 && { warnings }) };
}

/** Describes damage as the loss of all keys. Rethrows an error that does not indicate damage. */
export function lossOf(error: unknown, path: string): LostRange {
  if (!(error instanceof StorageError) || !isUnreadable(error)) throw error;
  return { gte: undefined, lte: undefined, path: error.path ?? path, reason: error.message };
}

/** Returns `undefined` if `read` meets damage, and rethrows any other error. */
export function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof StorageError && isUnreadable(error)) return undefined;
    throw error;
  }
}

function isUnreadable({ code, offset, cause }: StorageError): boolean {
  // In the first bytes it is a damaged magic number. Elsewhere it is another version or an unknown codec,
  // and the data is intact.
  if (code === 'STORAGE_FORMAT') return (offset ?? 0) < 8;
  // An unreadable sector, unlike a missing permission.
  if (code === 'STORAGE_IO') return !/^E(ACCES|PERM)$/.test(Object(cause).code);
  return code === 'STORAGE_CORRUPT' || code === 'STORAGE_NOT_FOUND';
}

export function withTypedBounds(range: LostRange): SalvageReport['lost'][number] {
  return { ...range, typed: { gte: typedKeyOf(range.gte), lte: typedKeyOf(range.lte) } };
}

function typedKeyOf(bound: Uint8Array | undefined): Key | undefined {
  if (bound === undefined) return undefined;
  try {
    const { parts, rest } = decodeOrderedKey(bound);
    if (parts.length === 0 || rest.length > 0) return undefined;
    return parts.length === 1 ? parts[0] : parts;
  } catch {
    // The store holds raw bytes, or the bound is that of a range deletion.
    return undefined;
  }
}
