/** Global indexes: entries in another `Kv`, ordered by index key and updated asynchronously. */
import { eitherSignal } from '@ds/internal';
import { type Entry, MAX_PAGE_BYTES, scan } from '@ds/kv';
import { type Attachment, corrupt, type StoredRecord } from '../../format/envelope.ts';
import { concat, startsWith, successor } from '../../format/keys.ts';
import { assertReady, definitionOf, type ListedIndex } from '../../index-entries/definition.ts';
import { decodeIndexKey } from '../../index-entries/encoding.ts';
import {
  encodeCursor,
  type IndexEntry,
  type IndexPage,
  type Interval,
} from '../../index-entries/query.ts';
import type { RoutedCall, Router } from '../../routing/router.ts';
import { readCommitted } from '../committed.ts';
import type { IndexCallOptions, IndexDriver, IndexReadOptions, IndexReport } from '../lifecycle.ts';
import { PAGE_RECORDS, recordPages, settled } from '../records.ts';
import { Indexer, isLive, loadRecord, markerPages } from './indexer.ts';
import {
  decodeMarker,
  type GlobalIndex,
  globalIndex,
  markerPrefixOf,
  nextMarker,
  storedKeys,
  updatesOf,
} from './marker.ts';

const MAX_REPORTED_KEYS = 100;

/** How far a global index is behind its records. */
export interface IndexLag {
  /** The records with pending entries. 0: the index has every write acknowledged before the call. */
  readonly records: number;
  /**
   * How long the oldest update has been waiting to reach the index. It is the difference between
   * the wall clocks of that update's writer and this router, so clock skew distorts it.
   */
  readonly ageMs: number;
  /** The error of the last pass of this router's indexer, if it had one. */
  readonly error?: unknown;
}

export class GlobalIndexes implements IndexDriver {
  readonly #router: Router;
  readonly #indexer: Indexer;

  /** Joins the router's write path, and starts an indexer if a global index is defined. */
  constructor(router: Router) {
    const { definitions } = router.options;
    const isMaintained = ({ scope, state }: ListedIndex) =>
      scope === 'global' && state !== 'dropping';
    this.#router = router;
    this.#indexer = new Indexer(router, () =>
      router.map.indexes
        .filter((each) => isMaintained(each) && definitions.get(each.name)?.store)
        .map((each) => this.#resolve(each)),
    );
    router.attachers.push((change) => {
      const markers = change.map.indexes
        .filter(isMaintained)
        .flatMap((each) =>
          nextMarker(router, this.#resolve(each), each.state === 'building', change),
        );
      if (markers.length > 0) this.#indexer.wake();
      return markers;
    });
    if (![...definitions.values()].some(({ store }) => store)) return;
    const running = this.#indexer.run();
    router.onClose.push(() => running);
  }

  sweep(listed: ListedIndex, record: StoredRecord): Attachment[] | undefined {
    const prefix = markerPrefixOf(listed);
    const others = record.attachments.filter(({ key }) => !startsWith(key, prefix));
    if (listed.state === 'dropping')
      return others.length < record.attachments.length ? others : undefined;
    const { key: placed, value } = record;
    const change = { key: this.#router.layout.userKey(placed), placed, value, previous: record };
    const marker = nextMarker(this.#router, this.#resolve(listed), true, change);
    if (marker.length === 0) return undefined;
    this.#indexer.wake();
    return [...others, ...marker];
  }

  /**
   * Ends a build by applying all pending updates to the index store. Ends a drop by deleting all
   * entries, provided that this router's definition names the store that holds them.
   */
  async finish(listed: ListedIndex, call: IndexCallOptions): Promise<void> {
    const signal = eitherSignal(call.signal, this.#router.signal);
    if (listed.state !== 'dropping') {
      await this.#indexer.pass(this.#resolve(listed), signal);
      return this.#deleteOrphans(this.#resolve(listed), signal);
    }
    if (!this.#router.options.definitions.get(listed.name)?.store) return;
    const { store, entryPrefix: prefix } = this.#resolve(listed);
    for (let more = true; more;) {
      const page = await store.range(
        { prefix, limit: PAGE_RECORDS },
        { consistency: 'linearizable', signal },
      );
      await settled(page.entries.map(({ key }) => store.delete(key, { signal })));
      more = page.more;
    }
  }

  /**
   * Reads a page of a global index. Each entry is checked against its record, so an index that lags
   * can omit a record, but never returns one that does not match.
   */
  async query(listed: ListedIndex, interval: Interval, call: IndexReadOptions): Promise<IndexPage> {
    const index = this.#resolve(listed);
    const { store, entryPrefix } = index;
    const { limit, reverse } = interval;
    const isStale = call.consistency === 'stale' && store.guarantees.reads.includes('stale');
    const options = {
      consistency: isStale ? 'stale' : 'linearizable',
      signal: call.signal,
    } as const;
    let gte = concat(entryPrefix, interval.gte);
    let lt = concat(entryPrefix, interval.lt);
    const entries: IndexEntry[] = [];
    let bytes = 0;
    for (;;) {
      const size = Math.min(limit - entries.length, PAGE_RECORDS);
      const page = await store.range({ gte, lt, reverse, limit: size }, options);
      const hits = await settled(
        page.entries.filter(isLive).map((each) => this.#lookUp(index, each, call, readCommitted)),
      );
      // Check that the index is not being dropped. If records were read, the cached map is good
      // enough, because the shards would have rejected those reads after a drop began. Otherwise
      // read the map again, unless the query allows stale results.
      assertReady(
        hits.length > 0 || isStale ? this.#router.map : await this.#router.refresh(call.signal),
        listed,
      );
      for (const { entry, id, indexKey, key, record } of hits) {
        if (!record?.value || !storedKeys(index, record.value, key).has(id)) continue;
        entries.push({ key, value: record.value, version: record.version, indexKey });
        bytes += key.length + record.value.length;
        const isLast = !page.more && entry === hits.at(-1)!.entry;
        if (!isLast && (entries.length === limit || bytes >= MAX_PAGE_BYTES)) {
          return {
            entries,
            cursor: encodeCursor(
              index.name,
              reverse,
              entry.key.subarray(entryPrefix.length),
              index.id,
            ),
          };
        }
      }
      if (!page.more) return { entries };
      if (reverse) lt = page.entries.at(-1)!.key;
      else gte = successor(page.entries.at(-1)!.key);
    }
  }

  /**
   * Compares the index with the records. An entry whose update is still pending is neither missing
   * nor extra. A mismatch is reported only if the record or entry that was read first is still
   * unchanged afterwards, so concurrent writes cause no false report.
   */
  async verify(listed: ListedIndex, call: IndexCallOptions): Promise<IndexReport> {
    const router = this.#router;
    const index = this.#resolve(listed);
    const { store, entryPrefix: prefix } = index;
    const options = { consistency: 'linearizable', signal: call.signal } as const;
    const counts = { records: 0, entries: 0, missing: 0, extra: 0 };
    const keys = new Map<string, Uint8Array>();
    const report = (kind: 'missing' | 'extra', key: Uint8Array): void => {
      counts[kind] += 1;
      if (keys.size < MAX_REPORTED_KEYS) keys.set(key.toHex(), key.slice());
    };
    const checkRecord = async (scanned: StoredRecord): Promise<void> => {
      for (let left = await this.#countMissing(index, scanned, call); left > 0; left -= 1) {
        report('missing', router.layout.userKey(scanned.key));
      }
    };
    const checkEntry = async (entry: Entry): Promise<void> => {
      const key = await this.#orphanedKey(index, entry, call);
      if (!key) return;
      if ((await store.get(entry.key, options))?.version === entry.version) report('extra', key);
    };
    for await (const { records } of recordPages(router, call)) {
      counts.records += records.filter(({ value }) => value).length;
      await settled(records.map(checkRecord));
    }
    const group: Entry[] = [];
    for await (const entry of scan(store, { prefix }, options)) {
      if (!isLive(entry)) continue;
      counts.entries += 1;
      if (group.push(entry) === PAGE_RECORDS) await settled(group.splice(0).map(checkEntry));
    }
    await settled(group.map(checkEntry));
    assertReady(await router.refresh(call.signal), listed);
    return { ok: counts.missing + counts.extra === 0, ...counts, keys: [...keys.values()] };
  }

  /** Extra entries are not looked for, because a query checks each entry against its record. */
  async differs(
    listed: ListedIndex,
    record: StoredRecord,
    call: IndexCallOptions,
  ): Promise<boolean> {
    return (await this.#countMissing(this.#resolve(listed), record, call)) > 0;
  }

  async #countMissing(
    index: GlobalIndex,
    scanned: StoredRecord,
    call: IndexCallOptions,
  ): Promise<number> {
    const options = { consistency: 'linearizable', signal: call.signal } as const;
    const key = this.#router.layout.userKey(scanned.key);
    const pending = updatesOf(index, scanned);
    let missing = 0;
    for (const [id, indexKey] of storedKeys(index, scanned.value, key)) {
      if (pending.has(id)) continue;
      if (isLive(await index.store.get(concat(index.entryPrefix, indexKey, key), options)))
        continue;
      const now = await loadRecord(this.#router, scanned.key, call);
      if (now?.version === scanned.version) missing += 1;
    }
    return missing;
  }

  async lag(listed: ListedIndex, call: IndexCallOptions): Promise<IndexLag> {
    let records = 0;
    let oldestMs = Number.POSITIVE_INFINITY;
    for await (const markers of markerPages(this.#router, markerPrefixOf(listed), call)) {
      records += markers.length;
      for (const { sinceMs } of markers.flatMap(({ value }) => decodeMarker(value))) {
        oldestMs = Math.min(oldestMs, sinceMs);
      }
    }
    const error = this.#indexer.errors.get(listed.id);
    const ageMs = Math.max(0, this.#router.clock.now() - oldestMs);
    return { records, ageMs, ...(error !== undefined && { error }) };
  }

  /**
   * Deletes the entries that no record accounts for, at the end of a build.
   *
   * Until the build has rewritten every ownership key, a router that does not know of the index can
   * overwrite a record that is already indexed. It leaves no marker, so the old entries would stay.
   * They are deleted by steps 1 to 3 of indexer.ts. Placeholders are deleted too, so that a stalled
   * indexer cannot turn them into entries.
   */
  async #deleteOrphans(index: GlobalIndex, signal: AbortSignal): Promise<void> {
    const { store, entryPrefix: prefix } = index;
    const options = { consistency: 'linearizable', signal } as const;
    const deleteIfOrphaned = async (scanned: Entry): Promise<void> => {
      let entry: Entry | undefined = scanned;
      while (entry && (await this.#orphanedKey(index, entry, { signal }))) {
        if (await this.#indexer.write(store, entry, false, signal)) return;
        entry = await store.get(scanned.key, options);
      }
    };
    const group: Entry[] = [];
    for await (const entry of scan(store, { prefix }, options)) {
      if (group.push(entry) === PAGE_RECORDS) await settled(group.splice(0).map(deleteIfOrphaned));
    }
    await settled(group.map(deleteIfOrphaned));
  }

  /**
   * Returns the record key that `entry` points to, if the entry should not exist: the record does
   * not have that index key, and has no pending update for it. Otherwise returns undefined.
   */
  async #orphanedKey(
    index: GlobalIndex,
    entry: Entry,
    call: RoutedCall,
  ): Promise<Uint8Array | undefined> {
    const { id, key, record } = await this.#lookUp(index, entry, call, loadRecord);
    const isKnown =
      storedKeys(index, record?.value, key).has(id) || updatesOf(index, record).has(id);
    return isKnown ? undefined : key;
  }

  #resolve(listed: ListedIndex): GlobalIndex {
    const { map, options } = this.#router;
    return globalIndex(map, listed, definitionOf(options.definitions, listed.name));
  }

  /** Decodes an entry, and reads its record with `load`. */
  async #lookUp<Loaded>(
    index: GlobalIndex,
    entry: Entry,
    call: RoutedCall,
    load: (router: Router, placed: Uint8Array, call: RoutedCall) => Promise<Loaded>,
  ) {
    const { parts: indexKey, rest } = decodePosition(entry.key, index.entryPrefix.length);
    const id = entry.key.subarray(index.entryPrefix.length, entry.key.length - rest.length).toHex();
    const key = rest.slice();
    const record = await load(this.#router, this.#router.layout.place(key), call);
    return { entry, id, indexKey, key, record };
  }
}

function decodePosition(key: Uint8Array, start: number): ReturnType<typeof decodeIndexKey> {
  try {
    return decodeIndexKey(key, start);
  } catch (cause) {
    throw corrupt('an index entry', cause);
  }
}
