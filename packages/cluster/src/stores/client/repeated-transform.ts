/**
 * Finds the field that a read-modify-write would corrupt.
 *
 * `update` passes a stored value, which is the schema's output, to its callback, and the result goes
 * through the schema again. That is harmless if the transform is idempotent, like lowercasing, or
 * ignores its input, like a timestamp or a field that is derived from others. A revision counter is
 * meant to repeat. A conversion of euros to cents is none of these. A schema does not declare its
 * transforms, so this file finds out by running it, unless the user has set `unchangedFields`.
 */
import { isPlainObject } from '@ds/internal';
import type { SchemaResult } from '../../interfaces/standard-schema.ts';
import { copyOf } from './ordered-calls.ts';

type Validate = (value: unknown) => SchemaResult<unknown> | Promise<SchemaResult<unknown>>;
/** Whether a record holds that value. */
type Search = (column: string, value: unknown) => boolean;

/** One call of the callback of `update`. */
export interface Update {
  readonly stored: unknown;
  /** What the callback returned. */
  readonly given: unknown;
  /** For each object that the callback received: its stored value, wherever it has been moved. */
  readonly originals: ReadonlyMap<unknown, unknown>;
}

export interface RepeatedTransform {
  readonly path: string[];
  /**
   * - `repeated`: each run of the schema changes the field again.
   * - `ambiguous`: the same, but a correct callback may well have returned this value.
   * - `idempotent`: a further run leaves the field as it is. That is true of rounding as of lowercasing.
   */
  readonly kind: 'repeated' | 'ambiguous' | 'idempotent';
}

/** A value, or a part of it at any depth. */
interface Field {
  readonly value: unknown;
  readonly path: string[];
  /** The path without array indexes, which the same field of all elements shares. */
  readonly column: string;
  readonly isInArray: boolean;
  readonly parts: ReadonlyMap<string, Field>;
  /** The stored value at its path, which an object takes along if it moves. */
  readonly stored: unknown;
  /** Whether the field was left alone, or equals a stored value that the callback may have moved. */
  readonly mayBeStored: boolean;
}

/** Returns the most serious kind. A value that the schema rejects has none. */
export async function findRepeatedTransform(
  validate: Validate,
  update: Update,
): Promise<RepeatedTransform | undefined> {
  const { given } = update;
  const first = await validate(given);
  if (first.issues || isSame(first.value, given)) return undefined;
  const second = await validateOutput(validate, first.value);
  // It runs last, so a timestamp that changed between the first two runs differs here too.
  const rerun = await validate(given);
  const wasStored = searchIn(update.stored);
  const isOutput = searchIn(first.value);
  let found: RepeatedTransform | undefined;
  const tried = new Set<string>();
  for (const field of transformedFields(fieldsOf(update, wasStored), first.value)) {
    const { path, column, value } = field;
    const [once, twice, again] = [first, second, rerun].map((run) =>
      fieldAt(Object(run).value, path),
    );
    const isCounter = typeof value === 'number' && once === value + 1 && twice === value + 2;
    if (isCounter || !isSame(once, again)) continue;
    const isIdempotent = !second.issues && isSame(once, twice);
    if (isIdempotent && (found || !field.mayBeStored)) continue;
    // With prices of 1 and 100 euros, 100 is both the cents of one and the euros of the other.
    const isRoundTrip = !isLeftAlone(field) && wasStored(column, once) && isOutput(column, value);
    const isAmbiguous = isRoundTrip || !field.mayBeStored;
    const kind = isIdempotent ? 'idempotent' : isAmbiguous ? 'ambiguous' : 'repeated';
    // A warning is not worth a run of the schema for each element of an array.
    if (kind !== 'repeated' && tried.has(kind + column)) continue;
    tried.add(kind + column);
    if (!(await isDerived(validate, given, once, path))) found = { path, kind };
    // It may only seem derived, because a schema that sorts has put another element in its place.
    else if (field.isInArray && !isIdempotent) found = { path, kind: 'ambiguous' };
    if (found?.kind === 'repeated') break;
  }
  return found;
}

/** The fields that may hold a stored value, and that differ in the schema's `output`. */
function* transformedFields(field: Field, output: unknown): Generator<Field> {
  const { value, stored, isInArray } = field;
  if (isSame(output, value)) return;
  // The callback has converted it back. In an array, its position may have held another element.
  if (!isInArray && isSame(output, stored)) return;
  if (isReordering(output, value) && !isLeftAlone(field)) return;
  if (haveSameShape(output, value)) {
    for (const [name, part] of field.parts) {
      if (Object.hasOwn(Object(output), name)) yield* transformedFields(part, Object(output)[name]);
    }
  } else if (flatten(field).some(({ mayBeStored }) => mayBeStored)) yield field;
}

/**
 * The schema's `output`, in which the fields that were left alone have their stored values.
 * @param refuse is called with the path of a value that may be a stored one, and cannot be kept
 */
export function keepingUnchanged(
  update: Update,
  output: unknown,
  refuse: (path: string[]) => never,
): unknown {
  function keep(field: Field, result: unknown): unknown {
    const { value, parts } = field;
    if (isSame(result, value)) return result;
    if (hasParts(value) && !Array.isArray(value) && isPlainObject(result)) {
      const kept = Object.entries(result).map(([name, part]) =>
        parts.has(name) ? [name, keep(parts.get(name)!, part)] : [name, part],
      );
      return Object.fromEntries(kept);
    }
    if (isLeftAlone(field)) return copyOf(value);
    const endangered = findEndangered(field, result);
    return endangered ? refuse(endangered.path) : result;
  }
  return keep(fieldsOf(update, searchIn(update.stored)), output);
}

/**
 * A stored value within a changed `field` that the schema may have transformed. A schema may sort or
 * filter, so nothing tells which element of its `output` comes from which. Whole columns are compared.
 */
function findEndangered(field: Field, output: unknown): Field | undefined {
  const results = columnsOf(fieldsOf({ given: output }, undefined, field.column));
  const valuesOf = (fields: Field[] = []): unknown[] => fields.map(({ value }) => value);
  for (const [column, fields] of columnsOf(field)) {
    const found = fields.find(({ mayBeStored }) => mayBeStored);
    if (found && !isReordering(valuesOf(results.get(column)), valuesOf(fields))) return found;
  }
  return undefined;
}

/** The tree of the fields of `update.given`. */
function fieldsOf(update: Partial<Update>, wasStored?: Search, rootColumn = ''): Field {
  function visit(place: Omit<Field, 'parts'>): Field {
    const { value, path, column } = place;
    const stored = update.originals?.get(value) ?? place.stored;
    const mayBeStored =
      wasStored !== undefined &&
      (place.mayBeStored || isSame(value, stored) || wasStored(column, value));
    const isArray = Array.isArray(value);
    const parts = new Map<string, Field>();
    for (const [name, part] of hasParts(value) ? Object.entries(value) : []) {
      // An absent field may get a default.
      if (part === undefined) continue;
      const inner = visit({
        value: part,
        stored: Object(stored)[name],
        mayBeStored,
        path: [...path, name],
        column: column + (isArray ? '[]' : JSON.stringify(name)),
        isInArray: place.isInArray || isArray,
      });
      parts.set(name, inner);
    }
    return { ...place, stored, mayBeStored, parts };
  }
  const root = { path: [], column: rootColumn, mayBeStored: false, isInArray: false };
  return visit({ ...root, value: update.given, stored: update.stored });
}

function flatten(field: Field): Field[] {
  return [field, ...[...field.parts.values()].flatMap(flatten)];
}

/** The fields that have no parts, by column. */
function columnsOf(root: Field): Map<string, Field[]> {
  const columns = new Map<string, Field[]>();
  for (const field of flatten(root).filter(({ parts }) => parts.size === 0)) {
    if (!columns.has(field.column)) columns.set(field.column, []);
    columns.get(field.column)!.push(field);
  }
  return columns;
}

/** A callback can move an object to any field, and another value along with its array's elements. */
function searchIn(record: unknown): Search {
  const keyOf = (column: string, value: unknown): string =>
    `${hasParts(value) ? '' : column}=${textOf(value)}`;
  let keys: Set<string> | undefined;
  return (column, value) => {
    keys ??= new Set(flatten(fieldsOf({ given: record })).map((at) => keyOf(at.column, at.value)));
    return keys.has(keyOf(column, value));
  };
}

/** An object that serializes itself, such as a date, counts as one value. Its own fields may be cyclic. */
function hasParts(value: unknown): value is object {
  return typeof value === 'object' && value !== null && typeof Object(value).toJSON !== 'function';
}

function isLeftAlone({ value, stored }: Field): boolean {
  return isSame(value, stored);
}

/** Whether the schema gives a field the same `output` if its input lacks that field. */
async function isDerived(
  validate: Validate,
  given: unknown,
  output: unknown,
  path: string[],
): Promise<boolean> {
  if (path.length === 0) return false;
  const result = await validateOutput(validate, without(given, path));
  return !result.issues && isSame(fieldAt(result.value, path), output);
}

function without(value: unknown, [name, ...rest]: string[]): unknown {
  const copy = Object.assign(Array.isArray(value) ? [] : Object.create(null), value);
  if (rest.length > 0) copy[name!] = without(copy[name!], rest);
  else delete copy[name!];
  return Array.isArray(copy) ? copy : { ...copy };
}

function fieldAt(value: unknown, path: string[]): unknown {
  return path.reduce((part, name) => Object(part)[name], value);
}

/** A schema may throw on its own output, as one that splits a string does. No write passes it that. */
async function validateOutput(validate: Validate, output: unknown): Promise<SchemaResult<unknown>> {
  try {
    return await validate(output);
  } catch (error) {
    return { issues: [{ message: String(error) }] };
  }
}

function isReordering(a: unknown, b: unknown): boolean {
  return Array.isArray(a) && Array.isArray(b) && isSame(a.map(textOf).sort(), b.map(textOf).sort());
}

function haveSameShape(a: unknown, b: unknown): boolean {
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length;
  return typeof a === 'object' && a !== null && typeof b === 'object' && b !== null;
}

function isSame(a: unknown, b: unknown): boolean {
  return textOf(a) === textOf(b);
}

/** Values are compared as JSON, which is how they are stored. A bigint is only ever a schema's input. */
function textOf(value: unknown): string | undefined {
  return JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part));
}
