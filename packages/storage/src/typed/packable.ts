/**
 * Checks that a value reads back from MessagePack as it was written. msgpackr itself would silently
 * turn a class instance into a plain object, a function into `undefined`, and a `Map` of another
 * realm into `{}`.
 */
import { isDate, isMap, isPlainObject, isSet, show } from '@ds/internal';

/** Stops the recursion before the stack overflows, and so also detects cycles. */
const MAX_DEPTH = 100;
const BYTE_ORDER_MARK = 0xfeff;

/** A rejected value. Its path is built while the recursion unwinds, so valid data pays nothing. */
class Unpackable extends Error {
  path = '';
}

/**
 * Returns `value`, or a copy if it contains objects that msgpackr would not recognize.
 * @throws {TypeError} naming the path of the rejected value
 */
export function packable(value: unknown): unknown {
  try {
    return check(value, 0) ? value : localCopy(value);
  } catch (error) {
    if (!(error instanceof Unpackable)) throw error;
    throw new TypeError(`the value${error.path.slice(0, 80)} ${error.message}`);
  }
}

/** Returns false if the value needs {@link localCopy}. */
function check(value: unknown, depth: number): boolean {
  if (typeof value === 'string') return checkText(value);
  if (typeof value === 'function' || typeof value === 'symbol') throw unsupported(value);
  if (typeof value !== 'object' || value === null) return true;
  if (depth === MAX_DEPTH) {
    throw new Unpackable(`is nested more than ${MAX_DEPTH} deep, or holds itself`);
  }
  let isLocal = true;
  let place: string | number | undefined;
  try {
    if (Array.isArray(value) && isOfBuiltInClass(value)) {
      for (place = 0; place < value.length; place += 1)
        isLocal = check(value[place], depth + 1) && isLocal;
      return isLocal;
    }
    if (isPlainObject(value)) {
      // Without Object's methods, msgpackr would write the values of inherited fields, but not their names.
      isLocal = value.constructor === Object;
      for (place in value) {
        // msgpackr renames the first, and its earlier versions keep their own state under the second.
        if (place === '__proto__' || place === '__keys__') {
          throw new Unpackable('is a field name that cannot be stored; use a Map');
        }
        checkText(place);
        isLocal = check(value[place], depth + 1) && isLocal;
      }
      return isLocal;
    }
  } catch (error) {
    if (error instanceof Unpackable) {
      error.path = (typeof place === 'number' ? `[${place}]` : `.${place}`) + error.path;
    }
    throw error;
  }
  // A `Buffer` counts as bytes, as it does everywhere in a store.
  if (value instanceof Uint8Array) return value.constructor === Uint8Array;
  if (!Array.isArray(value) && !isDate(value) && !isMap(value) && !isSet(value)) {
    throw unsupported(value);
  }
  if (!isOfBuiltInClass(value)) {
    throw new Unpackable(
      `is an instance of the subclass ${value.constructor?.name}, whose class and fields would be lost; copy it into a plain Array, Date, Map or Set`,
    );
  }
  if (isDate(value)) return value.constructor === Date;
  for (const item of value) isLocal = check(item, depth + 1) && isLocal;
  return isLocal && (value.constructor === Map || value.constructor === Set);
}

/** Whether the class of `value` extends `Object` directly, in any realm, as no subclass does. */
function isOfBuiltInClass(value: object): boolean {
  const parent: unknown = Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype);
  return parent === Object.prototype || parent === null || Object.getPrototypeOf(parent) === null;
}

function checkText(text: string): true {
  if (!text.isWellFormed()) {
    throw new Unpackable('must be well-formed Unicode, got a lone surrogate');
  }
  // msgpackr's decoder would drop it from a long string.
  if (text.charCodeAt(0) === BYTE_ORDER_MARK) {
    throw new Unpackable(
      'must not begin with a byte order mark; remove it, or store the text as bytes',
    );
  }
  return true;
}

function unsupported(value: unknown): Unpackable {
  return new Unpackable(
    `must be plain data, a bigint, Date, Map, Set or Uint8Array, got ${show(value)}`,
  );
}

/** Rebuilds a checked value from the built-in classes of this realm. */
function localCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return Array.from(value, localCopy);
  if (isPlainObject(value)) return Object.fromEntries(localCopy(Object.entries(value)) as []);
  if (isDate(value)) return new Date(value.getTime());
  if (value instanceof Uint8Array) {
    return new Uint8Array(value.buffer, value.byteOffset, value.length);
  }
  const items = Array.from(value as Iterable<unknown>, localCopy);
  return isMap(value) ? new Map(items as []) : new Set(items);
}
