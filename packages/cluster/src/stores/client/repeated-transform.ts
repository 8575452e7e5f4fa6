/**
 * Finds the field that a read-modify-write would corrupt.
 *
 * `update` passes a stored value, which is the schema's output, to its callback, and the result goes
 * through the schema again. That is harmless if the transform is idempotent, like lowercasing, or
 * ignores its input, like a timestamp or a field that is derived from others. A revision counter is
 * meant to repeat. A conversion of euros to cents is none of these. A schema does not declare its
 * transforms, so this file finds out by running it, unless the user has set `unchangedFields`.
 */
import type { SchemaResult } from '../../interfaces/standard-schema.ts';
import { copyOf } from './ordered-calls.ts';

type Validate = (value: unknown) => SchemaResult<unknown> | Promise<SchemaResult<unknown>>;

/** One call of the callback of `update`, or one field of it. */
export interface Update {
  readonly stored: unknown;
  /** What the callback returned. */
  readonly given: unknown;
  /** For each object that the callback received: its stored value, wherever it has been moved. */
  readonly originals: ReadonlyMap<unknown, unknown>;
}

export interface RepeatedTransform {
  readonly path: string[];
  /** Whether a further run leaves the field as it is. That is true of rounding as of lowercasing. */
  readonly isIdempotent: boolean;
}

/** Prefers a transform that is not idempotent. A value that the schema rejects has none. */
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
  let idempotent: RepeatedTransform | undefined;
  const tried = new Set<string | undefined>();
  for (const path of transformedFields(update, first.value)) {
    const before = fieldAt(given, path);
    const [once, twice, again] = [first, second, rerun].map((run) =>
      fieldAt(Object(run).value, path),
    );
    const isCounter = typeof before === 'number' && once === before + 1 && twice === before + 2;
    if (isCounter || !isSame(once, again)) continue;
    const isIdempotent = !second.issues && isSame(once, twice);
    // A warning is not worth a run of the schema for each element of an array.
    if (isIdempotent && (idempotent || tried.has(path.at(-1)))) continue;
    tried.add(path.at(-1));
    if (await isDerived(validate, given, once, path)) continue;
    if (!isIdempotent) return { path, isIdempotent };
    idempotent = { path, isIdempotent };
  }
  return idempotent;
}

/** The schema's `output`, in which the fields that were left alone have their stored values. */
export function keepingUnchanged(update: Update, output: unknown): unknown {
  // The schema may have frozen its output.
  const root = { value: copyOf(output) };
  for (const path of transformedFields(update, output)) {
    const names = ['value', ...path];
    Object(fieldAt(root, names.slice(0, -1)))[names.at(-1)!] = copyOf(fieldAt(update.given, path));
  }
  return root.value;
}

/**
 * The paths of the fields that the callback has left alone, and that differ in the schema's `output`.
 * A field is left alone if it equals the stored one at its path, which an object takes along if it moves.
 */
function* transformedFields(update: Update, output: unknown): Generator<string[]> {
  const { given, originals } = update;
  // An absent field may get a default.
  if (given === undefined || isSame(output, given)) return;
  const stored = originals.get(given) ?? update.stored;
  if (isReordering(output, given) && !isSame(given, stored)) return;
  if (!haveSameShape(output, given)) {
    if (isSame(given, stored)) yield [];
    return;
  }
  for (const [name, part] of Object.entries(output as object)) {
    if (!Object.hasOwn(given as object, name)) continue;
    const field = { stored: Object(stored)[name], given: Object(given)[name], originals };
    for (const path of transformedFields(field, part)) yield [name, ...path];
  }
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
