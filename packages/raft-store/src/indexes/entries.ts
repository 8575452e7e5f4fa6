/**
 * Derives the index entries of a record from the field paths of the definition. Replicas and
 * coordinators both run this, so it must be deterministic.
 *
 * The key of an entry is its space, the index id, the encoded index key and the record's key. A
 * unique index leaves the record's key out, so that two records with one index key collide in one
 * entry. Every entry has the record's key as its value.
 */
import { byteString, showKey } from '@ds/internal';
import { decodeIndexKey, encodeIndexKey } from '@ds/shard/index-keys';
import { textOf, utf8 } from '../format/codec.ts';
import type { IndexConfig } from '../format/config.ts';
import {
  bytesOf,
  INDEX_PREFIX_BYTES,
  type Key,
  MAX_INDEX_KEY_BYTES,
  numberText,
  SPACE,
  userKeyOf,
} from '../format/keys.ts';
import { indexKeysIn, type Paths, parsePaths } from './index-keys.ts';

const MAX_ENTRIES_PER_INDEX = 1_000;

export interface IndexEntry {
  readonly key: Key;
  readonly index: IndexConfig;
  /** As in SQL, an index key with a null part is never a duplicate. */
  readonly isUnique: boolean;
}

/** A value that an index cannot hold. */
export class UnindexableError extends RangeError {}

const NO_ENTRIES: readonly IndexEntry[] = [];
const recordPrefixes = new WeakMap<IndexConfig, Key>();
const parsedPaths = new WeakMap<IndexConfig, Paths>();

export function entryPrefix({ id, scope }: Pick<IndexConfig, 'id' | 'scope'>): Key {
  return (scope === 'local' ? SPACE.localIndex : SPACE.globalIndex) + numberText(id, 2);
}

/** The start of the data keys that `index` covers. */
export function recordPrefix(index: IndexConfig): Key {
  let prefix = recordPrefixes.get(index);
  if (prefix === undefined) {
    prefix = SPACE.data + byteString(utf8(index.prefix));
    recordPrefixes.set(index, prefix);
  }
  return prefix;
}

export function isCovered(indexes: readonly IndexConfig[], key: Key): boolean {
  return indexes.some((index) => key.startsWith(recordPrefix(index)));
}

/**
 * The entries of a value that is being written.
 * @throws {UnindexableError}
 */
export function entriesOf(
  indexes: readonly IndexConfig[],
  key: Key,
  value: Uint8Array | undefined,
): readonly IndexEntry[] {
  if (value === undefined || !isCovered(indexes, key)) return NO_ENTRIES;
  const document = parseDocument(value);
  const entries: IndexEntry[] = [];
  for (const index of indexes) entries.push(...entriesIn(index, key, document));
  return entries;
}

/**
 * The index entries of a value that is already stored. A value that was written before an index
 * existed may exceed its limits. It then has no entries in that index, and this does not throw.
 */
export function storedEntriesOf(
  indexes: readonly IndexConfig[],
  key: Key,
  value: Uint8Array | undefined,
): readonly IndexEntry[] {
  if (value === undefined || !isCovered(indexes, key)) return NO_ENTRIES;
  const document = parseDocument(value);
  const entries: IndexEntry[] = [];
  for (const index of indexes) {
    try {
      entries.push(...entriesIn(index, key, document));
    } catch (error) {
      if (!(error instanceof UnindexableError)) throw error;
    }
  }
  return entries;
}

/**
 * The keys of the entries under which a query finds a stored value. An index without
 * `pairsElements` also stores entries that mix the elements of an array, and those are left out.
 */
export function matchingEntriesOf(
  index: IndexConfig,
  key: Key,
  value: Uint8Array | undefined,
): Key[] {
  const stored = storedEntriesOf([index], key, value).map((entry) => entry.key);
  if (index.pairsElements || stored.length < 2 || !pathsOf(index).haveCommonStart) return stored;
  const paths = parsePaths(index.fields, true);
  const paired = indexKeysIn(parseDocument(value!), paths, MAX_ENTRIES_PER_INDEX);
  return stored.filter((entry) => {
    const { parts } = decodeIndexKey(bytesOf(entry, INDEX_PREFIX_BYTES));
    // An element that lacks a field has no entry with a null there, so any of its entries will do.
    const isEqual = (part: unknown, at: number): boolean => part === null || part === parts[at];
    return paired?.some((indexKey) => indexKey.every(isEqual)) ?? true;
  });
}

/** Whether a coordinator of 0.5.0, which mixes the elements of arrays, would derive other entries. */
export function dependsOnPairing(
  index: IndexConfig,
  key: Key,
  value: Uint8Array | undefined,
): boolean {
  if (!index.pairsElements || !pathsOf(index).haveCommonStart) return false;
  const paired = storedEntriesOf([index], key, value);
  const mixed = storedEntriesOf([{ ...index, pairsElements: false }], key, value);
  return paired.length !== mixed.length || missingFrom(paired, mixed).length > 0;
}

/** The entries of `some` that `others` lacks. */
export function missingFrom(
  others: readonly IndexEntry[],
  some: readonly IndexEntry[],
): readonly IndexEntry[] {
  if (others.length === 0) return some;
  const known = new Set(others.map(({ key }) => key));
  return some.filter(({ key }) => !known.has(key));
}

/** Undefined unless the value is a JSON object or array. Other values have no fields. */
function parseDocument(value: Uint8Array): unknown {
  const text = textOf(value);
  if (!/^\s*[[{]/.test(text)) return undefined;
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** A record is indexed if its first field is set. An array gives one entry per element. */
function entriesIn(index: IndexConfig, key: Key, document: unknown): IndexEntry[] {
  if (!key.startsWith(recordPrefix(index))) return [];
  const reject = (problem: string): never => {
    const subject = `index '${index.name}' cannot hold ${showKey(userKeyOf(key))}`;
    throw new UnindexableError(`${subject}, because ${problem}; shorten the indexed fields`);
  };
  const indexKeys =
    indexKeysIn(document, pathsOf(index), MAX_ENTRIES_PER_INDEX) ??
    reject(`its arrays give more than ${MAX_ENTRIES_PER_INDEX} entries`);
  return indexKeys.map((parts) => {
    const encoded = encodeIndexKey(parts);
    if (encoded.length > MAX_INDEX_KEY_BYTES) {
      reject(`its index key has ${encoded.length} bytes, over the limit of ${MAX_INDEX_KEY_BYTES}`);
    }
    const isUnique = index.unique && !parts.includes(null);
    const suffix = isUnique ? '' : key.slice(1);
    return { key: entryPrefix(index) + byteString(encoded) + suffix, index, isUnique };
  });
}

function pathsOf(index: IndexConfig): Paths {
  let paths = parsedPaths.get(index);
  if (paths === undefined) {
    paths = parsePaths(index.fields, index.pairsElements === true);
    parsedPaths.set(index, paths);
  }
  return paths;
}
