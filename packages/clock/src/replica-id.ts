/** Validation of replica ids and counters. Ids follow the same rule as transport node ids. */
import { got } from '@ds/internal';
import { ClockError } from './errors.ts';

/** Maximum length of an id, in UTF-8 bytes. */
export const MAX_ID_BYTES = 128;

/** Maximum number of replicas in a vector, which bounds its memory. */
export const MAX_REPLICAS: number = 2 ** 16;

/**
 * Returns `id`, a well-formed string of 1 to 128 bytes.
 * @throws {RangeError} for anything else.
 */
export function checkReplicaId(id: string): string {
  const isText = typeof id === 'string' && id !== '' && id.isWellFormed();
  // A UTF-16 code unit takes at most three bytes, so short ids need no exact measurement.
  if (!isText || (id.length > 42 && new TextEncoder().encode(id).length > MAX_ID_BYTES)) {
    throw new RangeError(
      `a replica's id must be a well-formed string of 1 to ${MAX_ID_BYTES} bytes`,
    );
  }
  return id;
}

/**
 * Returns `counter`, an integer from 0 to 2^53 - 1.
 * @throws {RangeError} for anything else.
 */
export function checkCounter(counter: number): number {
  if (!Number.isSafeInteger(counter) || counter < 0) {
    throw new RangeError(`a counter must be an integer from 0 to 2^53 - 1, ${got(counter)}`);
  }
  return counter;
}

/**
 * Returns `counter + 1`.
 * @throws {ClockError} `CLOCK_EXHAUSTED` at 2^53 - 1
 */
export function nextCounter(counter: number): number {
  if (counter >= Number.MAX_SAFE_INTEGER) {
    throw new ClockError('CLOCK_EXHAUSTED', 'the counter has reached 2^53 - 1; use a new id');
  }
  return counter + 1;
}
