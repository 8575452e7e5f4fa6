/**
 * The map lists the ranges that may have lost writes in a recovery. This module copies that list
 * into the shards, so that `rebuildMap` can restore it if the map itself is lost.
 *
 * Invariant: a mover writes the copies to a shard before it writes the shard's ownership keys, so
 * the copies go wherever an affected range moves. An outdated copy can only make a rebuilt map
 * report too much.
 */
import { type Entry, type Kv, scan } from '@ds/kv';
import { decodeDocument, encodeDocument } from '../format/document.ts';
import { compare } from '../format/keys.ts';
import { systemKey } from '../format/layout.ts';
import { isLoss, type Loss } from '../format/map.ts';
import type { Change } from '../moves/batcher.ts';

/**
 * Returns the puts that bring a shard's copy of the list of `losses` up to date. Each put is about
 * as small as an ownership key.
 */
export async function missingLossCopies(
  kv: Kv,
  losses: readonly Loss[],
  signal?: AbortSignal,
): Promise<Change[]> {
  // A merge function would be handed a copy as if it were a user's value.
  if (kv.guarantees.conflicts === 'merge') return [];
  const held = await readEntries(kv, signal);
  return losses.flatMap(({ start, end, shard, extent }, position): Change[] => {
    const key = systemKey('loss', Uint8Array.of(position));
    const value = encodeDocument('loss', { start, end, shard, extent });
    const copy = held.find((entry) => compare(entry.key, key) === 0);
    return copy && compare(copy.value, value) === 0 ? [] : [{ type: 'put', key, value }];
  });
}

/** @throws {KvError} `KV_CORRUPT` */
export async function readLossCopies(kv: Kv): Promise<Loss[]> {
  return (await readEntries(kv)).map(({ value }) => decodeDocument('loss', value, isLoss));
}

export async function deleteLossCopies(kv: Kv, signal: AbortSignal): Promise<void> {
  for (const { key } of await readEntries(kv, signal)) await kv.delete(key, { signal });
}

async function readEntries(kv: Kv, signal?: AbortSignal): Promise<Entry[]> {
  const entries = [];
  for await (const entry of scan(kv, { prefix: systemKey('loss') }, { signal }))
    entries.push(entry);
  return entries;
}
