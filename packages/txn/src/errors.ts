import { CodedError } from '@ds/internal';

/** See docs/errors.md. After every code except `TXN_UNCERTAIN`, the transaction had no effect. */
export type TxnErrorCode =
  | 'TXN_CONFLICT'
  | 'TXN_DEADLOCK'
  | 'TXN_DUPLICATE'
  | 'TXN_TIMEOUT'
  | 'TXN_ENDED'
  | 'TXN_NESTED'
  | 'TXN_TOO_LARGE'
  | 'TXN_UNCERTAIN'
  | 'TXN_UNAVAILABLE'
  | 'TXN_UNSUPPORTED'
  | 'TXN_FOREIGN_WRITE'
  | 'TXN_INVALID_VALUE'
  | 'TXN_CORRUPT'
  | 'TXN_FAILED'
  | 'TXN_CLOSED';

/** The facts that a {@link TxnError} carries. */
export interface TxnErrorOptions extends ErrorOptions {
  /** The keys involved. */
  readonly keys?: readonly (string | Uint8Array)[] | undefined;
  /** With `TXN_UNCERTAIN` across shards, the argument for `resolve`. */
  readonly id?: string | undefined;
  /** How often the function was started. */
  readonly attempts?: number | undefined;
}

/**
 * The error class of this package. Match on `code`; the [errors page](../docs/errors.md) gives the
 * remedies.
 */
export class TxnError extends CodedError<TxnErrorCode> {
  protected static override readonly codePrefix: string = 'TXN_';
  override readonly name = 'TxnError';
  /** The keys involved: text for a key that is valid UTF-8, otherwise bytes. */
  readonly keys: readonly (string | Uint8Array)[];
  /** With `TXN_UNCERTAIN` across shards, the argument for `resolve`. */
  readonly id: string | undefined;
  /** How often the function was started. Set on the errors that end a `run`. */
  attempts: number | undefined;
  /** False if the transaction had no effect, and never will. True only with `TXN_UNCERTAIN`. */
  readonly mayHaveCommitted: boolean;
  /** After an aborted `close`: the number of writes that may or may not have been stored. */
  declare readonly unconfirmed?: number;

  constructor(code: TxnErrorCode, message: string, options?: TxnErrorOptions) {
    super(code, message, options);
    this.keys = options?.keys ?? [];
    this.mayHaveCommitted = code === 'TXN_UNCERTAIN';
    this.id = options?.id;
    this.attempts = options?.attempts;
  }
}
