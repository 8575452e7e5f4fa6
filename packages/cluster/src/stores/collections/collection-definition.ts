/** The definition of one collection: its key prefix, type, schema, indexes and default TTL. */
import {
  argument,
  checkOptions,
  type Fields,
  flag,
  integer,
  matching,
  narrowing,
  oneOf,
  validator,
  word,
} from '@ds/internal';
import type { StandardSchema } from '../../interfaces/standard-schema.ts';
import type { StoreIndex } from '../../interfaces/store.ts';
import type { FieldPath, IfAny, IndexKeyOf, IndexShape } from './index-types.ts';

/** Options of {@link collection}. */
export interface CollectionOptions<V, Input = unknown> {
  /** The start of its keys in the store. @default its name and a slash, such as 'users/' */
  readonly prefix?: string | undefined;
  /**
   * Validates each value that is written, and gives the collection its type. It may add fields, but
   * a write whose values it would drop or change is invalid.
   */
  readonly schema?: StandardSchema<Input, V> | undefined;
  /** The TTL of a record whose `put` names none. @default records do not expire */
  readonly ttlMs?: number;
}

/** Options of {@link CollectionDefinition.index}. */
export interface CollectionIndexOptions<Unique extends boolean = boolean>
  extends Pick<StoreIndex, 'scope'> {
  /** Rejects a write that would give two records one index key. @default false */
  readonly unique?: Unique | undefined;
}

/** The result of {@link collection}. It is immutable, so `index` returns a new one. */
export interface CollectionDefinition<
  V = unknown,
  Indexes extends Record<string, IndexShape> = Record<never, never>,
  // biome-ignore lint/suspicious/noExplicitAny: only `any` lets a type that omits `Input` fit every schema
  Input = any,
> {
  /** Only for the compiler: the type that `put` takes besides `V`. With `any`, it takes only `V`. */
  readonly input?: Input;
  /** The options that it was created with. */
  readonly options: CollectionOptions<V>;
  /** Its indexes, by name. */
  readonly indexes: {
    readonly [Name in keyof Indexes]: StoreIndex & { readonly shape?: Indexes[Name] };
  };
  /** Adds an index over one field, such as `'address.city'`, or over several. */
  index<
    const Name extends string,
    const Paths extends FieldPath<V> | readonly FieldPath<V>[],
    const Unique extends boolean = false,
  >(
    name: Name,
    fields: Paths,
    options?: CollectionIndexOptions<Unique>,
  ): CollectionDefinition<
    V,
    Indexes & Record<Name, { key: IndexKeyOf<V, Paths>; unique: Unique }>,
    Input
  >;
}

/** Two such names and a dot make the name of an index in the store. */
export const COLLECTION_NAME: ReturnType<typeof matching> = matching(
  "a letter, and up to 30 ASCII letters, digits, '_' or '-'",
  /^[A-Za-z][\w-]{0,30}$/,
);

const OPTIONS: Fields<CollectionOptions<unknown>> = {
  prefix: word(200),
  ttlMs: narrowing(integer(1, 100 * 366 * 86_400_000)),
  schema: validator('a Standard Schema of version 1, such as one of zod or Valibot', (value) => {
    const standard = Object(Object(value)['~standard']);
    return standard.version === 1 && typeof standard.validate === 'function';
  }),
};
const INDEX: Fields<CollectionIndexOptions> = { unique: flag, scope: oneOf('local', 'global') };

/**
 * Defines a kind of record for {@link openCollections}.
 *
 * @example
 * ```ts
 * const users = collection<{ email: string }>().index('byEmail', 'email', { unique: true });
 * ```
 */
export function collection<Input, V>(
  options: CollectionOptions<V, Input> & { readonly schema: StandardSchema<Input, V> },
): CollectionDefinition<V, Record<never, never>, IfAny<Input, unknown>>;
/** Defines a kind of record without a schema, or with the type `V` named explicitly. */
export function collection<V = unknown>(options?: CollectionOptions<V>): CollectionDefinition<V>;
export function collection(options?: CollectionOptions<unknown>): object {
  return definitionOf(checkOptions('collection', options, OPTIONS), {});
}

function definitionOf(
  options: CollectionOptions<unknown>,
  indexes: Readonly<Record<string, StoreIndex>>,
): object {
  return {
    options,
    indexes,
    // The store validates the fields.
    index(name: string, fields: StoreIndex['fields'], given?: CollectionIndexOptions): object {
      argument('index: the name', name, COLLECTION_NAME);
      if (Object.hasOwn(indexes, name))
        throw new RangeError(`index: '${name}' is defined twice; rename one`);
      return definitionOf(options, {
        ...indexes,
        [name]: { fields, ...checkOptions('index', given, INDEX) },
      });
    },
  };
}
