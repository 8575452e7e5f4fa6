/** What a saga's function gets for a recorded outcome. It is the same before and after a restart. */
import { revived } from '../core/ending-error.ts';
import type { Operation, RecordedError } from '../core/history.ts';
import { SagaError, type SagaErrorCode } from '../definition/errors.ts';

/** Recorded values are frozen and shared, but the function may change what it is given. */
export function mutableCopy(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? JSON.parse(JSON.stringify(value)) : value;
}

export function errorFromRecord(
  record: RecordedError,
  isRefused: boolean | undefined,
  { kind, step, id }: Operation,
): Error {
  const { name, message, thrownAs = name } = record;
  if (kind === 'child' && thrownAs.startsWith('SAGA_')) {
    return new SagaError(thrownAs as SagaErrorCode, message, { id, step });
  }
  return revived(record, isRefused === true);
}
