/**
 * Binary encoding of coordination results. It is compact because sessions cache results.
 *
 *     0 | number | found ...                   a batch or lease command succeeded
 *     1 | number | result                      the user's `apply` succeeded
 *     2 | current version, or 0 | operation    a condition failed; nothing changed
 *     3 to 5                                   rejections without details
 *
 * `found` is one byte per operation: 0 not checked, 1 the key existed, 2 it did not. Numbers are
 * LEB128 varints. The decoder validates its input.
 */
import { argument, ByteReader, bytes as bytesKind, varintBytes, writeVarint } from '@ds/internal';
import { MAX_OPERATIONS } from './command-codec.ts';

/**
 * - `conflict`: a condition failed
 * - `no-lease`: the lease has ended or never existed
 * - `too-many-leases`: `maxLeases` or `maxLeasedKeys` is reached
 * - `malformed`: this state machine cannot decode or run the command
 */
export type CoordinationStatus = 'ok' | 'conflict' | (typeof REFUSALS)[number];

/** Whether the key existed before; `unknown` for an unconditional put without `look`. */
export type Found = (typeof FOUND)[number];

/** The outcome of a coordination command. */
export interface CoordinationResult {
  /** `ok`, or why nothing changed. */
  readonly status: CoordinationStatus;
  /**
   * `ok`: the version written, the id of a new lease, or the TTL of a renewed one.
   * `conflict`: the key's current version, or 0 if it is absent.
   */
  readonly number: number;
  /** `ok`: for each operation of a batch, in order. */
  readonly found?: readonly Found[] | undefined;
  /** `conflict`: index of the first failed operation; `onlyIf` is operation 0. */
  readonly operation?: number | undefined;
  /** The return value of the user's `apply`, for an `'apply'` command. */
  readonly result?: Uint8Array | undefined;
}

const FOUND = ['unknown', 'present', 'absent'] as const;
const REFUSALS = ['no-lease', 'too-many-leases', 'malformed'] as const;

const DONE = 0;
const OWN = 1;
const CONFLICT = 2;
const FIRST_REFUSAL = 3;

export function encodeResult(answer: CoordinationResult): Uint8Array {
  const { status, number, found = [], operation = 0, result } = answer;
  if (status === 'conflict') {
    const target = allocateWithHeader(CONFLICT, number, varintBytes(operation));
    writeVarint(target, target.length - varintBytes(operation), operation);
    return target;
  }
  if (status !== 'ok') return Uint8Array.of(FIRST_REFUSAL + REFUSALS.indexOf(status));
  if (result !== undefined) {
    const target = allocateWithHeader(OWN, number, result.length);
    target.set(result, target.length - result.length);
    return target;
  }
  const target = allocateWithHeader(DONE, number, found.length);
  let at = target.length - found.length;
  for (const each of found) target[at++] = FOUND.indexOf(each);
  return target;
}

function allocateWithHeader(kind: number, number: number, more: number): Uint8Array {
  const target = new Uint8Array(1 + varintBytes(number) + more);
  target[0] = kind;
  writeVarint(target, 1, number);
  return target;
}

/**
 * Decodes the result of a coordination command. @throws {TypeError} for malformed input.
 * @advanced For proposing commands directly.
 */
export function decodeResult(bytes: Uint8Array): CoordinationResult {
  argument('decodeResult: the result', bytes, bytesKind);
  try {
    return readResult(bytes);
  } catch (cause) {
    throw new TypeError('decodeResult: the bytes are not a result of a coordination machine', {
      cause,
    });
  }
}

function readResult(bytes: Uint8Array): CoordinationResult {
  const reader = new ByteReader(bytes, 1);
  const refusal = REFUSALS[bytes[0]! - FIRST_REFUSAL];
  if (refusal !== undefined && bytes.length === 1) return { status: refusal, number: 0 };
  const number = reader.integer();
  switch (bytes[0]) {
    case DONE:
      return { status: 'ok', number, found: readFound(reader.bytes(reader.remaining)) };
    case OWN:
      return { status: 'ok', number, result: new Uint8Array(reader.bytes(reader.remaining)) };
    case CONFLICT: {
      const operation = reader.integer();
      if (reader.remaining === 0) return { status: 'conflict', number, operation };
    }
  }
  throw new RangeError('unknown result kind');
}

function readFound(bytes: Uint8Array): Found[] {
  if (bytes.length > MAX_OPERATIONS) throw new RangeError('more found flags than operations');
  const all: Found[] = [];
  for (let i = 0; i < bytes.length; i += 1) {
    const found = FOUND[bytes[i]!];
    if (found === undefined) throw new RangeError('unknown found flag');
    all.push(found);
  }
  return all;
}
