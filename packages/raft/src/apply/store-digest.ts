/**
 * The digest of a store: the sum of one hash for each of the user's entries. A sum does not depend on
 * the order, so a digest of the applied state can be brought up to date with the writes of a batch.
 */
import { type Clock, sleep } from '@ds/clock';
import { crc32 } from '@ds/internal';
import type { Reader } from '@ds/storage';
import { mix } from '../state-machine/murmur.ts';
import { SPACE } from '../state-machine/store-keys.ts';
import type { KeyChange } from '../state-machine/write-set.ts';

/** Timers and messages get a turn after this many bytes. An entry counts as at least 64. */
const SLICE_BYTES = 2 ** 17;
const ENTRY_BYTES = 64;

function hashEntry(key: Uint8Array, value: Uint8Array | undefined): number {
  return value === undefined ? 0 : mix(mix(1, crc32(key)), crc32(value));
}

/** @param state the user's entries, which must not change meanwhile */
export async function digestStore(state: Reader, clock: Clock): Promise<number> {
  let digest = 0;
  let bytes = 0;
  for (const { key, value } of state.range({ views: true })) {
    digest = (digest + hashEntry(key, value)) >>> 0;
    bytes += ENTRY_BYTES + value.length;
    if (bytes < SLICE_BYTES) continue;
    bytes = 0;
    await sleep(clock, 0);
  }
  return digest;
}

/** The digest of `state` after `changes`, whose keys begin with their space. */
export function digestAfter(digest: number, state: Reader, changes: readonly KeyChange[]): number {
  let sum = digest;
  for (const change of changes) {
    if (change.key[0] !== SPACE.user) continue;
    const key = change.key.subarray(1);
    const value = change.type === 'put' ? change.value : undefined;
    sum = (sum - hashEntry(key, state.get(key)) + hashEntry(key, value)) >>> 0;
  }
  return sum;
}
