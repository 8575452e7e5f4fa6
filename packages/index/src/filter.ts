/**
 * Row filters, for bitmap indexes and Parquet scans. As in SQL, no comparison matches a null.
 * Values of different types are never equal, and have no order.
 */
import { isDate, isPlainObject, show } from '@ds/internal';
import { compareText } from './encoding.ts';
import { IndexError, invalidQuery } from './errors.ts';

/** A value that a filter can compare a column with. */
export type Scalar = string | number | bigint | boolean | Date | null;

/** All the given operators must hold. `eq: null` and `ne: null` test for null. */
export interface Comparison {
  /** Equal to this value. */
  readonly eq?: Scalar;
  /** Not equal to this value. */
  readonly ne?: Scalar;
  /** Equal to any of these values. */
  readonly in?: readonly Scalar[];
  /** Greater than this value. Strings are ordered by code point. */
  readonly gt?: Scalar;
  /** Greater than or equal to this value. */
  readonly gte?: Scalar;
  /** Less than this value. */
  readonly lt?: Scalar;
  /** Less than or equal to this value. */
  readonly lte?: Scalar;
}

/** All columns must match. A plain value means `eq`. */
export type Conditions = Readonly<Record<string, Scalar | Comparison>>;

/** A row matches an array if it matches any of its items. */
export type Filter = Conditions | readonly Conditions[];

/** One operator on one column. `eq` becomes `in`. */
export type Test =
  | { readonly column: string; readonly operator: 'in'; readonly operands: readonly Scalar[] }
  | { readonly column: string; readonly operator: 'ne' | Bound; readonly operand: Scalar };

type Bound = 'gt' | 'gte' | 'lt' | 'lte';

const OPERATORS = ['eq', 'ne', 'in', 'gt', 'gte', 'lt', 'lte'];
const MAX_OPERANDS = 1_000;

/**
 * Validates a filter, and returns it as lists of tests (disjunctive normal form). A row matches if
 * it passes all tests of at least one list.
 */
export function parseFilter(filter: unknown, columns: readonly string[]): Test[][] {
  let operands = 0;
  const count = (more: number): void => {
    operands += more;
    if (operands <= MAX_OPERANDS) return;
    const message = `the filter has more than ${MAX_OPERANDS} values and alternatives; split it`;
    throw new IndexError('INDEX_QUERY_LIMIT', message);
  };
  return Array.from(Array.isArray(filter) ? filter : [filter], (conditions: unknown) => {
    count(Array.isArray(filter) ? 1 : 0);
    if (!isPlainObject(conditions)) {
      throw invalidQuery(
        `a filter must be an object or an array of objects, got ${show(conditions)}`,
      );
    }
    return Object.entries(conditions).flatMap(([column, condition]) => {
      checkColumn(column, columns);
      const pairs = isPlainObject(condition)
        ? Object.entries(condition)
        : [['eq', condition] as const];
      if (pairs.length === 0) throw invalidQuery(`the condition on ${column} has no operator`);
      return pairs.map(([operator, operand]) => {
        count(Array.isArray(operand) ? operand.length : 1);
        return testOf(column, operator, operand);
      });
    });
  });
}

export function checkColumn(column: unknown, columns: readonly string[]): void {
  if (columns.includes(column as string)) return;
  throw invalidQuery(`there is no column ${show(column)}; use one of ${columns.join(', ')}`);
}

function testOf(column: string, operator: string, operand: unknown): Test {
  if (!OPERATORS.includes(operator)) {
    throw invalidQuery(
      `${column} has the unknown operator ${show(operator)}; use ${OPERATORS.join(', ')}`,
    );
  }
  const checked = (value: unknown): Scalar => {
    const isValid =
      value === null ? ['eq', 'ne', 'in'].includes(operator) : typeOf(value) !== undefined;
    if (isValid) return value as Scalar;
    throw invalidQuery(
      `${column}.${operator} must be a string, number, boolean or Date, got ${show(value)}`,
    );
  };
  if (operator === 'eq') return { column, operator: 'in', operands: [checked(operand)] };
  if (operator !== 'in') return { column, operator: operator as Bound, operand: checked(operand) };
  if (Array.isArray(operand)) return { column, operator, operands: Array.from(operand, checked) };
  throw invalidQuery(`${column}.in must be an array, got ${show(operand)}`);
}

export type ScalarType = 'string' | 'number' | 'boolean' | 'timestamp';

/** Undefined for null, NaN and everything else that has no order. */
export function typeOf(value: unknown): ScalarType | undefined {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'boolean';
  if (typeof value === 'bigint') return 'number';
  if (typeof value === 'number') return Number.isNaN(value) ? undefined : 'number';
  return isDate(value) && !Number.isNaN(value.getTime()) ? 'timestamp' : undefined;
}

/**
 * Compares two values, like a sort comparator. Returns NaN if they cannot be ordered, so that every
 * comparison of the result with 0 is false.
 */
export function compareScalars(a: unknown, b: unknown): number {
  const type = typeOf(a);
  if (type === undefined || type !== typeOf(b)) return Number.NaN;
  if (type === 'string') return compareText(a as string, b as string);
  return (a as number) < (b as number) ? -1 : (a as number) > (b as number) ? 1 : 0;
}

export function predicateOf(test: Test): (value: unknown) => boolean {
  if (test.operator === 'in') {
    const identities = new Set(test.operands.map(identityOf));
    return (value) => identities.has(identityOf(value));
  }
  const { operator, operand } = test;
  if (operator === 'ne')
    return (value) => (value ?? null) !== null && compareScalars(value, operand) !== 0;
  if (operator === 'gt') return (value) => compareScalars(value, operand) > 0;
  if (operator === 'gte') return (value) => compareScalars(value, operand) >= 0;
  if (operator === 'lt') return (value) => compareScalars(value, operand) < 0;
  return (value) => compareScalars(value, operand) <= 0;
}

/**
 * Maps a value to a primitive that can be looked up in a `Set`, so that equal values such as 1n and
 * 1, or two `Date`s of the same time, count as the same member.
 */
function identityOf(value: unknown): unknown {
  if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) return Number(value);
  if (Number.isInteger(value) && !Number.isSafeInteger(value)) return BigInt(value as number);
  return isDate(value) ? value.getTime() : (value ?? null);
}
