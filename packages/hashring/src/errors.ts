/** Runtime error codes. See docs/errors.md. */
export type HashringErrorCode = 'HASHRING_NO_NODES' | 'HASHRING_EPOCH';

/** The error class of this package. Match on `code`. Programming mistakes throw `TypeError` or `RangeError` instead. */
export class HashringError extends Error {
  override readonly name = 'HashringError';
  /** The reason; the [errors page](../docs/errors.md) gives the remedies. */
  declare readonly code: HashringErrorCode;

  constructor(code: HashringErrorCode, message: string) {
    super(message);
    this.code = code;
  }

  /** Also matches errors of the package's other module format (ESM or CommonJS). */
  static override [Symbol.hasInstance](value: unknown): value is HashringError {
    return /^HASHRING_/.test((value as HashringError | undefined)?.code as string);
  }
}
