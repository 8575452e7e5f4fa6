/** One collection's view of a store, a transaction or a snapshot. It adds and removes the prefix. */

import {
  argument,
  checkOptions,
  type Fields,
  flag,
  integer,
  show,
  text,
  validator,
  word,
} from '@ds/internal';
import type { Bounds } from '@ds/kv';
import type { IndexQuery } from '@ds/shard';
import type { StandardSchema } from '../../interfaces/standard-schema.ts';
import type { StoreIndex, TtlOptions } from '../../interfaces/store.ts';
import type { CollectionListOptions, CollectionPage, CollectionRecord } from './api.ts';

interface Row {
  readonly key: string;
  readonly value: unknown;
}

/** The calls that stores, transactions and snapshots have in common. */
export interface Source {
  /** Whether a query returns all its rows, and takes no cursor. */
  readonly isUnpaged?: boolean;
  get(key: string): Promise<unknown>;
  range(
    bounds: Bounds & { readonly limit: number },
  ): Promise<{ entries: readonly Row[]; more: boolean }>;
  query(
    index: string,
    query: IndexQuery | undefined,
  ): Promise<{ entries: readonly Row[]; cursor?: string }>;
}

/** A definition with its name and prefix. */
export interface Resolved {
  readonly name: string;
  readonly prefix: string;
  readonly ttlMs: number | undefined;
  readonly indexes: Readonly<Record<string, StoreIndex>>;
  readonly schema: StandardSchema | undefined;
}

const ID = word(1_000);
const COUNTED_PER_PAGE = 1_000;
const LIST: Fields<CollectionListOptions> = {
  prefix: text,
  limit: integer(1, 10_000),
  reverse: flag,
  cursor: ID,
};
const PUT: Fields<{ readonly ttlMs?: number | null }> = {
  ttlMs: validator(
    'a positive integer, or null for no TTL',
    (value) => value === null || integer(1).accepts(value),
  ),
};

export function keyOf({ name, prefix }: Resolved, id: unknown): string {
  return prefix + argument(`${name}: the id`, id as string, ID);
}

export function ttlOf(collection: Resolved, options: unknown): TtlOptions | undefined {
  const { ttlMs = collection.ttlMs } = checkOptions(
    'put',
    options as { ttlMs?: number | null },
    PUT,
  );
  return ttlMs == null ? undefined : { ttlMs };
}

export class CollectionView {
  readonly #collection: Resolved;
  readonly #source: Source;

  constructor(collection: Resolved, source: Source) {
    this.#collection = collection;
    this.#source = source;
  }

  async get(id: string): Promise<unknown> {
    return this.#source.get(keyOf(this.#collection, id));
  }

  async find(index: string, key: IndexQuery['eq']): Promise<CollectionRecord<unknown> | undefined> {
    const { name, indexes } = this.#collection;
    const stored = this.#indexName(index);
    const { unique, fields } = indexes[index]!;
    if (!unique) throw new RangeError(`${name}.find: index '${index}' is not unique; use query()`);
    const parts: unknown[] = [key].flat();
    const { length } = [fields].flat();
    if (parts.length !== length || parts.some((part) => part === undefined || part === null)) {
      throw new TypeError(
        `${name}.find: the key must have a value for each of ${fields}, got ${show(key)}`,
      );
    }
    const { entries } = await this.#source.query(stored, { eq: key, limit: 1 });
    return entries[0] && this.#recordOf(entries[0]);
  }

  async query(index: string, query?: IndexQuery): Promise<CollectionPage<unknown>> {
    const { entries, cursor } = await this.#source.query(this.#indexName(index), query);
    const records = entries.map((row) => this.#recordOf(row));
    return cursor === undefined ? { records } : { records, cursor };
  }

  async list(options?: CollectionListOptions): Promise<CollectionPage<unknown>> {
    const { prefix: start } = this.#collection;
    const {
      prefix = '',
      limit = 100,
      reverse = false,
      cursor,
    } = checkOptions('list', options, LIST);
    const rest = cursor !== undefined && { [reverse ? 'lt' : 'gt']: start + cursor };
    const { entries, more } = await this.#source.range({
      prefix: start + prefix,
      limit,
      reverse,
      ...rest,
    });
    const records = entries.map((row) => this.#recordOf(row));
    return more && records.length > 0 ? { records, cursor: records.at(-1)!.id } : { records };
  }

  async count(...given: [index?: string, query?: IndexQuery]): Promise<number> {
    const [index, query] = given;
    const isQuery = given.length > 0;
    if (query !== undefined && (Object(query) !== query || 'limit' in query || 'cursor' in query)) {
      throw new TypeError(
        `count: the query must be an object without limit and cursor, got ${show(query)}`,
      );
    }
    const limit = COUNTED_PER_PAGE;
    // An array field gives one record several entries in an index.
    const seen = new Set<string>();
    let count = 0;
    let cursor: string | undefined;
    do {
      const paging = cursor === undefined ? { limit } : { limit, cursor };
      const page = isQuery
        ? await this.query(index!, this.#source.isUnpaged ? query : { ...query, ...paging })
        : await this.list(paging);
      if (isQuery) for (const { id } of page.records) seen.add(id);
      else count += page.records.length;
      cursor = page.cursor;
    } while (cursor !== undefined);
    return count + seen.size;
  }

  #indexName(index: string): string {
    const { name, indexes } = this.#collection;
    if (typeof index === 'string' && Object.hasOwn(indexes, index)) return `${name}.${index}`;
    const known = Object.keys(indexes).join(', ') || 'none';
    throw new RangeError(`collection '${name}' has no index ${show(index)}; it has ${known}`);
  }

  #recordOf({ key, value }: Row): CollectionRecord<unknown> {
    return { id: key.slice(this.#collection.prefix.length), value };
  }
}
