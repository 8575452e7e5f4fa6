/** Stores consumer checkpoints: a position and an optional category per consumer. */
import type { Reader } from '@ds/storage';
import { getU64, setU64 } from '@ds/storage/internal';
import type { CheckpointUpdate } from '../journal.ts';
import { nameKey, SPACE } from './keys.ts';

const POSITION_BYTES = 8;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Returns a consumer's checkpoint, or 0 if it has none. */
export function readCheckpoint(store: Pick<Reader, 'get'>, consumer: string): number {
  const value = store.get(nameKey(SPACE.consumer, consumer));
  return value === undefined ? 0 : getU64(value, 0);
}

export function encodeCheckpoint({ to, category = '' }: CheckpointUpdate): Uint8Array {
  const text = new TextEncoder().encode(category);
  const value = new Uint8Array(POSITION_BYTES + text.length);
  setU64(value, 0, to);
  value.set(text, POSITION_BYTES);
  return value;
}

/** The lowest checkpoint among the consumers that read `category`. */
export function leastCheckpoint(
  store: Pick<Reader, 'range'>,
  category: string | undefined,
): number {
  let least = Number.POSITIVE_INFINITY;
  for (const { value } of store.range({ prefix: nameKey(SPACE.consumer, '') })) {
    const read = decoder.decode(value.subarray(POSITION_BYTES));
    if (read === '' || read === category) least = Math.min(least, getU64(value, 0));
  }
  return least;
}
