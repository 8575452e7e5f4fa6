/**
 * Order-preserving key encoding that supports the empty key, which Level allows and stores reject.
 *
 * A key that is empty or all zeros is stored with one extra zero byte; every other key is stored
 * unchanged. All-zero keys sort before all others and keep their relative order, so bounds and
 * seeks are unaffected.
 *
 * Cost: usually one byte comparison. Only all-zero keys are copied.
 */

import { successor } from '@ds/storage/internal';

/** Encodes a Level key for the store. */
export function toStoredKey(key: Uint8Array): Uint8Array {
  return isZeros(key) ? successor(key) : key;
}

/** Decodes a stored key. The result shares memory with `stored`. */
export function fromStoredKey(stored: Uint8Array): Uint8Array {
  return isZeros(stored) ? stored.subarray(0, -1) : stored;
}

function isZeros(key: Uint8Array): boolean {
  for (let i = 0; i < key.length; i += 1) if (key[i] !== 0) return false;
  return true;
}
