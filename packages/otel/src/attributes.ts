/** Converts published facts to attribute values that are bounded and contain no user data. */
import type { Attributes, AttributeValue } from '@opentelemetry/api';
import { ERROR_TYPE_VALUE_OTHER } from '@opentelemetry/semantic-conventions';

export type Facts = Readonly<Record<string, unknown>>;

/** Maps each attribute name to the fact that supplies its value. */
export type AttributeMap = Readonly<Record<string, string>>;

const MAX_TEXT_LENGTH = 256;

/** Reads the mapped facts. Absent facts and those of other types are left out. */
export function attributesOf(facts: Facts, map: AttributeMap = {}): Attributes {
  const attributes: Attributes = {};
  for (const name in map) {
    const value = attributeValue(facts[map[name]!]);
    if (value === undefined) continue;
    // The conventions define ids as strings, also where ours are numbers.
    attributes[name] = name.endsWith('.id') ? String(value) : value;
  }
  return attributes;
}

function attributeValue(fact: unknown): AttributeValue | undefined {
  if (typeof fact === 'number' || typeof fact === 'boolean') return fact;
  if (typeof fact === 'string') return fact.slice(0, MAX_TEXT_LENGTH).toWellFormed();
  if (!(fact instanceof Uint8Array)) return undefined;
  // Printable ASCII stays readable, and every other byte is percent-encoded.
  return String.fromCharCode(...fact.subarray(0, MAX_TEXT_LENGTH))
    .replace(/[^ -$&-~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
    .slice(0, MAX_TEXT_LENGTH);
}

/** Also true for an error of another realm, such as one of Node's own inside a `vm` context. */
export function isError(error: unknown): error is Error {
  return error instanceof Error || Object.prototype.toString.call(error) === '[object Error]';
}

/** A code such as `KV_CONFLICT` or `ECONNRESET`, or a five-character SQLSTATE. */
const ERROR_CODE = /^([A-Z][A-Z\d_]{0,63}|\d[A-Z\d]{4})$/;
const CLASS_NAME = /^[A-Z]\w{0,63}$/;

/** The value of `error.type`: the error's code, or else its class. Never its message. */
export function errorType(error: unknown): string {
  if (!isError(error)) return ERROR_TYPE_VALUE_OTHER;
  const { code } = error as { code?: unknown };
  if (typeof code === 'string' && ERROR_CODE.test(code)) return code;
  if (error.name !== 'Error' && CLASS_NAME.test(error.name)) return error.name;
  const { name } = error.constructor;
  return CLASS_NAME.test(name) ? name : ERROR_TYPE_VALUE_OTHER;
}
