/**
 * Local indexes keep each entry in the shard of its record, as an attachment that is written, moved
 * and deleted with the record. An entry's value is normally empty. While a transaction is changing
 * the record, the value says whether only the old or only the new record has the entry.
 */

import { type Fence, KvError, MAX_PAGE_BYTES } from '@ds/kv';
import type { Committed } from '@ds/kv/internal';
import { hasCode, ShardError } from '../errors.ts';
import { type Attachment, decodeRecord, type StoredRecord } from '../format/envelope.ts';
import { compare, concat, EMPTY, showKey, startsWith, successor } from '../format/keys.ts';
import { assertReady, definitionOf, type ListedIndex } from '../index-entries/definition.ts';
import {
  encodeCursor,
  type IndexEntry,
  type IndexPage,
  type Interval,
  planQuery,
} from '../index-entries/query.ts';
import { stampPrefix } from '../index-entries/removals.ts';
import { read } from '../routing/reads.ts';
import type { Route, RoutedCall, Router } from '../routing/router.ts';
import type { Shard } from '../shards.ts';
import { readCommitted, storedIndexKeys } from './committed.ts';
import type { IndexCallOptions, IndexDriver, IndexReadOptions, IndexReport } from './lifecycle.ts';
import { PAGE_RECORDS, recordPages, settled, withRecord } from './records.ts';
import { entryPrefix, gather, type Hit } from './scatter.ts';
import { checkUniqueWrite, duplicates } from './unique.ts';

const MAX_REPORTED_KEYS = 100;
const SIDES = { before: Uint8Array.of(1), after: Uint8Array.of(2) };

export class LocalIndexes implements IndexDriver {
  /** The ids of the transactions that may add keys to unique indexes through this router. */
  readonly admitted: Set<string> = new Set();
  readonly #router: Router;

  /** Joins the router's write path. */
  constructor(router: Router) {
    this.#router = router;
    router.attachers.push((change) =>
      change.map.indexes.flatMap((index) => {
        if (index.scope !== 'local') return [];
        checkUniqueWrite(router, index, change, this.admitted);
        return this.entriesOf(index, change.key, change.value);
      }),
    );
  }

  /** The entries that a record must have. */
  entriesOf(index: ListedIndex, key: Uint8Array, value: Uint8Array | undefined): Attachment[] {
    if (!value || index.state === 'dropping') return [];
    const { options, limits } = this.#router;
    const prefix = entryPrefix(index);
    const definition = definitionOf(options.definitions, index.name);
    const indexKeys = storedIndexKeys(index.name, definition, value, key);
    return [...indexKeys.values()].map(({ indexKey, side }) => {
      const entryKey = concat(prefix, indexKey, key);
      if (entryKey.length <= limits.maxKeyBytes)
        return { key: entryKey, value: side ? SIDES[side] : EMPTY };
      const message = `the entry of index '${index.name}' for key ${showKey(key)} has ${entryKey.length} bytes, over maxKeyBytes of ${limits.maxKeyBytes}; shorten the index key`;
      throw new KvError('KV_TOO_LARGE', message, { key });
    });
  }

  sweep(index: ListedIndex, record: StoredRecord): Attachment[] | undefined {
    const prefix = entryPrefix(index);
    const others = record.attachments.filter(({ key }) => !startsWith(key, prefix));
    const isIndexed = others.length < record.attachments.length;
    if (index.state === 'dropping') return isIndexed ? others : undefined;
    const entries = isIndexed ? [] : this.#expected(index, record);
    return entries.length > 0 ? [...others, ...entries] : undefined;
  }

  async finish(index: ListedIndex, call: IndexCallOptions): Promise<void> {
    if (index.state === 'dropping') {
      // No record names these keys any more, and the index's id is never used again.
      await this.#deleteAll(entryPrefix(index), call);
      return this.#deleteAll(stampPrefix(index.id), call);
    }
    for await (const [first, second] of duplicates(this.#router, index, call)) {
      const message = `${showKey(first)} and ${showKey(second)} share a key of the unique index '${index.name}'; change or delete one of them, and build again`;
      throw new ShardError('SHARD_INDEX_DUPLICATE', message);
    }
  }

  async #deleteAll(prefix: Uint8Array, { signal }: IndexCallOptions): Promise<void> {
    const router = this.#router;
    const bounds = { prefix, limit: PAGE_RECORDS };
    await router.run({ signal }, async () => {
      for (const id of new Set(router.map.ranges.map(({ shard }) => shard))) {
        const { kv } = await router.shard(id);
        for (let more = true; more;) {
          const page = await kv.range(bounds, { signal });
          await settled(page.entries.map(({ key }) => kv.delete(key, { signal })));
          more = page.more;
        }
      }
    });
  }

  async query(index: ListedIndex, interval: Interval, call: IndexReadOptions): Promise<IndexPage> {
    const router = this.#router;
    const { limit, reverse } = interval;
    const entries: IndexEntry[] = [];
    let bytes = 0;
    for (let rest = interval; compare(rest.gte, rest.lt) < 0;) {
      // One entry more than needed decides whether there is another page.
      const needed = limit - entries.length;
      const hits = await gather(router, index, { ...rest, limit: needed + 1 }, call);
      for (let at = 0; at < Math.min(hits.length, needed); at += PAGE_RECORDS) {
        const group = hits.slice(at, Math.min(at + PAGE_RECORDS, needed));
        const records = await settled(
          group.map(({ placed }) => readCommitted(router, placed, call)),
        );
        assertReady(router.map, index);
        for (const [i, hit] of group.entries()) {
          const record = records[i];
          // The record may have changed since its entry was read.
          if (!record?.value || !hasCommitted(record, hit.entryKey)) continue;
          entries.push({
            key: hit.key.slice(),
            value: record.value,
            version: record.version,
            indexKey: hit.indexKey,
          });
          bytes += hit.key.length + record.value.length;
          if (hit !== hits.at(-1) && (entries.length === limit || bytes >= MAX_PAGE_BYTES)) {
            return { entries, cursor: encodeCursor(index.name, reverse, hit.position, index.id) };
          }
        }
      }
      if (hits.length <= needed) break;
      const { position } = hits[needed - 1]!;
      rest = reverse ? { ...rest, lt: position } : { ...rest, gte: successor(position) };
    }
    return { entries };
  }

  /**
   * Compares the index with the records. To rule out a concurrent write, it confirms each mismatch
   * by reading the entry conditional on the record's version, or the record conditional on the
   * entry's version.
   */
  async verify(index: ListedIndex, call: IndexCallOptions): Promise<IndexReport> {
    const router = this.#router;
    const counts = { records: 0, entries: 0, missing: 0, extra: 0 };
    const keys = new Map<string, Uint8Array>();
    const report = (kind: 'missing' | 'extra', count: number, key: Uint8Array): void => {
      counts[kind] += count;
      if (count > 0 && keys.size < MAX_REPORTED_KEYS) keys.set(key.toHex(), key.slice());
    };
    for await (const { shard, records } of recordPages(router, call)) {
      const live = records.filter(({ value }) => value);
      const missing = await settled(
        live.map((record) => this.#countMissing(index, { shard, record }, call)),
      );
      counts.records += live.length;
      for (const [i, { key }] of live.entries())
        report('missing', missing[i]!, router.layout.userKey(key));
    }
    for (let rest = planQuery(index.name, { limit: PAGE_RECORDS }); ;) {
      const hits = await gather(router, index, rest, call);
      const extra = await settled(hits.map((hit) => this.#isExtra(index, hit, call)));
      counts.entries += hits.length;
      for (const [i, { key }] of hits.entries()) report('extra', Number(extra[i]), key);
      if (hits.length < rest.limit) break;
      rest = { ...rest, gte: successor(hits.at(-1)!.position) };
    }
    let shared = 0;
    for await (const [, key] of duplicates(router, index, call)) {
      shared += 1;
      if (keys.size < MAX_REPORTED_KEYS) keys.set(key.toHex(), key.slice());
    }
    assertReady(router.map, index);
    return {
      ok: counts.missing + counts.extra + shared === 0,
      ...counts,
      ...(definitionOf(router.options.definitions, index.name).unique && { duplicates: shared }),
      keys: [...keys.values()],
    };
  }

  /** A record names its entries, so this needs no read. */
  async differs(index: ListedIndex, record: StoredRecord): Promise<boolean> {
    const prefix = entryPrefix(index);
    const stored = record.attachments.filter(({ key }) => startsWith(key, prefix));
    try {
      const expected = this.#expected(index, record);
      return expected.length !== stored.length || expected.some(({ key }) => !has(stored, key));
    } catch (error) {
      // The function that built the index has accepted every record.
      if (hasCode(error, 'KV_INVALID_VALUE', 'KV_TOO_LARGE')) return true;
      throw error;
    }
  }

  #countMissing(
    index: ListedIndex,
    scanned: { shard: Shard; record: StoredRecord },
    call: RoutedCall,
  ): Promise<number> {
    // The entries that may be missing. Each retry only removes entries from this list, so the check
    // ends even if the record keeps changing.
    let suspects = this.#expected(index, scanned.record);
    const count = async (record: StoredRecord | undefined, route: Route): Promise<number> => {
      if (!record) return 0;
      const expected = record === scanned.record ? suspects : this.#expected(index, record);
      suspects = suspects.filter(({ key }) => has(expected, key));
      for (const fence of [[], [{ key: record.key, version: record.storedVersion }]]) {
        const stored = await settled(suspects.map(({ key }) => this.#get(route, key, call, fence)));
        suspects = suspects.filter(({ key }, i) => !stored[i] || !has(record.attachments, key));
      }
      return suspects.length;
    };
    return withRecord(this.#router, scanned.record.key, call, count, scanned);
  }

  #isExtra(index: ListedIndex, { entryKey, placed }: Hit, call: RoutedCall): Promise<boolean> {
    return withRecord(this.#router, placed, call, async (record, route) => {
      if (record && has(this.#expected(index, record), entryKey)) return false;
      const entry = await this.#get(route, entryKey, call);
      if (!entry) return false;
      const now = await this.#get(route, placed, call, [{ key: entryKey, version: entry.version }]);
      return !now || !has(this.#expected(index, decodeRecord(route.shard, now)), entryKey);
    });
  }

  #expected(index: ListedIndex, { key, value }: StoredRecord): Attachment[] {
    return this.entriesOf(index, this.#router.layout.userKey(key), value);
  }

  #get(route: Route, key: Uint8Array, call: RoutedCall, fence?: readonly Fence[]) {
    return read(this.#router, [route], call, (options) => route.shard.kv.get(key, options), fence);
  }
}

function hasCommitted({ source, side }: Committed<StoredRecord>, entryKey: Uint8Array): boolean {
  const entry = source.attachments.find(({ key }) => compare(key, entryKey) === 0);
  return !!entry && (!side || entry.value.length === 0 || entry.value[0] === SIDES[side][0]);
}

function has(attachments: readonly Attachment[], entryKey: Uint8Array): boolean {
  return attachments.some(({ key }) => compare(key, entryKey) === 0);
}
