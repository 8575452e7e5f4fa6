/**
 * What a store knows about its tables. All keys are ordinary typed keys that begin with `null`, and
 * docs/format.md has their values:
 *
 *     [null, '']                  the *declarations*: the tables in the code of each process
 *     [null, table]               the table's *layout*: its key, and the indexes that it has now
 *     [null, table, 0, ...key]    a record
 *     [null, table, n, ...]       an entry of the index with the number n; see entries.ts
 *
 * Invariant: every write maintains the indexes of the layout, whatever its own code declares. The
 * layout in turn follows the declarations of all processes. So versions of a program that declare
 * different indexes can share a table, and a deploy can pause or roll back at any point.
 */
import { isDamage, StorageError } from '../errors.ts';
import type { TypedReader } from '../typed/reader.ts';
import { DECLARATIONS_KEY } from '../typed/table-keys.ts';
import type { Scalar } from './definition.ts';

const FORMAT = 1;
/** The number under which the records lie, as if they were an index. */
export const RECORDS = 0;

/** A unique index has other entries than a plain one, so the two are different indexes. */
export interface IndexDefinition {
  readonly fields: readonly string[];
  readonly isUnique: boolean;
}

export interface StoredIndex extends IndexDefinition {
  readonly number: number;
  /** Only while it is being built. */
  readonly build?: Build;
}

export interface Build {
  /** The index has exactly the records up to this key. `[]` precedes all keys. */
  readonly lastKey: readonly Scalar[];
  /** How many records the build has read. */
  readonly records: number;
}

export interface Layout {
  readonly format: typeof FORMAT;
  readonly key: readonly string[];
  readonly indexes: readonly StoredIndex[];
  /** The numbers of the removed indexes that may still have entries. */
  readonly dropped: readonly number[];
  /** No number is used twice, so a new index never meets the entries of a removed one. */
  readonly lastNumber: number;
}

export interface DeclaredTable {
  readonly name: string;
  readonly key: readonly string[];
  readonly indexes: readonly IndexDefinition[];
  readonly hasExpiryHandler: boolean;
}

export interface Declaration {
  /** The name of a Raft member, or `''` for the only writer of a store. */
  readonly member: string;
  readonly tables: readonly DeclaredTable[];
}

interface Declarations {
  readonly format: typeof FORMAT;
  readonly members: readonly Declaration[];
}

/** Returns `undefined` for a table that has never had a record. */
export function readLayout(store: TypedReader, table: string): Layout | undefined {
  return readVersioned<Layout>(store, [null, table]);
}

export function readDeclarations(store: TypedReader): readonly Declaration[] {
  return readVersioned<Declarations>(store, DECLARATIONS_KEY)?.members ?? [];
}

export function storedDeclarations(members: readonly Declaration[]): Declarations {
  return { format: FORMAT, members };
}

function readVersioned<T extends { format: number }>(
  store: TypedReader,
  key: readonly Scalar[],
): T | undefined {
  const value = store.get(key) as T | null | undefined;
  if (value === undefined || value?.format === FORMAT) return value;
  const message = `tables need the key ${JSON.stringify(key)}, whose value is not in their format ${FORMAT}; use the release that wrote it or, if it is your own, move it to a key that does not begin with null`;
  throw new StorageError('STORAGE_FORMAT', message);
}

/** The layout of a table that gets its first record. Its indexes need no build. */
export function firstLayout(key: readonly string[], wanted: readonly IndexDefinition[]): Layout {
  const indexes = wanted.map((index, at) => ({ ...index, number: at + 1 }));
  return { format: FORMAT, key, indexes, dropped: [], lastNumber: indexes.length };
}

/**
 * A salvage can lose a table's layout, or bring back an older one. The table then has keys with a number
 * that its layout has not reached. Returns a layout that keeps the records and drops every index, or
 * `undefined` if there are no such keys.
 */
export function repairedLayout(
  store: TypedReader,
  table: string,
  key: readonly string[],
): Layout | undefined {
  const gte = [null, table, (readLayout(store, table)?.lastNumber ?? -1) + 1];
  let lastNumber: unknown;
  try {
    const [last = []] = store.keys({ prefix: [null, table], gte, reverse: true, limit: 1 });
    // A shorter key is neither a record nor an entry.
    if ((last as Scalar[]).length > gte.length) lastNumber = (last as Scalar[])[2];
  } catch (error) {
    // A corrupt block fails the calls that need it, and must not keep the others from the table.
    if (!isDamage(error)) throw error;
  }
  if (typeof lastNumber !== 'number') return undefined;
  const dropped = Array.from({ length: lastNumber }, (_, at) => at + 1);
  return { format: FORMAT, key, indexes: [], dropped, lastNumber };
}

/**
 * Without a layout, only the records show which fields are the key. A repair that stored a wrong key
 * would hide them from `get`, and lock out the program that declares the right one.
 * @throws {StorageError} `STORAGE_FORMAT` unless every record is stored under its values of `key`
 */
export async function checkRecordKeys(
  store: TypedReader,
  table: string,
  key: readonly string[],
): Promise<void> {
  const prefix = [null, table, RECORDS];
  for await (const entry of store.range({ prefix })) {
    const values = key.map((field) => Object(entry.value)[field]);
    if (areEqual(entry.key as Scalar[], [...prefix, ...values])) continue;
    const message = `the table '${table}' has lost its layout, and its records are not stored under the declared key [${key.join(', ')}]; declare the key that it had`;
    throw new StorageError('STORAGE_FORMAT', message);
  }
}

/**
 * Returns the layout that has the indexes which `members` declare, or `layout` itself if it has
 * exactly those.
 */
export function reconciled(
  table: string,
  layout: Layout,
  declarations: readonly Declaration[],
  members: readonly string[],
): Layout {
  const current = declarations.filter(({ member }) => members.includes(member));
  const versions = current
    .flatMap(({ tables }) => tables)
    .filter(({ name, key }) => name === table && areEqual(key, layout.key));
  const wanted = indexesWithoutRepeats(versions.flatMap(({ indexes }) => indexes));

  // A member that has not declared yet may need any index, and so may the code that next uses a
  // table which nobody declares now.
  const mayDrop = current.length === members.length && versions.length > 0;
  const removed = mayDrop ? layout.indexes.filter((index) => !hasIndex(wanted, index)) : [];
  const added = wanted.filter((index) => !hasIndex(layout.indexes, index));
  if (removed.length === 0 && added.length === 0) return layout;

  const unbuilt = added.map(({ fields, isUnique }, at) => {
    const build = { lastKey: [], records: 0 };
    return { fields, isUnique, number: layout.lastNumber + 1 + at, build };
  });
  return {
    ...layout,
    indexes: [...layout.indexes.filter((index) => !removed.includes(index)), ...unbuilt],
    dropped: [...layout.dropped, ...removed.map(({ number }) => number)],
    lastNumber: layout.lastNumber + added.length,
  };
}

export function isSameIndex(one: IndexDefinition, other: IndexDefinition): boolean {
  return one.isUnique === other.isUnique && areEqual(one.fields, other.fields);
}

function hasIndex(indexes: readonly IndexDefinition[], wanted: IndexDefinition): boolean {
  return indexes.some((index) => isSameIndex(index, wanted));
}

export function indexesWithoutRepeats(indexes: readonly IndexDefinition[]): IndexDefinition[] {
  return indexes.filter((index, at) => !hasIndex(indexes.slice(0, at), index));
}

/** Names an index in a message. */
export function showIndex(table: string, { fields, isUnique }: IndexDefinition): string {
  return `the ${isUnique ? 'unique ' : ''}index [${fields.join(', ')}] of the table '${table}'`;
}

export function areEqual(one: readonly unknown[], other: readonly unknown[]): boolean {
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at += 1) if (one[at] !== other[at]) return false;
  return true;
}
