/**
 * What a coordination machine answers, as bytes. Sessions keep them, so they are short.
 *
 *     0 | number | found ...               the batch, or what was asked of a lease, was done
 *     1 | number | result                  the same of the machine's own `apply`
 *     2 | version now, or 0 | operation    a condition does not hold, and nothing has changed
 *     3 to 5                               refusals that say no more
 *
 * Found, one byte for each operation: 0 nobody looked, 1 there was a value, 2 there was none.
 * Numbers are LEB128 varints. Decoding trusts nothing.
 */
import { argument, ByteReader, bytes as bytesKind, varintBytes, writeVarint } from '@ds/internal';
import { MAX_OPERATIONS } from './command-codec.ts';

/**
 * - `conflict`: a condition does not hold
 * - `no-lease`: it has ended, or there never was one
 * - `too-many-leases`: or too many keys that hang on them
 * - `malformed`: no command that this machine can read
 */
export type CoordinationStatus = 'ok' | 'conflict' | (typeof REFUSALS)[number];

/** Whether there was a value under the key before; `unknown` for a put that did not look. */
export type Found = (typeof FOUND)[number];

export interface CoordinationResult {
  readonly status: CoordinationStatus;
  /**
   * `ok`: the version written, the id of a new lease, or the time of one that was kept alive.
   * `conflict`: the version that the key has now, 0 for no such key.
   */
  readonly number: number;
  /** `ok`: for each operation of a batch, in order. */
  readonly found?: readonly Found[] | undefined;
  /** `conflict`: the first operation whose condition does not hold; `onlyIf` is operation 0. */
  readonly operation?: number | undefined;
  /** What the machine's own `apply` has returned, if it was asked. */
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

/** @throws {TypeError} for what no coordination machine answers. */
export function decodeResult(bytes: Uint8Array): CoordinationResult {
  argument('decodeResult: the answer', bytes, bytesKind);
  try {
    return readResult(bytes);
  } catch (cause) {
    throw new TypeError('decodeResult: no coordination machine has answered this', { cause });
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
      return { status: 'ok', number, result: bytes.slice(bytes.length - reader.remaining) };
    case CONFLICT: {
      const operation = reader.integer();
      if (reader.remaining === 0) return { status: 'conflict', number, operation };
    }
  }
  throw new RangeError('an answer of no known kind');
}

function readFound(bytes: Uint8Array): Found[] {
  if (bytes.length > MAX_OPERATIONS) throw new RangeError('more findings than operations');
  return Array.from(bytes, (byte) => {
    const found = FOUND[byte];
    if (found === undefined) throw new RangeError('a finding of no known kind');
    return found;
  });
}
