/** Index definitions, which are code in each process, and index states, which the map lists. */
import {
  argument,
  checkOptions,
  flag,
  object,
  oneOf,
  recordOf,
  required,
  show,
  syncFunction,
  word,
} from '@ds/internal';
import { type Kv, KvError } from '@ds/kv';
import { ShardError } from '../errors.ts';
import { showKey } from '../format/keys.ts';
import type { IndexEntry as ListedIndex, ShardMap } from '../format/map.ts';
import { encodeIndexKey, type IndexKey } from './encoding.ts';

/** A [secondary index](../../docs/indexes.md). It must be the same in every process. */
export interface IndexDefinition {
  /**
   * A local index keeps its entries beside their records and never lags. A global one keeps them in
   * `store`, and is updated after the write.
   *
   * @default 'local'
   */
  readonly scope?: 'local' | 'global' | undefined;
  /**
   * Holds the entries of a global index. It needs linearizable reads and conditions, and must not
   * be one of the data's shards.
   */
  readonly store?: Kv | undefined;
  /**
   * Whether each index key may belong to only one record. A write that gives a record a new key of
   * a unique index must be made in a transaction.
   *
   * @default false
   */
  readonly unique?: boolean | undefined;
  /**
   * Returns the index keys of a record; `[]` leaves it out. Must be synchronous and deterministic.
   */
  keys(value: Uint8Array, key: Uint8Array): readonly IndexKey[];
}

export type { ListedIndex };

export type Definitions = ReadonlyMap<string, IndexDefinition>;

export function checkDefinitions(who: string, given: unknown = {}): Definitions {
  const all = argument(`${who}: indexes`, given, recordOf(object<IndexDefinition>('an index')));
  const definitions = new Map<string, IndexDefinition>();
  for (const [name, each] of Object.entries(all)) {
    argument(`${who}: the name of an index`, name, word(100));
    const definition = checkOptions<IndexDefinition>(`${who}: index '${name}'`, each, {
      scope: oneOf('local', 'global'),
      store: object<Kv>('a Kv', 'get', 'range', 'batch'),
      unique: flag,
      keys: required(syncFunction),
    });
    if ((definition.scope === 'global') !== (definition.store !== undefined)) {
      throw new TypeError(`${who}: index '${name}' must have a store if and only if it is global`);
    }
    if (definition.unique && definition.scope === 'global') {
      throw new TypeError(`${who}: index '${name}' must be local to be unique, got scope 'global'`);
    }
    definitions.set(name, definition);
  }
  return definitions;
}

/**
 * Runs the index function on copies of a record, and returns its distinct keys, encoded.
 * @throws {KvError} `KV_INVALID_VALUE` if the function throws or returns an invalid key
 */
export function indexKeysOf(
  name: string,
  definition: IndexDefinition,
  value: Uint8Array,
  key: Uint8Array,
): Uint8Array[] {
  try {
    const keys = definition.keys(new Uint8Array(value), new Uint8Array(key));
    if (!Array.isArray(keys)) throw new TypeError(`keys() must return an array, got ${show(keys)}`);
    const encoded = Array.from(keys, encodeIndexKey);
    if (encoded.length < 2) return encoded;
    return [...new Map(encoded.map((bytes) => [bytes.toHex(), bytes])).values()];
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : show(cause);
    const message = `the function of index '${name}' failed for key ${showKey(key)}: ${reason}; correct the value or the function`;
    throw new KvError('KV_INVALID_VALUE', message, { key, cause });
  }
}

export function definitionOf(definitions: Definitions, name: string): IndexDefinition {
  const definition = definitions.get(name);
  if (definition) return definition;
  const message = `this router has no definition of index '${name}'; pass it in indexes`;
  throw new ShardError('SHARD_INDEX_UNDEFINED', message);
}

export function notReady(name: string, index: ListedIndex | undefined): ShardError {
  const message = `index '${name}' is ${index?.state ?? 'not built'}; call index('${name}').build() and wait for it`;
  return new ShardError('SHARD_INDEX_NOT_READY', message);
}

/**
 * Throws unless the index is ready in the given map. Call it after loading the routes of a read. If
 * the cached map is out of date, the shards then reject that read, because their ownership keys
 * have changed.
 */
export function assertReady({ indexes }: ShardMap, { name, id }: ListedIndex): void {
  const index = indexes.find((each) => each.id === id);
  if (index?.state !== 'ready') throw notReady(name, index);
}
