/**
 * Validates, measures and copies wire data: the values that every transport can carry.
 *
 * Allowed are null, booleans, finite numbers (-0 becomes 0), signed 64-bit bigints, well-formed
 * strings, `Uint8Array`, arrays without holes, and plain objects without a `__proto__` key.
 * `undefined`, class instances and cycles (which exceed the depth limit) are rejected.
 *
 * The size of a value is that of its MessagePack encoding (https://github.com/msgpack/msgpack),
 * with integers beyond 32 bits as 64-bit floats.
 *
 * Cost: one traversal, O(size). Measuring does not allocate.
 */
import { pooledCopy } from './byte-pool.ts';

/** The maximum nesting of arrays and objects. Must equal `MAX_PLAIN_DEPTH` of the transport. */
export const MAX_WIRE_DEPTH = 64;

const MIN_INT64 = -0x8000_0000_0000_0000n;
const MAX_INT64 = 0x7fff_ffff_ffff_ffffn;

/** A value is not wire data; the message describes it. Callers convert this to their own error. */
export class WireDataError extends Error {
  /** The location of the value, such as `.items[2]`. */
  path = '';
}

/**
 * Returns the encoded size in bytes.
 * @throws {WireDataError}
 */
export function measureWireData(value: unknown, depth = 0): number {
  switch (typeof value) {
    case 'string':
      return measureString(value);
    case 'number':
      return measureNumber(value);
    case 'boolean':
      return 1;
    case 'bigint':
      if (value < MIN_INT64 || value > MAX_INT64)
        throw new WireDataError('a bigint beyond 64 bits');
      return 9;
    case 'object':
      return value === null ? 1 : measureContainer(value, depth);
    default:
      throw new WireDataError(value === undefined ? 'undefined' : `a ${typeof value}`);
  }
}

function measureContainer(value: object, depth: number): number {
  if (value instanceof Uint8Array) return value.length + lengthPrefix(value.length, 0, 0xff);
  checkDepth(depth);
  if (Array.isArray(value)) {
    let bytes = lengthPrefix(value.length, 0x0f, 0);
    for (let i = 0; i < value.length; i += 1) {
      try {
        bytes += measureWireData(value[i], depth + 1);
      } catch (error) {
        throw inside(error, `[${i}]`);
      }
    }
    return bytes;
  }
  checkPrototype(value);
  let fields = 0;
  let bytes = 0;
  for (const key in value) {
    fields += 1;
    try {
      bytes +=
        measureKey(key) + measureWireData((value as Record<string, unknown>)[key], depth + 1);
    } catch (error) {
      throw inside(error, `.${key}`);
    }
  }
  return bytes + lengthPrefix(fields, 0x0f, 0);
}

function measureKey(key: string): number {
  if (key === '__proto__') throw new WireDataError('a key named __proto__');
  return measureString(key);
}

function measureNumber(value: number): number {
  if (Number.isInteger(value)) {
    if (value >= 0) {
      return value < 0x80 ? 1 : value < 0x100 ? 2 : value < 0x10000 ? 3 : value < 2 ** 32 ? 5 : 9;
    }
    return value >= -0x20
      ? 1
      : value >= -0x80
        ? 2
        : value >= -0x8000
          ? 3
          : value >= -(2 ** 31)
            ? 5
            : 9;
  }
  if (!Number.isFinite(value)) throw new WireDataError(String(value));
  return 9;
}

function measureString(value: string): number {
  let bytes = value.length;
  for (let i = 0; i < value.length; i += 1) {
    const unit = value.charCodeAt(i);
    if (unit < 0x80) continue;
    bytes += unit < 0x800 ? 1 : 2;
    if (unit < 0xd800 || unit > 0xdfff) continue;
    // A surrogate pair: two units, four bytes. Counted as 3 so far, so one more for the pair.
    const next = value.charCodeAt(i + 1);
    if (unit > 0xdbff || !(next >= 0xdc00 && next <= 0xdfff))
      throw new WireDataError('a string with a lone surrogate');
    i += 1;
  }
  return bytes + lengthPrefix(bytes, 0x1f, 0xff);
}

/** MessagePack's header: up to `inOne` elements in one byte, up to `inTwo` in two, then 3 and 5. */
function lengthPrefix(length: number, inOne: number, inTwo: number): number {
  if (inOne > 0 && length <= inOne) return 1;
  if (inTwo > 0 && length <= inTwo) return 2;
  return length <= 0xffff ? 3 : 5;
}

/**
 * Returns a deep copy that shares nothing with `value`. Object keys keep their order.
 * @throws {WireDataError}
 */
export function copyWireData(value: unknown, depth = 0): unknown {
  switch (typeof value) {
    case 'number':
      measureNumber(value);
      return value === 0 ? 0 : value;
    case 'object': {
      if (value === null) return null;
      if (value instanceof Uint8Array) return pooledCopy(value);
      checkDepth(depth);
      if (Array.isArray(value)) return copyArray(value, depth);
      checkPrototype(value);
      return copyObject(value as Record<string, unknown>, depth);
    }
    default:
      measureWireData(value, depth);
      return value;
  }
}

function copyArray(value: readonly unknown[], depth: number): unknown[] {
  const copied: unknown[] = new Array(value.length);
  for (let i = 0; i < value.length; i += 1) {
    try {
      copied[i] = copyWireData(value[i], depth + 1);
    } catch (error) {
      throw inside(error, `[${i}]`);
    }
  }
  return copied;
}

function copyObject(value: Record<string, unknown>, depth: number): Record<string, unknown> {
  const copied: Record<string, unknown> = {};
  for (const key in value) {
    try {
      measureKey(key);
      copied[key] = copyWireData(value[key], depth + 1);
    } catch (error) {
      throw inside(error, `.${key}`);
    }
  }
  return copied;
}

function checkDepth(depth: number): void {
  if (depth >= MAX_WIRE_DEPTH) throw new WireDataError(`nesting beyond ${MAX_WIRE_DEPTH} levels`);
}

function checkPrototype(value: object): void {
  const prototype = Object.getPrototypeOf(value);
  // Each realm has its own `Object.prototype`, and under Jest `structuredClone` uses another.
  if (prototype !== Object.prototype && prototype && Object.getPrototypeOf(prototype)) {
    throw new WireDataError(`an instance of ${prototype.constructor?.name ?? 'a class'}`);
  }
}

function inside(error: unknown, step: string): unknown {
  if (error instanceof WireDataError) error.path = step + error.path;
  return error;
}
