/** What a saga's function gets for a recorded outcome. It is the same before and after a restart. */
import type { Operation, RecordedError } from '../core/history.ts';
import { SagaError, type SagaErrorCode } from '../definition/errors.ts';
import { NonRetryableError } from '../definition/non-retryable-error.ts';

/** Recorded values are frozen and shared, but the function may change what it is given. */
export function mutableCopy(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? JSON.parse(JSON.stringify(value)) : value;
}

export function errorFromRecord(
  { name, message, code, thrownAs = name }: RecordedError,
  isRefused: boolean | undefined,
  { kind, step, id }: Operation,
): Error {
  if (kind === 'child' && thrownAs.startsWith('SAGA_')) {
    return new SagaError(thrownAs as SagaErrorCode, message, { id, step });
  }
  const error =
    isRefused && name === 'Refusal' ? new NonRetryableError(message) : new Error(message);
  return Object.assign(error, { name: thrownAs }, code !== undefined && { code });
}
