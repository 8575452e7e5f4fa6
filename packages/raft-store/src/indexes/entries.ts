/**
 * Derives the index entries of a record from the field paths of the definition. Replicas and
 * coordinators both run this, so it must be deterministic.
 *
 * The key of an entry is its space, the index id, the encoded index key and the record's key. A
 * unique index leaves the record's key out, so that two records with one index key collide in one
 * entry. Every entry has the record's key as its value.
 */
import { byteString, showKey } from '@ds/internal';
import type { IndexPart } from '@ds/shard';
import { decodeIndexKey, encodeIndexKey } from '@ds/shard/internal';
import { textOf, utf8 } from '../format/codec.ts';
import type { DerivationRules, IndexConfig } from '../format/config.ts';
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
/** Nulls multiply the entries of nested and combined arrays, so they need a bound too. */
const MAX_ENTRIES_WITH_NULLS = 4_000;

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

/** The keys of the entries that a value has if the fields of each array element are paired. */
export function pairedEntriesOf(
  index: IndexConfig,
  key: Key,
  value: Uint8Array | undefined,
): Key[] {
  const paired = mixesElements(index) ? { ...index, pairsElements: true } : index;
  return storedEntriesOf([paired], key, value).map((entry) => entry.key);
}

/**
 * The stored entries under which a query finds a value, each with the paired entry that it stands
 * for. A query must check its bounds against the latter, and report its index key.
 *
 * The two differ only in an index without `pairsElements`. That also stores entries that mix the
 * elements of an array, which are left out. But an element that lacks a field has no entry with a
 * null there if another element has the field, so one of its mixed entries stands for that entry.
 */
export function matchingEntriesOf(
  index: IndexConfig,
  key: Key,
  value: Uint8Array | undefined,
): Map<Key, Key> {
  const stored = storedEntriesOf([index], key, value).map((entry) => entry.key);
  const paired = mixesElements(index) ? pairedEntriesOf(index, key, value) : [];
  // A value that only pairing would take over a limit keeps all its entries.
  if (paired.length === 0) return new Map(stored.map((entry) => [entry, entry]));
  const matching = new Map<Key, Key>();
  const mixed = new Set(stored.sort());
  for (const entry of paired) if (mixed.delete(entry)) matching.set(entry, entry);
  const lacking = paired.filter((entry) => !matching.has(entry));
  if (lacking.length === 0) return matching;
  const spare = Array.from(mixed, (entry) => ({ entry, parts: indexKeyOf(entry) }));
  for (const entry of lacking) {
    const wanted = indexKeyOf(entry);
    const position = spare.findIndex(({ parts }) =>
      wanted.every((part, at) => part === null || part === parts[at]),
    );
    if (position >= 0) matching.set(spare.splice(position, 1)[0]!.entry, entry);
  }
  return matching;
}

export function indexKeyOf(entry: Key): IndexPart[] {
  return decodeIndexKey(bytesOf(entry, INDEX_PREFIX_BYTES)).parts;
}

/** Whether a coordinator that knows only the `rules` would derive other entries. */
export function derivesDifferently(
  rules: DerivationRules,
  index: IndexConfig,
  key: Key,
  value: Uint8Array | undefined,
): boolean {
  const mixes = index.pairsElements && !rules.pairsElements && pathsOf(index).haveCommonStart;
  const skipsNulls = index.hasNullElements && !rules.hasNullElements;
  if (!mixes && !skipsNulls) return false;

  const pairsElements = index.pairsElements && rules.pairsElements;
  const right = storedEntriesOf([index], key, value);
  const derived = storedEntriesOf(
    [{ ...index, pairsElements, hasNullElements: false }],
    key,
    value,
  );
  return right.length !== derived.length || missingFrom(right, derived).length > 0;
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
    limitedKeysIn(document, index) ??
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

/** Null elements do not count towards the limit, or a record that was stored within it could exceed it. */
function limitedKeysIn(document: unknown, index: IndexConfig): IndexPart[][] | undefined {
  const keys = indexKeysIn(document, pathsOf(index), MAX_ENTRIES_PER_INDEX);
  if (keys !== undefined || !index.hasNullElements) return keys;
  const withoutNulls = parsePaths(index.fields, index.pairsElements === true);
  if (indexKeysIn(document, withoutNulls, MAX_ENTRIES_PER_INDEX) === undefined) return undefined;
  return indexKeysIn(document, pathsOf(index), MAX_ENTRIES_WITH_NULLS);
}

function mixesElements(index: IndexConfig): boolean {
  return !index.pairsElements && pathsOf(index).haveCommonStart;
}

function pathsOf(index: IndexConfig): Paths {
  let paths = parsedPaths.get(index);
  if (paths === undefined) {
    paths = parsePaths(index.fields, index.pairsElements === true, index.hasNullElements);
    parsedPaths.set(index, paths);
  }
  return paths;
}
