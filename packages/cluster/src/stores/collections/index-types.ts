/** The types by which the compiler checks the fields, names and bounds of a collection's indexes. */

type Scalar = string | number | boolean;

/** `T`, or `Instead` if `T` is `any`. */
export type IfAny<T, Instead> = 0 extends 1 & T ? Instead : T;

/** An array is indexed by each of its elements. */
type Element<T> = T extends readonly (infer Item)[] ? NonNullable<Item> : NonNullable<T>;

/** The dotted paths to the strings, numbers and booleans in `V`, up to five levels deep. */
export type FieldPath<V, Depth extends unknown[] = []> = unknown extends V
  ? string
  : Depth['length'] extends 5
    ? never
    : V extends object
      ? {
          [Name in keyof V & string]-?: Element<V[Name]> extends Scalar
            ? Name
            : `${Name}.${FieldPath<Element<V[Name]>, [...Depth, unknown]>}`;
        }[keyof V & string]
      : never;

type FieldAt<V, Path> = unknown extends V
  ? Scalar
  : Path extends keyof V
    ? Element<V[Path]>
    : Path extends `${infer Name extends keyof V & string}.${infer Rest}`
      ? FieldAt<Element<V[Name]>, Rest>
      : V extends unknown
        ? Path extends keyof V
          ? Element<V[Path]>
          : never
        : never;

/** The values of an index's fields. A missing field after the first is `null`. */
export type IndexKeyOf<V, Paths> = Paths extends readonly [infer First, ...infer Others]
  ? [FieldAt<V, First>, ...{ [At in keyof Others]: FieldAt<V, Others[At]> | null }]
  : [FieldAt<V, Paths>];

/** What the compiler knows of an index. */
export interface IndexShape {
  /** The values of its fields. */
  readonly key: readonly unknown[];
  /** Whether `find` may use it. */
  readonly unique: boolean;
}

/** A whole index key. That of an index with one field needs no array. */
export type WholeKey<Key extends readonly unknown[]> = Key extends readonly [infer Only]
  ? Only | Readonly<Key>
  : Readonly<Key>;

/** The first parts of an index key, or the first alone. */
export type LeadingKey<Key extends readonly unknown[]> = Key[0] | Readonly<Partial<Key>>;

/** A query of one index of a collection. */
export interface CollectionQuery<Key extends readonly unknown[]> {
  /** Matches the whole index key. */
  readonly eq?: WholeKey<Key>;
  /** An array gives whole leading parts. A bare string begins the first part. */
  readonly prefix?: LeadingKey<Key>;
  /** Exclusive lower bound. */
  readonly gt?: LeadingKey<Key> | undefined;
  /** Inclusive lower bound. */
  readonly gte?: LeadingKey<Key> | undefined;
  /** Exclusive upper bound. */
  readonly lt?: LeadingKey<Key> | undefined;
  /** Inclusive upper bound. */
  readonly lte?: LeadingKey<Key> | undefined;
  /** The most records in the page. @default 100; in a transaction, all */
  readonly limit?: number | undefined;
  /** Descending order. @default false */
  readonly reverse?: boolean | undefined;
  /** The `cursor` of the previous page of the same query. */
  readonly cursor?: string | undefined;
}
