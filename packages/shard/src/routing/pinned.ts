/**
 * Keys that are pinned to a shard: `\0txn/@<shard number>/...`. A transaction within one shard
 * writes its commit record there, in the batch of its data, and so needs no other shard.
 *
 * They are stored as system keys, so no move copies them, and no listing, watch or index sees them.
 * A shard's number is never reused, so a pinned key is only ever looked up in one store.
 */

import {
  type CheckedWrite,
  type Entry,
  type KvBackend,
  KvError,
  type Write,
  type WriteCall,
} from '@ds/kv';
import { concat, startsWith, toBytes, toText } from '../format/keys.ts';
import { systemKey } from '../format/layout.ts';
import { reserveOption, type Shard } from '../shards.ts';
import type { Router } from './router.ts';
import type { UnannouncedDeletes } from './transaction-flag.ts';

const PREFIX = '\0txn/@';
const PREFIX_BYTES = /* @__PURE__ */ toBytes('the prefix', PREFIX);
const STORED_PREFIX = /* @__PURE__ */ systemKey('pinned');

/** A write call, with the writes of pinned keys that must join its batch. */
export interface PinnedCall extends WriteCall {
  readonly pinned?: readonly CheckedWrite[];
  readonly unannounced?: UnannouncedDeletes | undefined;
}

export type Calls = Pick<KvBackend, 'get' | 'range'> & {
  write(writes: readonly CheckedWrite[], call: PinnedCall): Promise<string>;
};

export function pinnedPrefixes({ map }: Router): Map<string, string> {
  return new Map(map.fixed ? [] : map.shards.map(({ id, number }) => [id, `${PREFIX}${number}/`]));
}

/** The number of the shard that a key is pinned to, if it is pinned. */
function pinOf(key: Uint8Array): number | undefined {
  if (key[0] !== 0 || !startsWith(key, PREFIX_BYTES)) return undefined;
  const digits = /^(\d+)\//.exec(toText(key.subarray(PREFIX_BYTES.length)))?.[1];
  return digits === undefined ? undefined : Number(digits);
}

const stored = (key: Uint8Array) => concat(STORED_PREFIX, key.subarray(PREFIX_BYTES.length));
const visible = (key: Uint8Array) => concat(PREFIX_BYTES, key.subarray(STORED_PREFIX.length));
const visibleEntry = (entry: Entry): Entry => ({ ...entry, key: visible(entry.key) });

/**
 * Translates a call's writes of pinned keys into the keys that `shard` stores. A pinned key never
 * moves, so its version is the shard's own and needs no translation.
 */
export function pinnedWrites(shard: Shard, { pinned = [] }: PinnedCall): Write[] {
  return pinned.map((write) => {
    if (pinOf(write.key) === shard.number) return { ...write, key: stored(write.key) } as Write;
    const message = `a batch in shard '${shard.id}' has a key that is pinned to another; use one call per shard`;
    throw new KvError('KV_UNSUPPORTED', message);
  });
}

/** Throws a shard's failed condition on a pinned key, restated with the caller's key. */
export function rethrowPinnedConflict(error: unknown): void {
  if (!(error instanceof KvError) || !error.key || !startsWith(error.key, STORED_PREFIX)) return;
  const { code, message, key, version } = error;
  throw new KvError(code, message, { key: visible(key), version, cause: error });
}

/** Serves pinned keys, and passes all others to `routed`. */
export function withPinnedKeys(router: Router, routed: Calls): Calls {
  async function shardOf(number: number, signal: AbortSignal | undefined): Promise<Shard> {
    const find = () => router.map.shards.find((each) => each.number === number);
    if (!find()) await router.refresh(signal);
    const entry = find();
    if (entry) return router.shard(entry.id);
    const message = `the key is pinned to shard number ${number}, which has been removed`;
    throw new KvError('KV_UNSUPPORTED', message);
  }

  async function writePinned(pinned: readonly CheckedWrite[], call: WriteCall): Promise<string> {
    const { ack, signal } = call;
    const shard = await shardOf(pinOf(pinned[0]!.key)!, signal);
    const options = { ack, signal, ...reserveOption(shard.kv, call.useReserve) };
    try {
      return await shard.kv.batch(pinnedWrites(shard, { ...call, pinned }), options);
    } catch (error) {
      rethrowPinnedConflict(error);
      throw error;
    }
  }

  if (router.map.fixed) return routed;
  return {
    get(key, call) {
      const number = pinOf(key);
      if (number === undefined) return routed.get(key, call);
      const { consistency, signal } = call;
      return shardOf(number, signal)
        .then(({ kv }) => kv.get(stored(key), { consistency, signal }))
        .then((entry) => entry && visibleEntry(entry));
    },
    async range(page, call) {
      const number = pinOf(page.gte);
      if (number === undefined || !page.lt || pinOf(page.lt) !== number) {
        return routed.range(page, call);
      }
      const { consistency, signal } = call;
      const { kv } = await shardOf(number, signal);
      const bounds = { ...page, gte: stored(page.gte), lt: stored(page.lt) };
      const { entries, more } = await kv.range(bounds, { consistency, signal });
      return { entries: entries.map(visibleEntry), more };
    },
    write(writes, call) {
      if (!writes.some(({ key }) => pinOf(key) !== undefined)) return routed.write(writes, call);
      const pinned = writes.filter(({ key }) => pinOf(key) !== undefined);
      const others = writes.filter(({ key }) => pinOf(key) === undefined);
      return others.length > 0
        ? routed.write(others, { ...call, pinned })
        : writePinned(pinned, call);
    },
  };
}
