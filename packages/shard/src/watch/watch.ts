/**
 * `watch` across shards (rule 12 of `Kv`).
 *
 * During a move two shards report one key, in no common order, and copies and cleanup look like
 * writes. So a shard's change is only a hint, and the watcher yields the result of a fenced,
 * linearizable read of the hinted key. Reads of a key never overlap, so values never go back.
 *
 * Invariant: the last read of a key came from a shard that was already subscribed, or the key is
 * hinted again. Cost: one read per yielded change. With a fixed map the shards' changes pass through.
 */
import { sleep } from '@ds/clock';
import type { Change, KeyChange, PageRequest, Version } from '@ds/kv';
import { hasCode } from '../errors.ts';
import { prefixEnd, successor } from '../format/keys.ts';
import { readRecord } from '../routing/reads.ts';
import type { Router } from '../routing/router.ts';
import { range } from '../routing/scan.ts';
import { Feed, type Hint } from './feed.ts';

const CONCURRENT_READS = 64;
const PAGE_ENTRIES = 1000;
const RETRY_DELAY_MS = 100;
const MAX_REMEMBERED_BYTES = 4 * 1024 * 1024;

export async function* watch(
  router: Router,
  prefix: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Change> {
  let seen = new Seen();
  for (;;) {
    const feed = new Feed(router, prefix, signal);
    try {
      if (router.map.fixed) yield* passThrough(router, feed, seen);
      else yield* readThrough(router, feed, seen, prefix, signal);
    } catch (error) {
      if (signal.aborted) return;
      // A shard that was drained may fail in any way.
      if (!router.map.fixed) await retry(router, signal, () => router.refresh(signal));
      if (!hasCode(error, 'KV_UNAVAILABLE') && !feed.hasRemovedShard()) throw error;
    } finally {
      feed.close();
    }
    if (!seen.isComplete) {
      seen = new Seen();
      yield { type: 'reset' };
    }
    await sleep(router.clock, RETRY_DELAY_MS, signal);
  }
}

/**
 * The version of each key that the watch has yielded, up to a memory limit. The watch uses them to
 * skip the repeats that a move causes. If they cover all keys, it can also recover from an
 * interruption by comparing them with a new listing, instead of yielding `reset`.
 */
class Seen {
  /** By the hex of the user's key. */
  readonly versions = new Map<string, Version>();
  isComplete = true;
  isCurrent = false;
  #bytes = 0;

  /** Records a change, and returns false if it is known to be a repeat. */
  apply(change: KeyChange): boolean {
    const id = change.key.toHex();
    const version = this.versions.get(id);
    if (change.type === 'put' && change.version === version) return false;
    if (this.versions.delete(id)) this.#bytes -= Seen.#size(id, version!);
    if (change.type === 'delete') return version !== undefined || !this.isComplete;
    const size = Seen.#size(id, change.version);
    if (this.#bytes + size > MAX_REMEMBERED_BYTES) this.isComplete = false;
    else {
      this.versions.set(id, change.version);
      this.#bytes += size;
    }
    return true;
  }

  static #size(id: string, version: Version): number {
    return 96 + id.length + version.length;
  }
}

async function* passThrough({ layout }: Router, feed: Feed, seen: Seen): AsyncGenerator<Change> {
  for (;;) {
    const hints = await feed.take(PAGE_ENTRIES);
    seen.isComplete = false;
    if (hints.length === 0) yield { type: 'current' };
    for (const { placed, change } of hints) yield { ...change!, key: layout.userKey(placed) };
  }
}

async function* readThrough(
  router: Router,
  feed: Feed,
  seen: Seen,
  prefix: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Change> {
  const call = { consistency: 'linearizable', fence: [], bookmark: undefined, signal } as const;
  await feed.take(1);

  const unlisted = new Set(seen.versions.keys());
  const lt = prefixEnd(prefix);
  for (let gte: Uint8Array | undefined = prefix; gte;) {
    const request: PageRequest = { gte, lt, limit: PAGE_ENTRIES, reverse: false };
    const page = await retry(router, signal, () => range(router, request, call));
    gte = page.more ? successor(page.entries.at(-1)!.key) : undefined;
    for (const entry of page.entries) {
      if (unlisted.size > 0) unlisted.delete(entry.key.toHex());
      const change = { type: 'put', ...entry } as const;
      if (seen.apply(change)) yield change;
    }
  }
  for (const id of unlisted) {
    const change = { type: 'delete', key: Uint8Array.fromHex(id) } as const;
    if (seen.apply(change)) yield change;
  }
  if (!seen.isCurrent) yield { type: 'current' };
  seen.isCurrent = true;

  async function resolve({ placed, version }: Hint): Promise<KeyChange | undefined> {
    const key = router.layout.userKey(placed).slice();
    if (version !== undefined && version === seen.versions.get(key.toHex())) return undefined;
    const read = async () => {
      const route = await router.route(placed, call);
      return { shard: route.shard, record: await readRecord(router, [route], placed, call) };
    };
    const { shard, record } = await retry(router, signal, () => router.run(call, read));
    if (!feed.covers(shard.id, placed)) {
      feed.add({ placed });
      return undefined;
    }
    if (!record?.value) return { type: 'delete', key };
    return { type: 'put', key, value: record.value, version: record.version };
  }

  for (;;) {
    const hints = await feed.take(CONCURRENT_READS);
    for (const change of await Promise.all(hints.map(resolve))) {
      if (change && seen.apply(change)) yield change;
    }
  }
}

/** A watch outlasts an outage. */
export async function retry<T>(
  router: Router,
  signal: AbortSignal,
  read: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (!hasCode(error, 'KV_UNAVAILABLE')) throw error;
    }
    await sleep(router.clock, RETRY_DELAY_MS, signal);
  }
}
