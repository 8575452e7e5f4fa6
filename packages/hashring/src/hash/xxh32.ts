/** XXH32 by Yann Collet, after the specification of xxHash 0.1.1. */
import { xxh32 as ofBytes } from '@ds/internal';
import { byteLength, bytesOf, type Key } from './key.ts';

/** The 32-bit xxHash, as an unsigned integer. */
export function xxh32(key: Key, seed = 0): number {
  const bytes = bytesOf(key, seed);
  return ofBytes(bytes, 0, byteLength, seed);
}
