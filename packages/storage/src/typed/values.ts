/**
 * The values of a typed view. A stored value is its content followed by one byte that names its
 * encoding. So every read detects a wrong encoding, also in a snapshot or a transaction, and the
 * store needs no reserved key that scans and counts would have to skip.
 */
import {
  checkOptions,
  jsonText,
  messageOf,
  oneOf,
  pooledText,
  privateBytes,
  show,
  type Validator,
} from '@ds/internal';
import { StorageError } from '../errors.ts';
import { writtenAsRawBytes } from './keys.ts';

/** How values are stored: as JSON data, as strings or as `Uint8Array`s. */
export type Encoding = 'json' | 'text' | 'bytes';

/** The type of the values under an encoding. JSON values have the type `V`. */
export type ValueOf<E extends Encoding, V> = E extends 'text'
  ? string
  : E extends 'bytes'
    ? Uint8Array
    : V;

/** The options of a typed view. */
export interface TypedOptions<E extends Encoding = Encoding> {
  /**
   * The type of the values. Data must be read with the encoding that wrote it. `'json'` rejects
   * what JSON would change, such as a `Date`, a `Map` or `NaN`.
   * @default 'json'
   */
  readonly encoding?: E | undefined;
}

export const ENCODING: Validator<Encoding> = /* @__PURE__ */ oneOf('json', 'text', 'bytes');

/** The last byte of a value. That of JSON is a line feed, so the whole value is still JSON text. */
const TAGS = { json: 0x0a, text: 0x01, bytes: 0x02 } as const;

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

export function encodingOf(who: string, options: TypedOptions | undefined): Encoding {
  return checkOptions(who, options, { encoding: ENCODING }).encoding ?? 'json';
}

/** @throws {StorageError} `STORAGE_INVALID_VALUE` */
export function encodeValue(encoding: Encoding, value: unknown): Uint8Array {
  if (value === undefined) throw invalidValue('a value must not be undefined; use delete');
  if (encoding === 'json') {
    try {
      return pooledText(`${jsonText('the value', value)}\n`);
    } catch (cause) {
      throw invalidValue(messageOf(cause), { cause });
    }
  }
  if (encoding === 'text' && typeof value === 'string') {
    if (value.isWellFormed()) return pooledText(`${value}\x01`);
    throw invalidValue('a value must be well-formed Unicode, got a lone surrogate');
  }
  if (encoding === 'bytes' && value instanceof Uint8Array) {
    const stored = privateBytes(value.length + 1);
    stored.set(value);
    stored[value.length] = TAGS.bytes;
    return stored;
  }
  const type = encoding === 'text' ? 'a string' : 'a Uint8Array';
  const got = typeof value === 'string' ? 'a string' : show(value);
  throw invalidValue(`a value must be ${type} with the encoding '${encoding}', got ${got}`);
}

/**
 * With `'bytes'`, the result is a view of `stored`.
 * @throws {StorageError} `STORAGE_WRONG_ENCODING`
 */
export function decodeValue(encoding: Encoding, stored: Uint8Array): unknown {
  const tag = stored[stored.length - 1];
  if (tag !== TAGS[encoding]) throw wrongEncoding(encoding, tag);
  if (encoding === 'bytes') return stored.subarray(0, -1);
  try {
    const text = decoder.decode(stored);
    return encoding === 'json' ? JSON.parse(text) : text.slice(0, -1);
  } catch (cause) {
    throw writtenAsRawBytes('a value', cause);
  }
}

function wrongEncoding(encoding: Encoding, tag: number | undefined): StorageError {
  const written = Object.entries(TAGS).find(([, each]) => each === tag)?.[0];
  if (written === undefined) return writtenAsRawBytes('a value');
  return new StorageError(
    'STORAGE_WRONG_ENCODING',
    `wrong encoding: the data was written as '${written}', but is read as '${encoding}'; pass { encoding: '${written}' }`,
  );
}

function invalidValue(message: string, options?: ErrorOptions): StorageError {
  return new StorageError('STORAGE_INVALID_VALUE', message, options);
}
