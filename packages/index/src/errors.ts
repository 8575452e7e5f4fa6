import { CodedError } from '@ds/internal';

/** Error codes of this package. Each is described in docs/errors.md. */
export type IndexErrorCode =
  | 'INDEX_INVALID_QUERY'
  | 'INDEX_QUERY_LIMIT'
  | 'INDEX_INVALID_VALUE'
  | 'INDEX_INVALID_COORDINATE'
  | 'INDEX_TOO_LARGE'
  | 'INDEX_INVALID_SCHEMA'
  | 'INDEX_INVALID_FILE'
  | 'INDEX_INEXACT_VALUE'
  | 'INDEX_MISMATCH'
  | 'INDEX_SOURCE_CHANGED'
  | 'INDEX_BUSY'
  | 'INDEX_DROPPED'
  | 'INDEX_FORMAT'
  | 'INDEX_CORRUPT'
  | 'INDEX_MISSING_PEER';

/** The facts that an {@link IndexError} carries beside its `cause`. */
export interface IndexErrorOptions extends ErrorOptions {
  /** For a malformed text query: the offset of the offending character. */
  readonly offset?: number | undefined;
}

/** The error class of all indexes. Match on `code`. */
export class IndexError extends CodedError<IndexErrorCode> {
  protected static override readonly codePrefix = 'INDEX_';
  override readonly name = 'IndexError';
  /** For a malformed text query: the offset of the offending character. */
  readonly offset: number | undefined;

  constructor(code: IndexErrorCode, message: string, options: IndexErrorOptions = {}) {
    super(code, message, options);
    this.offset = options.offset;
  }
}

export function corrupt(problem: string, cause?: unknown): IndexError {
  const message = `an index record is corrupt: ${problem}; call dropIndex and rebuild the index`;
  return new IndexError('INDEX_CORRUPT', message, { cause });
}

export function invalidQuery(message: string, offset?: number): IndexError {
  return new IndexError('INDEX_INVALID_QUERY', message, { offset });
}

export function invalidValue(message: string): IndexError {
  return new IndexError('INDEX_INVALID_VALUE', message);
}

/** Loads an optional peer dependency. */
export function loadPeer<Module>(name: string, load: () => Promise<Module>): Promise<Module> {
  return load().catch((cause: unknown) => {
    const message = `cannot load the optional peer dependency ${name}; run \`npm install ${name}\``;
    throw new IndexError('INDEX_MISSING_PEER', message, { cause });
  });
}
