/** Decodes the state machine's result for a write. */
import { decodeResult, type Found } from '@ds/raft/coordination';
import { KvError } from '../errors.ts';

export interface WriteResult {
  /** The write's log index, which is the version of every key that it put. */
  readonly version: number;
  /** For each operation, in order. */
  readonly found: readonly Found[];
}

/**
 * Decodes an encoded result.
 * @throws {KvError} `KV_CONFLICT` if a condition did not hold.
 * @throws {TypeError} if the bytes are malformed.
 */
export function readAnswer(bytes: Uint8Array): WriteResult {
  const { status, number, operation, found = [] } = decodeResult(bytes);
  switch (status) {
    case 'ok':
      return { version: number, found };
    case 'conflict': {
      const now =
        number === 0 ? 'the key does not exist' : `the key exists, with version ${number}`;
      // A single write is internally operation 0 of a batch; omit that from the message.
      const which = operation === 0 ? '' : ` of operation ${operation}`;
      const text = `the condition${which} does not hold: ${now}`;
      throw new KvError('KV_CONFLICT', text, { operation, currentVersion: number });
    }
    case 'no-lease':
      throw new KvError(
        'KV_NO_LEASE',
        'the lease does not exist or has expired; nothing was changed',
      );
    case 'too-many-leases':
      throw new KvError('KV_OVERLOADED', 'the limit on leases or leased keys is reached');
    case 'malformed':
      throw new KvError('KV_FAILED', 'the cluster could not decode this command');
  }
}

/** Whether the command took effect. */
export function isDone(answer: Uint8Array): boolean {
  return decodeResult(answer).status === 'ok';
}
