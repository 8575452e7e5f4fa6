/**
 * Checks the arguments of a store's methods, in the same way for every store.
 *
 * Nothing is ignored: an unknown name is refused, just as a wrong type is, because a misspelt bound
 * would mean "everything". Each error says what to write instead.
 *
 * Cost: a few nanoseconds per operation. The fields are only counted: if the known ones are there
 * and the count is right, there are no others. The names are looked at only when the count is
 * wrong.
 */
import { show, unknownKey } from '@ds/internal';
import { StorageError, type StorageErrorCode } from './errors.ts';
import type { Batch, Bounds, DeleteRange, KeyRange, WriteOptions } from './key-value-store.ts';
import type { Limits } from './limits.ts';

const PUT = { type: true, key: true, value: true } as const;
const DELETE = { type: true, key: true } as const;
const SIDES = { gt: true, gte: true, lt: true, lte: true, prefix: true } as const;
const DELETE_RANGE = { type: true, all: true, ...SIDES } as const;
const BOUNDS = { ...SIDES, reverse: true, limit: true, views: true } as const;
const WRITE_OPTIONS = { durable: true } as const;

/** @throws {StorageError} `STORAGE_INVALID_KEY` unless `key` is 1 to `maxKeyBytes` bytes. */
export function checkKey(key: Uint8Array, { maxKeyBytes }: Limits): void {
  if (!(key instanceof Uint8Array)) throw notBytes('STORAGE_INVALID_KEY', 'a key', key);
  if (key.length === 0) throw invalid('STORAGE_INVALID_KEY', 'a key has at least one byte');
  if (key.length > maxKeyBytes) {
    const message = `a key of ${key.length} bytes exceeds the limit of ${maxKeyBytes}`;
    throw invalid('STORAGE_INVALID_KEY', message);
  }
}

/**
 * Checks the keys of a read of many keys. @throws {StorageError} `STORAGE_INVALID_ARGUMENT`, `_KEY`
 */
export function checkKeys(keys: readonly Uint8Array[], limits: Limits): void {
  if (!Array.isArray(keys)) throw invalid('STORAGE_INVALID_ARGUMENT', 'keys are given as an array');
  for (const key of keys) checkKey(key, limits);
}

/** @throws {StorageError} `STORAGE_INVALID_VALUE` if `value` is longer than `maxValueBytes`. */
export function checkValue(value: Uint8Array, { maxValueBytes }: Limits): void {
  if (!(value instanceof Uint8Array)) throw notBytes('STORAGE_INVALID_VALUE', 'a value', value);
  if (value.length > maxValueBytes) {
    const message = `a value of ${value.length} bytes exceeds the limit of ${maxValueBytes}`;
    throw invalid('STORAGE_INVALID_VALUE', message);
  }
}

/**
 * Checks every operation of a batch, so that an invalid one changes nothing.
 * @throws {StorageError} `STORAGE_INVALID_ARGUMENT`, `_KEY`, `_VALUE`, `_RANGE`
 */
export function checkBatch(batch: Batch, limits: Limits): void {
  if (!Array.isArray(batch)) {
    throw invalid(
      'STORAGE_INVALID_ARGUMENT',
      `a batch is an array of operations, got ${show(batch)}`,
    );
  }
  for (const operation of batch as Batch) {
    switch (operation?.type) {
      case 'put':
        checkKey(operation.key, limits);
        checkValue(operation.value, limits);
        if (fieldsOf(operation) !== 3) checkFields(operation, PUT);
        break;
      case 'delete':
        checkKey(operation.key, limits);
        if (fieldsOf(operation) !== 2) checkFields(operation, DELETE);
        break;
      case 'deleteRange':
        checkDeleteRange(operation);
        break;
      default:
        throw noOperation(operation);
    }
  }
}

/**
 * Whether a write is to be durable.
 * @throws {StorageError} `STORAGE_INVALID_ARGUMENT` for options that hold anything else
 */
export function isDurable(options: WriteOptions | undefined): boolean {
  if (options === undefined) return false;
  if (typeof options !== 'object' || options === null || Symbol.iterator in options) {
    throw invalid(
      'STORAGE_INVALID_ARGUMENT',
      `write takes { durable: true }, got ${show(options)}`,
    );
  }
  const { durable = false } = options;
  const unknown = unknownKey(options, WRITE_OPTIONS);
  if (unknown !== undefined) {
    const message = `write has no option '${unknown}'; its one option is durable: true`;
    throw invalid('STORAGE_INVALID_ARGUMENT', message);
  }
  if (typeof durable !== 'boolean') {
    throw invalid('STORAGE_INVALID_ARGUMENT', `durable is true or false, got ${show(durable)}`);
  }
  return durable;
}

/**
 * Checks bounds: each is bytes of any length (an empty one, or one longer than any key, is a place
 * between keys), each side is given once, the limit is a whole number.
 * @throws {StorageError} `STORAGE_INVALID_RANGE`
 */
export function checkBounds(bounds: Bounds): void {
  // Bytes, arrays and maps are objects too. Without this check they would mean "no bounds".
  if (typeof bounds !== 'object' || bounds === null || Symbol.iterator in bounds) {
    throw invalidRange(`bounds are an object such as { gte, lt }, got ${show(bounds)}`);
  }
  const unknown = unknownKey(bounds, BOUNDS);
  if (unknown !== undefined) {
    const names = Object.keys(BOUNDS).join(', ');
    throw invalidRange(`a range has no '${unknown}'; it is given by ${names}`);
  }
  checkSides(bounds);
  const { limit, reverse = false, views = false } = bounds;
  if (limit !== undefined && !(Number.isSafeInteger(limit) && limit >= 0)) {
    throw invalidRange(`a limit is a whole number, got ${show(limit)}`);
  }
  if (typeof reverse !== 'boolean')
    throw invalidRange(`reverse is a boolean, got ${show(reverse)}`);
  if (typeof views !== 'boolean') throw invalidRange(`views is a boolean, got ${show(views)}`);
}

function checkDeleteRange(range: DeleteRange): void {
  const unknown = unknownKey(range, DELETE_RANGE);
  if (unknown !== undefined) {
    const names = Object.keys(SIDES).join(', ');
    throw invalidRange(`a deleteRange has no '${unknown}'; it is given by ${names}`);
  }
  checkSides(range);
  const { gt, gte, lt, lte, prefix, all } = range;
  const isBounded = (gt ?? gte ?? lt ?? lte ?? prefix) !== undefined;
  if (all !== undefined && all !== true) {
    throw invalidRange(`all is true or left out, got ${show(all)}`);
  }
  if (isBounded === (all === true)) {
    throw invalidRange(
      isBounded
        ? 'a deleteRange takes either all: true or bounds, not both'
        : 'a deleteRange needs a bound: gt, gte, lt, lte or prefix; for every key write all: true',
    );
  }
  if (prefix?.length === 0) {
    throw invalidRange('an empty prefix is that of every key; to delete them all write all: true');
  }
}

function checkSides({ gt, gte, lt, lte, prefix }: KeyRange): void {
  checkBound('gt', gt);
  checkBound('gte', gte);
  checkBound('lt', lt);
  checkBound('lte', lte);
  checkBound('prefix', prefix);
  if (gt && gte) throw invalidRange('a range begins by gt or by gte, not by both');
  if (lt && lte) throw invalidRange('a range ends by lt or by lte, not by both');
}

function checkBound(name: string, bound: Uint8Array | undefined): void {
  if (bound !== undefined && !(bound instanceof Uint8Array)) {
    throw notBytes('STORAGE_INVALID_RANGE', name, bound);
  }
}

function fieldsOf(operation: object): number {
  let count = 0;
  for (const _ in operation) count += 1;
  return count;
}

function checkFields(operation: { type: string }, known: Readonly<Record<string, true>>): void {
  const unknown = unknownKey(operation, known);
  if (unknown === undefined) return;
  const names = Object.keys(known).join(', ');
  const message = `a ${operation.type} has no '${unknown}'; it is made of ${names}`;
  throw invalid('STORAGE_INVALID_ARGUMENT', message);
}

function noOperation(operation: unknown): StorageError {
  const type = (operation as { type?: unknown } | undefined)?.type;
  const message =
    type === undefined
      ? `an operation is an object with a type, got ${show(operation)}`
      : `no operation is called ${show(type)}; there are 'put', 'delete' and 'deleteRange'`;
  return invalid('STORAGE_INVALID_ARGUMENT', message);
}

function notBytes(code: StorageErrorCode, what: string, value: unknown): StorageError {
  const hint = typeof value === 'string' ? '; for text write new TextEncoder().encode(text)' : '';
  return invalid(code, `${what} is a Uint8Array, got ${show(value)}${hint}`);
}

function invalidRange(message: string): StorageError {
  return invalid('STORAGE_INVALID_RANGE', message);
}

function invalid(code: StorageErrorCode, message: string): StorageError {
  return new StorageError(code, message);
}
