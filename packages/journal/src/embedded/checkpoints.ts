/** Up to where followers have handled the journal: each has a position and a category. */
import type { Reader } from '@ds/storage';
import { getU64, setU64 } from '@ds/storage/engine';
import type { CheckpointUpdate } from '../journal.ts';
import { nameKey, SPACE } from './keys.ts';

const POSITION_BYTES = 8;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** The position up to which a follower has handled all, 0 for one that is not known. */
export function readCheckpoint(store: Pick<Reader, 'get'>, follower: string): number {
  const value = store.get(nameKey(SPACE.follower, follower));
  return value === undefined ? 0 : getU64(value, 0);
}

export function encodeCheckpoint({ to, category = '' }: CheckpointUpdate): Uint8Array {
  const text = new TextEncoder().encode(category);
  const value = new Uint8Array(POSITION_BYTES + text.length);
  setU64(value, 0, to);
  value.set(text, POSITION_BYTES);
  return value;
}

/** What all those have handled who read a stream of `category`. */
export function leastCheckpoint(
  store: Pick<Reader, 'range'>,
  category: string | undefined,
): number {
  let least = Number.POSITIVE_INFINITY;
  for (const { value } of store.range({ prefix: nameKey(SPACE.follower, '') })) {
    const read = decoder.decode(value.subarray(POSITION_BYTES));
    if (read === '' || read === category) least = Math.min(least, getU64(value, 0));
  }
  return least;
}
