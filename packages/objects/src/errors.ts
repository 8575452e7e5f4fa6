import { CodedError, isError, messageOf } from '@ds/internal';
import type { Condition } from './object-store.ts';

/** Error codes of this package. Each is described in docs/errors.md. */
export type ObjectsErrorCode =
  | 'OBJECTS_CONFLICT'
  | 'OBJECTS_NOT_FOUND'
  | 'OBJECTS_BAD_BODY'
  | 'OBJECTS_CHANGED'
  | 'OBJECTS_CORRUPT'
  | 'OBJECTS_FOREIGN'
  | 'OBJECTS_FULL'
  | 'OBJECTS_REJECTED'
  | 'OBJECTS_UNAVAILABLE'
  | 'OBJECTS_UNCERTAIN'
  | 'OBJECTS_FAILED'
  | 'OBJECTS_CLOSED';

/** The facts that an {@link ObjectsError} carries. */
export interface ObjectsErrorOptions extends ErrorOptions {
  /** The code in an S3 server's response, such as `AccessDenied`. */
  readonly remoteCode?: string | undefined;
}

/** The error class of every object store. Match on `code`. */
export class ObjectsError extends CodedError<ObjectsErrorCode> {
  protected static override readonly codePrefix = 'OBJECTS_';
  override readonly name = 'ObjectsError';
  /** The code in an S3 server's response, such as `AccessDenied`. */
  readonly remoteCode: string | undefined;

  constructor(code: ObjectsErrorCode, message: string, options: ObjectsErrorOptions = {}) {
    super(code, message, options);
    this.remoteCode = options.remoteCode;
  }
}

export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return isError(error) && codes.includes((error as { code?: string }).code ?? '');
}

export function conflict(key: string, condition: Condition): ObjectsError {
  const state = condition === 'absent' ? 'exists' : `does not have version ${condition.version}`;
  const message = `condition failed: object ${JSON.stringify(key)} ${state}; read it again`;
  return new ObjectsError('OBJECTS_CONFLICT', message);
}

/** Throws unless `condition` holds for an object that has `version`, or is absent. */
export function assertCondition(
  key: string,
  condition: Condition | undefined,
  version: string | undefined,
): void {
  if (condition === undefined) return;
  const expected = condition === 'absent' ? undefined : condition.version;
  if (version !== expected) throw conflict(key, condition);
}

export function notFound(key: string): ObjectsError {
  return new ObjectsError('OBJECTS_NOT_FOUND', `object ${JSON.stringify(key)} does not exist`);
}

export function uncertain(key: string, cause: unknown): ObjectsError {
  const message =
    `the write of ${JSON.stringify(key)} may or may not have taken effect ` +
    `(${messageOf(cause)}); check with head(), or repeat it`;
  return new ObjectsError('OBJECTS_UNCERTAIN', message, { cause });
}

/** Translates the errors of a file system or a `Kv`. Any other error is returned unchanged. */
export function translate(cause: unknown): unknown {
  if (!isError(cause) || !['StorageError', 'KvError'].includes(cause.name)) return cause;
  const as = (code: ObjectsErrorCode): ObjectsError =>
    new ObjectsError(code, cause.message, { cause });
  if (hasCode(cause, 'STORAGE_FULL')) return as('OBJECTS_FULL');
  if (hasCode(cause, 'KV_TOO_LARGE', 'KV_REJECTED')) return as('OBJECTS_REJECTED');
  if (hasCode(cause, 'KV_CORRUPT')) return as('OBJECTS_CORRUPT');
  // Only publishing and deleting change what readers see, and both report uncertainty themselves.
  const isTransient = hasCode(cause, 'KV_UNAVAILABLE', 'KV_UNCERTAIN', 'STORAGE_TOO_MANY_FILES');
  return as(isTransient ? 'OBJECTS_UNAVAILABLE' : 'OBJECTS_FAILED');
}
