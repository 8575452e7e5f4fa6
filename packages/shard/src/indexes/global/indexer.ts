/**
 * Brings a global index up to date. A write leaves a marker with its record, which lists the
 * entries to add or remove. Every router with the index's definition runs an indexer that applies
 * the markers, without a lock or lease. For each update in a marker:
 *
 * 1. Read the version of the entry. If an entry to add is absent, create it as a placeholder, which
 *    queries ignore. Step 3 needs a version, because a condition on absence could hold again after
 *    a later delete.
 * 2. Read the record, and continue only if its marker still has this update.
 * 3. Write or delete the entry, conditional on the version from step 1, even if the entry is
 *    already right.
 * 4. Remove the update from the marker by compare-and-set, if it is still there.
 *
 * An indexer that stalls after step 2 holds a version from before any later change of the record.
 * The indexer of that change replaces the version in its step 3, so the stalled write fails. A
 * crash leaves the marker, or at worst a placeholder.
 */
import { sleep } from '@ds/clock';
import { backoffMs, eitherSignal, jitterMs } from '@ds/internal';
import type { Entry, Kv } from '@ds/kv';
import { indexerFailed } from '../../diagnostics.ts';
import { hasCode } from '../../errors.ts';
import type { StoredRecord } from '../../format/envelope.ts';
import { compare, concat, prefixEnd, successor } from '../../format/keys.ts';
import { DATA_START } from '../../format/layout.ts';
import { rangeAt, rangeIndex } from '../../format/map.ts';
import { read, send } from '../../routing/reads.ts';
import type { RoutedCall, Router } from '../../routing/router.ts';
import { replaceRecord, unchanged } from '../../routing/writes.ts';
import type { IndexCallOptions } from '../lifecycle.ts';
import { settled, withRecord } from '../records.ts';
import { decodeMarker, type GlobalIndex, markerOf, type Update, updatesOf } from './marker.ts';

/** The values of entries in the index store. The byte is also the version of their format. */
const PLACEHOLDER = /* @__PURE__ */ Uint8Array.of(0);
const LIVE = /* @__PURE__ */ Uint8Array.of(1);
/** The records that are processed concurrently. */
const PAGE_RECORDS = 64;
const CONCURRENT_UPDATES = 16;
const MIN_INTERVAL_MS = 10;
const MAX_INTERVAL_MS = 1000;

/** Reports `{ name, index, error }` when a pass leaves updates behind because of an error. */

export function isLive(entry: Entry | undefined): boolean {
  return entry?.value[0] === LIVE[0];
}

/**
 * Yields pages of the markers that record an index's pending updates, each under the placement key
 * of its record. The scan follows the order of those keys and asks the current owner of each, so it
 * skips nothing during a move. With `onError`, it skips a range that cannot be read.
 */
export async function* markerPages(
  router: Router,
  prefix: Uint8Array,
  call: IndexCallOptions,
  onError?: (error: unknown) => void,
): AsyncGenerator<Entry[]> {
  for (let next: Uint8Array | undefined = DATA_START; next;) {
    const start: Uint8Array = next;
    yield await router
      .run(call, async () => {
        const route = await router.route(start, call);
        const lt = route.end ? concat(prefix, route.end) : prefixEnd(prefix);
        const bounds = { gte: concat(prefix, start), lt, limit: PAGE_RECORDS };
        const page = await read(router, [route], call, (o) => route.shard.kv.range(bounds, o));
        const markers = page.entries.map((each) => ({
          ...each,
          key: each.key.slice(prefix.length),
        }));
        next = page.more ? successor(markers.at(-1)!.key) : route.end;
        return markers;
      })
      .catch((error: unknown) => {
        if (!onError) throw error;
        onError(error);
        next = rangeAt(router.map, rangeIndex(router.map, start)).end;
        return [];
      });
  }
}

export function loadRecord(
  router: Router,
  placed: Uint8Array,
  call: RoutedCall,
): Promise<StoredRecord | undefined> {
  return withRecord(router, placed, call, async (record) => record);
}

export class Indexer {
  /** By index id: the error of the last pass, if it had one. */
  readonly errors: Map<number, unknown> = new Map();
  readonly #router: Router;
  readonly #indexes: () => GlobalIndex[];
  #idleRounds = 0;
  #idle: AbortController | undefined;

  /** @param indexes the maintained indexes of the cached map */
  constructor(router: Router, indexes: () => GlobalIndex[]) {
    this.#router = router;
    this.#indexes = indexes;
  }

  /**
   * Makes the indexer start its next pass soon. A router calls this just before it sends a write
   * that leaves an update for the indexer.
   */
  wake(): void {
    this.#idleRounds = 0;
    this.#idle?.abort();
    this.#idle = undefined;
  }

  /** Polls, more slowly while there is nothing to do, until the router closes. Never rejects. */
  async run(): Promise<void> {
    const { clock, signal, options } = this.#router;
    const interrupted = (): void => {};
    while (!signal.aborted) {
      this.#idle = new AbortController();
      const intervalMs = backoffMs(this.#idleRounds++, MIN_INTERVAL_MS, MAX_INTERVAL_MS);
      const idleMs = jitterMs(intervalMs - MIN_INTERVAL_MS, options.random);
      await sleep(clock, idleMs, eitherSignal(this.#idle.signal, signal)).catch(interrupted);
      await sleep(clock, MIN_INTERVAL_MS, signal).catch(interrupted);
      // Read the map, because another router may have added or dropped an index. If the map is
      // unreachable, it is safe to continue with the cached one.
      if (idleMs > 0) await this.#router.refresh(signal).catch(interrupted);
      if (signal.aborted) return;
      await Promise.all(this.#indexes().map((index) => this.#poll(index)));
    }
  }

  /**
   * Applies all pending updates of an index. After an error it continues, so that one record cannot
   * block the others, and throws the first error at the end.
   */
  async pass(index: GlobalIndex, signal: AbortSignal): Promise<void> {
    let failure: { error: unknown } | undefined;
    const onError = (error: unknown): void => {
      failure ??= { error };
    };
    for await (const markers of markerPages(
      this.#router,
      index.markerPrefix,
      { signal },
      onError,
    )) {
      await Promise.all(
        markers.map((marker) => this.#applyMarker(index, marker, signal).catch(onError)),
      );
      signal.throwIfAborted();
    }
    if (failure) throw failure.error;
  }

  async #poll(index: GlobalIndex): Promise<void> {
    const { signal, map } = this.#router;
    try {
      await this.pass(index, signal);
      this.errors.delete(index.id);
    } catch (error) {
      if (signal.aborted) return;
      this.errors.set(index.id, error);
      if (indexerFailed.hasSubscribers)
        indexerFailed.publish({ name: map.name, index: index.name, error });
    }
  }

  async #applyMarker(
    index: GlobalIndex,
    { key: placed, value }: Entry,
    signal: AbortSignal,
  ): Promise<void> {
    const { store, entryPrefix } = index;
    const userKey = this.#router.layout.userKey(placed);
    for (const left = decodeMarker(value); left.length > 0;) {
      const updates = left.splice(0, CONCURRENT_UPDATES);
      const keys = updates.map(({ indexKey }) => concat(entryPrefix, indexKey, userKey));
      const entries = await settled(
        updates.map(({ isWanted }, i) => this.acquire(store, keys[i]!, isWanted, signal)),
      );
      const pending = await this.confirm(index, placed, updates, signal);
      const done: Update[] = [];
      await settled(
        updates.map(async (update, i) => {
          const entry = entries[i];
          if (pending.includes(update)) {
            // A lost race means that another indexer has made progress on this entry.
            ((await this.write(store, entry, update.isWanted, signal)) ? done : left).push(update);
          } else if (!isLive(entry)) await this.write(store, entry, false, signal);
        }),
      );
      if (done.length > 0) await this.clear(index, placed, done, signal);
    }
    this.#idleRounds = 0;
  }

  /** Step 1. */
  async acquire(
    store: Kv,
    key: Uint8Array,
    isWanted: boolean,
    signal: AbortSignal,
  ): Promise<Entry | undefined> {
    try {
      if (isWanted) {
        const version = await store.put(key, PLACEHOLDER, { if: 'absent', signal });
        return { key, value: PLACEHOLDER, version };
      }
    } catch (error) {
      if (!hasCode(error, 'KV_CONFLICT')) throw error;
    }
    return store.get(key, { consistency: 'linearizable', signal });
  }

  /** Step 2: those of `updates` that the record still has. */
  async confirm(
    index: GlobalIndex,
    placed: Uint8Array,
    updates: readonly Update[],
    signal: AbortSignal,
  ): Promise<Update[]> {
    const current = updatesOf(index, await loadRecord(this.#router, placed, { signal }));
    return updates.filter((update) => isSame(update, current.get(update.indexKey.toHex())));
  }

  /** Step 3. Resolves to false if the entry has changed since step 1. */
  async write(
    store: Kv,
    entry: Entry | undefined,
    isWanted: boolean,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (!entry) return !isWanted;
    const options = { if: { version: entry.version }, signal };
    try {
      await (isWanted ? store.put(entry.key, LIVE, options) : store.delete(entry.key, options));
      return true;
    } catch (error) {
      if (!hasCode(error, 'KV_CONFLICT')) throw error;
      return false;
    }
  }

  /** Step 4. The record keeps the version that users see. */
  async clear(
    index: GlobalIndex,
    placed: Uint8Array,
    done: readonly Update[],
    signal: AbortSignal,
  ): Promise<void> {
    const router = this.#router;
    const call = { signal };
    const markerKey = concat(index.markerPrefix, placed);
    await withRecord(router, placed, call, async (record, route) => {
      const updates = updatesOf(index, record);
      const finished = done.filter((each) => isSame(each, updates.get(each.indexKey.toHex())));
      if (!record || finished.length === 0) return;
      for (const { indexKey } of finished) updates.delete(indexKey.toHex());
      const attachments = [
        ...record.attachments.filter(({ key }) => compare(key, markerKey) !== 0),
        ...markerOf(index, placed, [...updates.values()]),
      ];
      const next = { ...record, attachments };
      const writes = replaceRecord(router, placed, record, next, unchanged(record));
      await send(router, [route], call, (fence) => route.shard.kv.batch(writes, { fence, signal }));
    });
  }
}

function isSame(a: Update, b: Update | undefined): boolean {
  return a.stamp === b?.stamp && a.isWanted === b.isWanted;
}
