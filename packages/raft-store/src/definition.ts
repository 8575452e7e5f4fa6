/** The definition of a store, and the validation of its indexes. */
import {
  argument,
  checkOptions,
  type Fields,
  flag,
  matching,
  oneOf,
  required,
  type Validator,
  validator,
  word,
} from '@ds/internal';

/** A secondary [index](../../cluster/docs/indexes.md) over the fields of JSON values. */
export interface StoreIndex {
  /** Dotted paths, such as `'address.city'`. A record is indexed if it has the first. */
  readonly fields: string | readonly string[];
  /** Rejects a write that would give two records one index key. @default false */
  readonly unique?: boolean | undefined;
  /**
   * A `'local'` index is stored beside its records, and a query asks every shard. A `'global'` one is
   * sharded by its first field: a query for that asks one shard, and a write may involve two.
   *
   * @default 'global' if it is unique, and otherwise 'local'
   */
  readonly scope?: 'local' | 'global' | undefined;
  /** Only the records whose keys start with this are indexed. @default '' */
  readonly prefix?: string | undefined;
}

/** What a store's shards need to know of its definition. All defaults are filled in. */
export interface Definition {
  readonly shards: number;
  readonly splitAt?: readonly string[] | undefined;
  readonly partitionDelimiter?: string | undefined;
  readonly indexes?: Readonly<Record<string, IndexSpec>>;
  readonly changes?: { readonly retentionMs: number };
}

export interface IndexSpec {
  readonly fields: readonly string[];
  readonly unique: boolean;
  readonly scope: 'local' | 'global';
  readonly prefix: string;
}

const MAX_INDEX_FIELDS = 8;

/** It is part of a directory name. */
export const STORE_NAME: Validator<string> = matching(
  "1 to 64 ASCII letters, digits, '_', '-' or '.', of which the first is a letter or digit",
  /^[A-Za-z0-9][\w.-]{0,63}$/,
);

const isPath = (value: unknown): boolean =>
  word(128).accepts(value) && (value as string).split('.').every((name) => name !== '');

const INDEX_FIELDS: Fields<StoreIndex> = {
  fields: required(
    validator<StoreIndex['fields']>(
      `a field path such as 'address.city', or an array of 1 to ${MAX_INDEX_FIELDS}`,
      (value) =>
        isPath(value) ||
        (Array.isArray(value) &&
          value.length > 0 &&
          value.length <= MAX_INDEX_FIELDS &&
          value.every(isPath)),
    ),
  ),
  unique: flag,
  scope: oneOf('local', 'global'),
  prefix: validator(
    'a string of at most 256 bytes',
    (value) => value === '' || word(256).accepts(value),
    'string',
  ),
};

/** Validates one entry of `indexes`, and fills in its defaults. */
export function checkIndex([name, plain]: [string, StoreIndex]): [string, IndexSpec] {
  argument('store: the name of an index', name, STORE_NAME);
  const given = checkOptions(`store: index '${name}'`, plain ?? null, INDEX_FIELDS);
  const { unique = false, scope = unique ? 'global' : 'local', prefix = '' } = given;
  if (unique && scope === 'local') {
    throw new RangeError(`store: index '${name}' is unique, and so must be global; omit its scope`);
  }
  return [name, { fields: [given.fields].flat(), unique, scope, prefix }];
}
