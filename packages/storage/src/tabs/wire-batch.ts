/** Copies a caller's arguments into messages, so that it may modify them as soon as a call returns. */
import { jsonText, messageOf, show, unknownKey } from '@ds/internal';
import { StorageError } from '../errors.ts';
import { DEFAULT_LIMITS } from '../limits.ts';
import { decodeKey, encodeDeleteRange, encodeKey, type Key } from '../typed/keys.ts';
import type { TypedOperation } from '../typed/store.ts';
import { decodeValue, type Encoding, encodeValue } from '../typed/values.ts';
import { checkBatch } from '../validate.ts';
import type { WireOperation, WireValue } from './protocol.ts';

const FIELDS = {
  put: { type: true, key: true, value: true },
  delete: { type: true, key: true },
} as const;

/** @throws {StorageError} `STORAGE_INVALID_KEY` for what cannot be posted; the host checks the rest */
export function copyKey(key: Key): Key {
  return typeof key === 'string' || typeof key === 'number' ? key : decodeKey(encodeKey(key));
}

/** Copies valid bounds field by field, because the proxies of reactive frameworks cannot be cloned. */
export function copyRange<Range extends object>(range: Range): Range {
  const copy = (bound: unknown): unknown =>
    structuredClone(Array.isArray(bound) ? [...bound] : bound);
  return Object.fromEntries(
    Object.entries(range).map(([side, bound]) => [side, copy(bound)]),
  ) as Range;
}

/** @throws {StorageError} `STORAGE_INVALID_ARGUMENT`, `_KEY`, `_VALUE`, `_RANGE` */
export function toWireBatch(encoding: Encoding, batch: readonly TypedOperation[]): WireOperation[] {
  if (!Array.isArray(batch)) throw invalid(`a batch must be an array, got ${show(batch)}`);
  return Array.from(batch, (operation: TypedOperation): WireOperation => {
    if (operation?.type === 'deleteRange') {
      checkBatch([encodeDeleteRange(operation)], DEFAULT_LIMITS);
      return copyRange(operation);
    }
    if (operation?.type !== 'put' && operation?.type !== 'delete') {
      const types = "'put', 'delete' or 'deleteRange'";
      throw invalid(`an operation must have the type ${types}, got ${show(operation)}`);
    }
    const unknown = unknownKey(operation, FIELDS[operation.type]);
    if (unknown !== undefined) throw invalid(`a ${operation.type} has no '${unknown}'`);
    const key = copyKey(operation.key);
    return operation.type === 'put' ? [key, toWireValue(encoding, operation.value)] : [key];
  });
}

export function fromWireBatch(
  encoding: Encoding,
  batch: readonly WireOperation[],
): TypedOperation[] {
  return batch.map((operation): TypedOperation => {
    if (!Array.isArray(operation)) return { ...operation, type: 'deleteRange' };
    const [key, wire] = operation as readonly [Key, WireValue?];
    if (wire === undefined) return { type: 'delete', key };
    const value = typeof wire === 'string' ? JSON.parse(wire) : decodeValue(encoding, wire);
    return { type: 'put', key, value };
  });
}

function toWireValue(encoding: Encoding, value: unknown): WireValue {
  // A copy, because posting a view of a pool would post the whole pool.
  if (encoding !== 'json' || value === undefined) {
    return new Uint8Array(encodeValue(encoding, value));
  }
  try {
    return jsonText('the value', value);
  } catch (cause) {
    throw new StorageError('STORAGE_INVALID_VALUE', messageOf(cause), { cause });
  }
}

function invalid(message: string): StorageError {
  return new StorageError('STORAGE_INVALID_ARGUMENT', message);
}
