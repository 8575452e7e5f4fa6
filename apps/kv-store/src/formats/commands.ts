/**
 * Encodes writes as batch commands of the @ds/raft coordination state machine, and reports invalid
 * input as `KvError`.
 */
import { encodeCommand } from '@ds/raft/coordination';
import { type DecodedOperation, MAX_KEY_BYTES } from '@ds/raft/internal';
import { KvError } from '../errors.ts';

export type KvOperation = DecodedOperation;

/**
 * Encodes an atomic batch. Keys that it puts are attached to `lease`, if given.
 * @throws {KvError} `KV_BAD_REQUEST` for a key of 0 or more than 1024 bytes, a non-integer version,
 *   or a batch of 0 or more than 1024 operations.
 */
export function encodeBatch(operations: readonly KvOperation[], lease?: number): Uint8Array {
  try {
    return encodeCommand({ kind: 'batch', operations, ...(lease !== undefined && { lease }) });
  } catch (cause) {
    throw new KvError('KV_BAD_REQUEST', (cause as Error).message, { cause });
  }
}

/** @throws {KvError} `KV_BAD_REQUEST` unless `key` has 1 to 1024 bytes. */
export function checkKvKey(key: Uint8Array): void {
  if (key.length < 1 || key.length > MAX_KEY_BYTES) {
    throw new KvError(
      'KV_BAD_REQUEST',
      `a key must have 1 to ${MAX_KEY_BYTES} bytes, got ${key.length}`,
    );
  }
}
