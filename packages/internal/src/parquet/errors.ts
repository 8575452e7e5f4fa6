/**
 * Why a file cannot be read. Each package maps these to its own codes and remedies.
 *
 * - `'damaged'`: it breaks the format, or fails a checksum.
 * - `'unsupported'`: it is no Parquet file, or is intact but uses a feature that cannot be read.
 * - `'inexact'`: a value cannot be represented as the caller asked.
 * - `'not-text'`: bytes that must be UTF-8 are not.
 * - `'too-large'`: a column chunk exceeds the caller's limit.
 * - `'missing-peer'`: an optional peer dependency is not installed.
 */
export type ParquetProblem =
  'damaged' | 'unsupported' | 'inexact' | 'not-text' | 'too-large' | 'missing-peer';

export class ParquetError extends Error {
  override readonly name = 'ParquetError';
  readonly problem: ParquetProblem;
  /** The top-level column that was being read. */
  readonly column: string | undefined;

  constructor(
    problem: ParquetProblem,
    message: string,
    options: ErrorOptions & { readonly column?: string } = {},
  ) {
    super(message, options);
    this.problem = problem;
    this.column = options.column;
  }
}

export function loadPeer<Module>(name: string, loading: Promise<Module>): Promise<Module> {
  return loading.catch((cause: unknown) => {
    const message = `Parquet needs the optional peer dependency ${name}: run \`npm install ${name}\``;
    throw new ParquetError('missing-peer', message, { cause });
  });
}

/** hyparquet's messages for the values that a later version of the format may add. */
const UNKNOWN_FEATURE = /^parquet (?:unsupported (encoding)|(time unit) required)/;

export function damaged(subject: string, cause: unknown, column?: string): ParquetError {
  const words = cause instanceof Error ? cause.message : String(cause);
  const options = column === undefined ? { cause } : { cause, column };
  const unknown = UNKNOWN_FEATURE.exec(words);
  if (unknown) {
    const message = `${subject} has an unknown ${unknown[1] ?? unknown[2]}: upgrade hyparquet, or export the file with other settings`;
    return new ParquetError('unsupported', message, options);
  }
  // hyparquet reports a missing structure as a TypeError about its own variables.
  const reason = cause instanceof TypeError ? 'its bytes cannot be decoded' : words;
  const message = `${subject} is damaged (${reason}): restore the file, or export it again`;
  return new ParquetError('damaged', message, options);
}

/** Names the column in an error of its chunks, its pages or its values. */
export function columnError(column: string, cause: unknown): ParquetError {
  const subject = `the column '${column}'`;
  if (!(cause instanceof ParquetError)) return damaged(subject, cause, column);
  return new ParquetError(cause.problem, `${subject} ${cause.message}`, { cause, column });
}
