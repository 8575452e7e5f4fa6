import { CodedError } from '@ds/internal';
import { showKey } from './bytes.ts';
import type { Condition, Version } from './kv.ts';

/** Error codes of this package. Each is described in docs/errors.md. */
export type KvErrorCode =
  | 'KV_UNSUPPORTED'
  | 'KV_CONFLICT'
  | 'KV_FENCED'
  | 'KV_DUPLICATE'
  | 'KV_UNCERTAIN'
  | 'KV_UNAVAILABLE'
  | 'KV_TOO_LARGE'
  | 'KV_INVALID_BOOKMARK'
  | 'KV_INVALID_VALUE'
  | 'KV_REJECTED'
  | 'KV_CORRUPT'
  | 'KV_FAILED'
  | 'KV_CLOSED';

/** The facts that a {@link KvError} carries. */
export interface KvErrorOptions extends ErrorOptions {
  /** The key whose condition or fence failed. */
  readonly key?: Uint8Array | undefined;
  /** The current version of `key`; undefined if the key is absent. */
  readonly version?: Version | undefined;
  /** The position of the failed write in its batch. */
  readonly index?: number | undefined;
  /** For `KV_UNAVAILABLE`: the node that is believed to lead. */
  readonly leaderHint?: string | undefined;
}

/** The error class of all `Kv` implementations. Match on `code`. */
export class KvError extends CodedError<KvErrorCode> {
  protected static override readonly codePrefix = 'KV_';
  override readonly name = 'KvError';
  /** The key whose condition or fence failed. */
  readonly key: Uint8Array | undefined;
  /** The current version of `key`; undefined if the key is absent. */
  readonly version: Version | undefined;
  /** The position of the failed write in its batch. */
  readonly index: number | undefined;
  /** For `KV_UNAVAILABLE`: the node that is believed to lead. */
  readonly leaderHint: string | undefined;
  /** After an aborted `close`: the number of writes that may or may not have been stored. */
  declare readonly unconfirmed?: number;

  constructor(code: KvErrorCode, message: string, options: KvErrorOptions = {}) {
    super(code, message, options);
    this.key = options.key;
    this.version = options.version;
    this.index = options.index;
    this.leaderHint = options.leaderHint;
  }
}

export function hasCode(error: unknown, ...codes: KvErrorCode[]): error is KvError {
  return error instanceof KvError && codes.includes(error.code);
}

/** Whether `condition` holds for a key that has `version`, or is absent. */
export function holds(condition: Condition, version: Version | undefined): boolean {
  if (condition === 'exists') return version !== undefined;
  return version === (condition === 'absent' ? undefined : condition.version);
}

export function conflict(key: Uint8Array, version: Version | undefined, index?: number): KvError {
  const message = `condition failed: ${state(key, version)}; read the key again and retry`;
  return new KvError('KV_CONFLICT', message, { key, version, index });
}

export function fenced(key: Uint8Array, version: Version | undefined): KvError {
  const message = `fence failed: ${state(key, version)}; the call had no effect`;
  return new KvError('KV_FENCED', message, { key, version });
}

/** The error of an aborted `close`. `KV_CLOSED` would say that its writes had no effect. */
export function abortedClose(message: string, options: ErrorOptions): KvError {
  return new KvError('KV_UNCERTAIN', message, options);
}

export function closed(): KvError {
  return new KvError('KV_CLOSED', 'the store is closed');
}

function state(key: Uint8Array, version: Version | undefined): string {
  return `key ${showKey(key)} ${version === undefined ? 'is absent' : `has version ${version}`}`;
}
