/**
 * Protects the keys of tables (tables/layout.ts) from ranges that are meant for the user's own keys.
 *
 * The keys of tables begin with `null`, and so precede all others. "Everything before some time" would
 * include them, and a cleanup would delete every table. Leaving them out is no safer, because a copy of
 * the store in pages would then lose them. So in a store with tables, a range with an upper bound must
 * not span both kinds of key. A range is never changed, and a store without tables refuses none.
 */
import { sharedByCopies } from '@ds/internal';
import { isDamage, StorageError } from '../errors.ts';
import type { KeyRange } from '../key-value-store.ts';

/** Every store with tables has this key. */
export const DECLARATIONS_KEY: readonly [null, string] = [null, ''];
/** The first byte of the keys that begin with `null`. */
const NULL_TAG = 0x10;

/** The stores and readers of bytes that have tables. All views of one must agree, whenever they were made. */
export function sourcesWithTables(): WeakSet<object> {
  return sharedByCopies('storage/with-tables', () => new WeakSet<object>());
}

/** @throws {StorageError} `STORAGE_INVALID_RANGE` if `source` has tables, and `range` breaks the rule */
export function checkBesideTables(source: object, { gt, gte, lt, lte, prefix }: KeyRange): void {
  // The keys with a prefix share their first byte, unless it is the empty tuple.
  const spansBoth =
    ((lt ?? lte)?.[0] ?? 0) > NULL_TAG && ((gt ?? gte)?.[0] ?? 0) <= NULL_TAG && !prefix?.length;
  if (!spansBoth || !sourcesWithTables().has(source)) return;
  throw new StorageError(
    'STORAGE_INVALID_RANGE',
    'the range includes the tables, whose keys begin with null; add gte: false for your own keys, and use prefix: [null] for the tables',
  );
}

/** Whether `openTables` has written to the store. A store without tables may use the key for its own data. */
export function hasDeclarations(store: { get(key: typeof DECLARATIONS_KEY): unknown }): boolean {
  try {
    const { format, members } = Object(store.get(DECLARATIONS_KEY));
    return typeof format === 'number' && Array.isArray(members);
  } catch (error) {
    // A key that is too long for the store, or holds raw bytes, has no declarations. A corrupt block
    // fails the ranges that include it, and must not keep the other calls from the store.
    const { code } = error as StorageError;
    const isForeign = code === 'STORAGE_INVALID_KEY' || code === 'STORAGE_WRONG_ENCODING';
    if (isForeign || isDamage(error)) return false;
    throw error;
  }
}
