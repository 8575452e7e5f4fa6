/**
 * Turns the arguments of `find` into a range of one index, or of the records themselves.
 *
 * The order of the result depends only on the query: by its sorted field, and then by key. An index
 * with further fields would sort by those first, so it does not serve. That is why the last record
 * of a page is a cursor that stays valid when a deploy changes the indexes.
 */
import { anything, argument, checkOptions, flag, integer, name, plainObject } from '@ds/internal';
import type { KeyPart, TypedBounds } from '../typed/keys.ts';
import type { Scalar, Table } from './definition.ts';
import { compareKeys, LAST, type Row, valuesOf } from './fields.ts';
import type { Between, FindOptions } from './interfaces.ts';
import type { IndexDefinition } from './layout.ts';

export interface Query {
  /** `undefined` if the key serves. */
  readonly index: IndexDefinition | undefined;
  /** The values of the leading fields. */
  readonly values: readonly Scalar[];
  /** The bounds on the field after those. */
  readonly bounds: Between<Scalar> | undefined;
  readonly reverse: boolean;
  readonly limit: number | undefined;
  /** With the values of `where`, which the caller's cursor may lack or have changed. */
  readonly after: Row | undefined;
  /** The field of the order, if the cursor adds nothing but its key to those values. */
  readonly missingInCursor: string | undefined;
}

const OPTIONS = {
  orderBy: name,
  reverse: flag,
  limit: /* @__PURE__ */ integer(0),
  after: anything,
};
const SIDES = { gt: anything, gte: anything, lt: anything, lte: anything };

/** @throws {TypeError} for invalid arguments, or if the table declares no index for them */
export function planQuery(
  tableName: string,
  { key, indexes }: Table,
  where: Row,
  options: FindOptions<Record<string, Scalar>> | undefined,
): Query {
  argument('find: the condition', where, plainObject);
  const { orderBy, reverse = false, limit, after } = checkOptions('find', options, OPTIONS);
  if (after !== undefined && after !== null) argument('find: after', after, plainObject);

  const equal: string[] = [];
  let bounds: Between<Scalar> | undefined;
  for (const field of Object.keys(where)) {
    const value = where[field];
    if (value === undefined) {
      throw new TypeError(`find: ${tableName}.${field} is undefined; pass null, or leave it out`);
    }
    if (typeof value !== 'object' || value === null) equal.push(field);
    else if (field === orderBy) bounds = checkBounds(tableName, field, value);
    else {
      // Otherwise `{ gte: '' }` in a request's JSON would match everybody's token.
      throw new TypeError(
        `find: ${tableName}.${field} must be a string, a number, a boolean or null, got an object; for bounds, name the field in orderBy`,
      );
    }
  }

  const wanted = orderBy === undefined || equal.includes(orderBy) ? equal : [...equal, orderBy];
  const beginsAsWanted = (fields: readonly string[]): boolean =>
    wanted.every((field, at) =>
      at < equal.length ? equal.includes(fields[at]!) : fields[at] === field,
    );
  let index: IndexDefinition | undefined;
  if (!beginsAsWanted(key)) {
    index = indexes.find(({ fields }) => fields.length === wanted.length && beginsAsWanted(fields));
    if (index === undefined) throw missingIndexError(tableName, indexes, wanted, beginsAsWanted);
  }

  const values = valuesOf(tableName, where, (index?.fields ?? key).slice(0, equal.length));
  let cursor: Row | undefined;
  let missingInCursor: string | undefined;
  if (after) {
    cursor = { ...after, ...Object.fromEntries(equal.map((field) => [field, where[field]])) };
    const isImplied = (field: string): boolean => key.includes(field) || equal.includes(field);
    if (orderBy && !isImplied(orderBy) && Object.keys(after).every(isImplied))
      missingInCursor = orderBy;
  }
  return { index, values, bounds, reverse, limit, after: cursor, missingInCursor };
}

function checkBounds(table: string, field: string, given: object): Between<Scalar> {
  const what = `find: the bounds of ${table}.${field}`;
  checkOptions(what, argument(what, given, plainObject) as Between<Scalar>, SIDES);
  const values = valuesOf(`${table}.${field}`, given as Row, Object.keys(given));
  if (values.length > 0 && !values.includes(null)) return given;
  throw new TypeError(`${what} must not be empty, null or undefined`);
}

function missingIndexError(
  table: string,
  indexes: readonly IndexDefinition[],
  wanted: readonly string[],
  beginsAsWanted: (fields: readonly string[]) => boolean,
): TypeError {
  const longer = indexes.find(({ fields }) => beginsAsWanted(fields))?.fields;
  const hint = longer ? `; to use [${longer.join(', ')}], name its last field in orderBy` : '';
  return new TypeError(`find: the table '${table}' needs the index [${wanted.join(', ')}]${hint}`);
}

/**
 * The keys of the store that `query` selects.
 * @param prefix begins the keys of the index, or of the records
 * @param pageBound where the previous page has ended
 */
export function rangeOf(
  { values, bounds, reverse }: Query,
  prefix: readonly Scalar[],
  pageBound: readonly KeyPart[] | undefined,
): TypedBounds {
  const equal = [...prefix, ...values];
  const lower: (readonly KeyPart[])[] = [bounds ? [...equal, null, LAST] : equal];
  const upper: (readonly KeyPart[])[] = [[...equal, LAST]];
  if (bounds?.gte !== undefined) lower.push([...equal, bounds.gte]);
  if (bounds?.gt !== undefined) lower.push([...equal, bounds.gt, LAST]);
  if (bounds?.lte !== undefined) upper.push([...equal, bounds.lte, LAST]);
  if (bounds?.lt !== undefined) upper.push([...equal, bounds.lt]);
  if (pageBound !== undefined) (reverse ? upper : lower).push(pageBound);

  const gte = lower.reduce((one, other) => (compareKeys(one, other) > 0 ? one : other));
  const lt = upper.reduce((one, other) => (compareKeys(one, other) < 0 ? one : other));
  return { gte, lt, reverse };
}
