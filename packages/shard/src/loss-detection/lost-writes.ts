/**
 * Tells the operator what a recovery may have lost. The map lists the affected ranges. A restored
 * shard also keeps the records that it held outside its ranges, which are said to be set aside.
 */

import { type Entry, type Kv, scan } from '@ds/kv';
import { corrupt, decodeEnvelope } from '../format/envelope.ts';
import { compare, compareEnds, concat, type Span, showKey, toBytes } from '../format/keys.ts';
import { type Layout, systemKey } from '../format/layout.ts';
import type { Loss } from '../format/map.ts';
import { type SpanView, spanView } from '../format/views.ts';
import type { Change } from '../moves/batcher.ts';
import type { Router } from '../routing/router.ts';
import { deleteLossCopies } from './loss-copies.ts';

/**
 * An item of `lostWrites()`. It is either a `'range'` whose puts and deletes may be missing, or a
 * `'record'` that a restored shard held outside its ranges. If there are more than 64 ranges,
 * neighbouring ones are reported as one.
 */
export type LostWrite =
  /** Acknowledged puts and deletes of these keys may be missing. The bounds are as in `map()`. */
  | (SpanView & {
      readonly type: 'range';
      /** The shard whose writes may be missing. */
      readonly shard: string;
      /** `'recent'`: those since a backup. `'all'`: no complete copy was left. */
      readonly extent: 'recent' | 'all';
    })
  /**
   * A record that a restored shard held outside its current ranges. The shard that now owns the key
   * usually has a newer value.
   */
  | {
      readonly type: 'record';
      /** The shard that held the record outside its ranges. */
      readonly shard: string;
      /** The record's key. */
      readonly key: Uint8Array;
      /** The value that was set aside. The key's current owner usually has a newer one. */
      readonly value: Uint8Array;
    };

/** Follows `showLosses`. The damage of a loss is not confined to its keys. */
export const PARTIAL_TRANSACTIONS = 'a transaction that wrote there keeps only its other writes';

/** Beyond this many, neighbouring losses are joined, so the map stays small. */
const MAX_LOSSES = 64;
const SET_ASIDE = /* @__PURE__ */ systemKey('setAside');
const FORMAT_VERSION = 1;
const HEADER_BYTES = 5;

/** The write that keeps a copy of a stored record; none for a tombstone. */
export function setAside(entry: Entry, attempt: number, serial: number): Change[] {
  const { value } = decodeEnvelope(entry.value);
  if (!value) return [];
  const header = Uint8Array.of(FORMAT_VERSION, 0, 0, 0, 0);
  new DataView(header.buffer).setUint32(1, entry.key.length);
  const key = concat(SET_ASIDE, toBytes('the key', `${attempt}/${serial}`));
  return [{ type: 'put', key, value: concat(header, entry.key, value) }];
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeSetAside(stored: Uint8Array): { key: Uint8Array; value: Uint8Array } {
  const isKnown = stored.length >= HEADER_BYTES && stored[0] === FORMAT_VERSION;
  const end = isKnown && HEADER_BYTES + new DataView(stored.buffer, stored.byteOffset).getUint32(1);
  if (!end || end > stored.length) {
    throw corrupt('a record that was set aside', new RangeError('wrong header'));
  }
  return { key: stored.slice(HEADER_BYTES, end), value: stored.slice(end) };
}

export async function hasSetAside(kv: Kv, signal: AbortSignal): Promise<boolean> {
  return (await kv.range({ prefix: SET_ASIDE, limit: 1 }, { signal })).entries.length > 0;
}

/** Adds to a list of losses. Joining only ever widens what is reported. */
export function withLosses(listed: readonly Loss[] | undefined, added: readonly Loss[]): Loss[] {
  const distinct = new Map([...(listed ?? []), ...added].map((loss) => [idOf(loss), loss]));
  const all = [...distinct.values()].sort((a, b) => compare(a.start, b.start));
  const losses: Loss[] = [];
  const groupSize = Math.ceil(all.length / MAX_LOSSES);
  for (const [i, loss] of all.entries()) {
    const last = losses.at(-1);
    const isAlike = last?.shard === loss.shard && last.extent === loss.extent;
    const continues = isAlike && compareEnds(loss.start, last.end) <= 0;
    if (!last || (!continues && i % groupSize === 0)) losses.push(loss);
    else {
      const end = compareEnds(last.end, loss.end) < 0 ? loss.end : last.end;
      const extent = loss.extent === 'all' ? 'all' : last.extent;
      losses[losses.length - 1] = { ...last, end, extent };
    }
  }
  return losses;
}

function idOf({ start, end, shard, extent }: Loss): string {
  return JSON.stringify([start.toHex(), end?.toHex(), shard, extent]);
}

/** Some losses, for a message. */
export function showLosses(layout: Layout, losses: readonly Loss[]): string {
  const show = (span: Span): string => {
    const { start, end, slots } = spanView(layout, span);
    if (slots) return `slots ${slots[0]} to ${slots[1]}`;
    return `the keys from ${showKey(start)} ${end ? `up to ${showKey(end)}` : 'on'}`;
  };
  const shown = losses.slice(0, 5).map((loss) => `${loss.extent} writes of ${show(loss)}`);
  return shown.join(', ') + (losses.length > 5 ? `, and ${losses.length - 5} more spans` : '');
}

export async function* lostWrites(router: Router, signal: AbortSignal): AsyncGenerator<LostWrite> {
  const { layout } = router;
  const { losses = [], shards, fixed } = await router.refresh(signal);
  for (const loss of losses) {
    yield { type: 'range', shard: loss.shard, extent: loss.extent, ...spanView(layout, loss) };
  }
  for (const { id } of fixed ? [] : shards) {
    const { kv } = await router.shard(id);
    for await (const entry of scan(kv, { prefix: SET_ASIDE }, { signal })) {
      const { key, value } = decodeSetAside(entry.value);
      yield { type: 'record', shard: id, key: layout.userKey(key), value };
    }
  }
}

export async function clearLostWrites(router: Router, signal: AbortSignal): Promise<void> {
  const { losses = [], shards, fixed } = await router.refresh(signal);
  for (const { id } of fixed ? [] : shards) {
    const { kv } = await router.shard(id);
    const bounds = { prefix: SET_ASIDE, limit: Math.min(256, kv.guarantees.maxBatchWrites) };
    for (let more = true; more;) {
      const page = await kv.range(bounds, { signal });
      const deletes = page.entries.map(({ key }) => ({ type: 'delete' as const, key }));
      if (deletes.length > 0) await kv.batch(deletes, { signal });
      more = page.more;
    }
  }
  // A loss that was listed meanwhile stays.
  const seen = new Set(losses.map(idOf));
  const cleared = await router.updateMap((map) => {
    const kept = map.losses?.filter((loss) => !seen.has(idOf(loss)));
    return kept?.length === map.losses?.length ? undefined : { ...map, losses: kept };
  }, signal);
  if (cleared.losses?.length) return;
  for (const { id } of cleared.shards) await deleteLossCopies((await router.shard(id)).kv, signal);
}
