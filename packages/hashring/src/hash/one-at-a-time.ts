/** Bob Jenkins's one-at-a-time hash, with signed bytes as in libmemcached. */
import { byteLength, bytesOf, type Key } from './key.ts';

export function oneAtATime(key: Key): number {
  const bytes = bytesOf(key, 0);
  let hash = 0;
  for (let i = 0; i < byteLength; i += 1) {
    hash = (hash + ((bytes[i]! << 24) >> 24)) | 0;
    hash = (hash + (hash << 10)) | 0;
    hash ^= hash >>> 6;
  }
  hash = (hash + (hash << 3)) | 0;
  hash ^= hash >>> 11;
  return (hash + (hash << 15)) >>> 0;
}
