/**
 * Validates, copies and compares JSON data: null, booleans, finite numbers, strings, arrays and
 * plain objects.
 *
 * `JSON.stringify` silently changes other values: a `Map` becomes `{}`, `NaN` becomes `null` and a
 * `Date` becomes a string. The checks here reject them, so data reads back as it was written.
 * They differ in edge cases (depth, `undefined`, `__proto__`) on which callers and stored data
 * depend; each function states its own rules.
 */
import { show, type Validator } from '../arguments/check.ts';
import { validator } from '../arguments/validators.ts';

/** Stops the recursion before the stack overflows, and so also detects cycles. */
const MAX_DEPTH = 100;

/** Marks a prototype that substitutes for `Object.prototype`, as in the drafts of `@ds/raft`. */
export const PLAIN_PROTOTYPE: symbol = /* @__PURE__ */ Symbol.for('ds.plainPrototype');

/** True for object literals, including those of another realm, and `Object.create(null)`. */
export function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (value === null || typeof value !== 'object') return false;
  const prototype: object | null = Object.getPrototypeOf(value);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return true;
  return PLAIN_PROTOTYPE in prototype;
}

/** A plain object whose fields the caller validates. */
export const plainObject: Validator<Readonly<Record<string, unknown>>> = /* @__PURE__ */ validator(
  'an object',
  isPlainObject,
);

function isScalar(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  return typeof value === 'string' || typeof value === 'boolean' || value === null;
}

/** A rejected value. Its path is built while the recursion unwinds, so valid data pays nothing. */
class Violation {
  path = '';
  readonly problem: string;

  constructor(problem: string) {
    this.problem = problem;
  }

  under(key: string | number): this {
    this.path = (typeof key === 'number' ? `[${key}]` : `.${key}`) + this.path;
    return this;
  }

  toError(subject: string): TypeError {
    const { path, problem } = this;
    const where = path.length > 80 ? `${path.slice(0, 40)}...${path.slice(-37)}` : path;
    return new TypeError(`${subject}${where} ${problem}`);
  }
}

/** Whether JSON data stays within the limit of nesting, as after it was wrapped in a record. */
export function isShallowEnough(value: unknown, depth: number = 0): boolean {
  if (typeof value !== 'object' || value === null) return true;
  return (
    depth < MAX_DEPTH && Object.values(value).every((each) => isShallowEnough(each, depth + 1))
  );
}

function tooDeep(): Violation {
  return new Violation(`is nested more than ${MAX_DEPTH} deep, or holds itself`);
}

function notJson(value: unknown, bytesAdvice = 'encode them as a string'): Violation {
  let got = show(value);
  if (value instanceof Date) got = 'a Date; take its toISOString()';
  else if (value instanceof Uint8Array) got = `bytes; ${bytesAdvice}`;
  else if (typeof value === 'bigint') got = 'a bigint; take its toString()';
  return new Violation(`must be what JSON can hold, got ${got}`);
}

/**
 * Accepts JSON data of up to 100 levels. A field that is `undefined` counts as absent.
 * @param subject begins the error message, as in `append: data`
 * @param bytesAdvice the remedy to suggest when the data contains a `Uint8Array`
 * @throws {TypeError} naming the path of the rejected value
 */
export function checkJson(subject: string, value: unknown, bytesAdvice?: string): void {
  const violation = findViolation(value, 0, bytesAdvice);
  if (violation !== undefined) throw violation.toError(subject);
}

function findViolation(value: unknown, depth: number, advice?: string): Violation | undefined {
  if (isScalar(value)) return undefined;
  if (depth === MAX_DEPTH && typeof value === 'object') return tooDeep();
  if (Array.isArray(value)) {
    // By index: `for ... of` is slower, and `forEach` skips holes.
    for (let i = 0; i < value.length; i += 1) {
      const violation = findViolation(value[i], depth + 1, advice);
      if (violation !== undefined) return violation.under(i);
    }
    return undefined;
  }
  if (!isPlainObject(value)) return notJson(value, advice);
  for (const key in value) {
    const field = value[key];
    const violation = field === undefined ? undefined : findViolation(field, depth + 1, advice);
    if (violation !== undefined) return violation.under(key);
  }
  return undefined;
}

/**
 * Whether the JSON text of a value is certain to be longer than `maxLength`. It allocates nothing
 * and stops at the limit, so it can reject a value whose serialization would exhaust the heap. If
 * it returns false for JSON data, the text has at most 25 times `maxLength` characters.
 */
export function exceedsJsonLength(value: unknown, maxLength: number): boolean {
  return lengthLeft(value, maxLength, 0) < 0;
}

/** Returns NaN for a value that is too deep, which {@link checkJson} reports. */
function lengthLeft(value: unknown, available: number, depth: number): number {
  if (typeof value === 'string') return available - value.length - 2;
  let left = available - 1;
  if (typeof value !== 'object' || value === null) return left;
  if (depth === MAX_DEPTH) return Number.NaN;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length && left >= 0; i += 1) {
      left = lengthLeft(value[i], left - 1, depth + 1);
    }
  } else if (isPlainObject(value)) {
    for (const key in value) {
      const field = value[key];
      if (field !== undefined) left = lengthLeft(field, left - key.length - 4, depth + 1);
      if (!(left >= 0)) break;
    }
  }
  return left;
}

/** Serializes a value that passes {@link checkJson}. */
export function jsonText(subject: string, value: unknown): string {
  checkJson(subject, value);
  return JSON.stringify(value);
}

/**
 * Like {@link jsonText}, without a limit on the depth.
 * @throws {TypeError} naming the key of the rejected value
 */
export function deepJsonText(value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, key) {
    // The replacer's own argument is what a `toJSON` method has made of the value.
    const original = this[key];
    if (isScalar(original) || Array.isArray(original) || isPlainObject(original)) return original;
    // A field that is undefined reads the same when it is absent, but an item would become null.
    if (original === undefined && !Array.isArray(this)) return undefined;
    const kind = typeof original === 'object' ? original?.constructor?.name : typeof original;
    const got =
      typeof original === 'number' || original === undefined ? original : `a ${kind ?? 'class'}`;
    const where = key === '' ? 'the value' : `'${key}' in the value`;
    throw new TypeError(`${where} is ${got}, which JSON does not keep: return plain data`);
  });
}

/** True for JSON data of any depth that has no `undefined` field and no `toJSON` key. */
export function isStrictJson(value: unknown): boolean {
  if (Array.isArray(value)) return [...value].every(isStrictJson);
  if (!isPlainObject(value)) return isScalar(value);
  return !('toJSON' in value) && Object.values(value).every(isStrictJson);
}

interface CopyRules {
  /** Skips inherited fields, and rejects `__proto__` even when its value is `undefined`. */
  readonly strictKeys?: boolean;
  /** Earlier copies and the number of levels below each. These are reused, not copied again. */
  readonly heights?: WeakMap<object, number>;
}

const INCREMENTAL: CopyRules = { heights: /* @__PURE__ */ new WeakMap() };
const FRESH: CopyRules = { strictKeys: true };

/**
 * Returns a deeply frozen copy of JSON data with up to 100 levels below the root. Omits `undefined`
 * fields, turns -0 into 0 and rejects a field named `__proto__`.
 *
 * Parts that an earlier call returned are reused, so a new state costs only its changed parts.
 * @param subject begins the error message, as in `the state`
 * @throws {TypeError} naming the path of the rejected value
 */
export function frozenCopy<T>(subject: string, value: T): T {
  return copyOrThrow(subject, value, INCREMENTAL);
}

/** Like {@link frozenCopy}, but reuses nothing and copies own fields only. */
export function freshFrozenCopy<T>(subject: string, value: T): T {
  return copyOrThrow(subject, value, FRESH);
}

function copyOrThrow<T>(subject: string, value: T, rules: CopyRules): T {
  const copied = copy(value, 0, rules);
  if (copied instanceof Violation) throw copied.toError(subject);
  return copied as T;
}

/** Returns the copy or a {@link Violation}. */
function copy(value: unknown, depth: number, rules: CopyRules): unknown {
  if (isScalar(value)) return value === 0 ? 0 : value;
  if (typeof value !== 'object' || value === null) return notJson(value);
  // Reused parts count too: a state that embeds its predecessor gains a level with each event.
  const height = rules.heights?.get(value);
  if (depth + (height ?? 0) > MAX_DEPTH) return tooDeep();
  if (height !== undefined) return value;
  if (Array.isArray(value)) {
    const items: unknown[] = [];
    for (const item of value) {
      const copied = copy(item, depth + 1, rules);
      if (copied instanceof Violation) return copied.under(items.length);
      items.push(copied);
    }
    return seal(items, rules);
  }
  if (!isPlainObject(value)) return notJson(value);
  const fields: Record<string, unknown> = {};
  for (const key in value) {
    if (rules.strictKeys && !Object.hasOwn(value, key)) continue;
    const field = value[key];
    if (key === '__proto__' && (rules.strictKeys || field !== undefined)) {
      return new Violation('has a field named __proto__');
    }
    if (field === undefined) continue;
    const copied = copy(field, depth + 1, rules);
    if (copied instanceof Violation) return copied.under(key);
    fields[key] = copied;
  }
  return seal(fields, rules);
}

function seal(copied: object, { heights }: CopyRules): object {
  if (heights !== undefined) {
    let height = 0;
    for (const part of Object.values(copied)) {
      if (typeof part !== 'object' || part === null) continue;
      height = Math.max(height, heights.get(part)! + 1);
    }
    heights.set(copied, height);
  }
  return Object.freeze(copied);
}

/** Deep equality of JSON data; the order of fields does not matter. */
export function jsonEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false;
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const keys = Object.keys(a);
  if (keys.length !== Object.keys(b).length) return false;
  const [left, right] = [a as Record<string, unknown>, b as Record<string, unknown>];
  return keys.every((key) => Object.hasOwn(b, key) && jsonEqual(left[key], right[key]));
}

/** Copies arrays and plain objects without validating them. Class instances are shared. */
export function deepCopy<V>(value: V, copies: Map<unknown, unknown> = new Map()): V {
  if (!Array.isArray(value) && !isPlainObject(value)) return value;
  if (copies.has(value)) return copies.get(value) as V;
  // The spread defines an own field `__proto__`, whose assignment would otherwise set the prototype.
  const copied = (Array.isArray(value) ? [] : { ...value }) as Record<string, unknown>;
  copies.set(value, copied);
  for (const [key, part] of Object.entries(value)) copied[key] = deepCopy(part, copies);
  return copied as V;
}

/**
 * Freezes arrays and plain objects in place. Class instances stay mutable, since their methods may
 * need to change them.
 * @returns whether the value contains bytes, which cannot be frozen
 */
export function deepFreeze(value: unknown, seen: Set<unknown> = new Set()): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (value instanceof Uint8Array) return true;
  if ((!Array.isArray(value) && !isPlainObject(value)) || seen.has(value)) return false;
  seen.add(value);
  Object.freeze(value);
  let hasBytes = false;
  for (const part of Object.values(value)) hasBytes = deepFreeze(part, seen) || hasBytes;
  return hasBytes;
}
