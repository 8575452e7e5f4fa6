/** Reads stored items, wherever they are. It follows reconfigurations, and waits for locks. */
import { orAborted } from '@ds/internal';
import type { Layout } from '../format/config.ts';
import { decodeItem, type Item } from '../format/items.ts';
import { after, type Key, type Span } from '../format/keys.ts';
import type { Finding, Level, ScanRequest } from '../format/messages.ts';
import type { Check } from '../format/operations.ts';
import { type ShardSpan, shardOf } from '../format/placement.ts';
import { isOfIndex } from '../indexes/retired.ts';
import type { Call, Router } from './router.ts';
import { PermissionDenied } from './shard-link.ts';

export interface Found {
  readonly item: Item | undefined;
  /** Every later write of the key gets a higher version. */
  readonly sequence: number;
  /** The clock of the replica that answered. */
  readonly nowMs: number;
}

export interface Row {
  readonly key: Key;
  readonly item: Item;
  readonly nowMs: number;
}

/** All that one shard held in a span at one instant. */
export interface Page extends ShardSpan {
  readonly rows: readonly Row[];
  readonly sequence: number;
}

export interface Scan {
  /** Splits the range into the parts that each shard holds under `layout`. */
  readonly spans: (layout: Layout) => readonly ShardSpan[];
  readonly limit: number;
  readonly reverse: boolean;
  /** The scan ends with the row that reaches this size. */
  readonly maxBytes?: number;
  /** Filters the rows. Rejected rows count towards neither `limit` nor `maxBytes`. @default all */
  readonly accepts?: (row: Row) => boolean;
}

export interface Scanned {
  readonly rows: Row[];
  /** False if the range certainly has no further row. */
  readonly mayContinue: boolean;
  /** The pages that were fetched. On every shard, they cover the range up to the last row. */
  readonly pages: readonly Page[];
  readonly layoutEpoch: number;
}

interface Cursor {
  readonly shard: number;
  /** What is left to fetch. */
  unread: Span | undefined;
  rows: readonly Row[];
  position: number;
}

const MAX_PAGE_ROWS = 10_000;

export class ItemReader {
  readonly #router: Router;

  constructor(router: Router) {
    this.#router = router;
  }

  async get(key: Key, level: Level, call: Call): Promise<Found> {
    const router = this.#router;
    for (let round = 0; ; round += 1) {
      const { config } = router;
      const shard = shardOf(config.layout, key);
      let finding = await this.#find(shard, key, level, call);
      if (finding.type === 'locked') finding = await this.#whenUnlocked(shard, key, level, call);
      const { type, stored, sequence, nowMs } = finding;
      if (type === 'item') {
        return { item: stored.length === 0 ? undefined : decodeItem(stored), sequence, nowMs };
      }
      await router.reroute(shard, config, round, call);
    }
  }

  /** Merges the shards in key order. It starts again if the layout changes meanwhile. */
  async scan(scan: Scan, level: Level, call: Call): Promise<Scanned> {
    const router = this.#router;
    for (let round = 0; ; round += 1) {
      const { config } = router;
      try {
        const result = await this.#merge(scan, config.layout, level, call);
        if (typeof result !== 'number') return result;
        await router.reroute(result, config, round, call);
      } catch (error) {
        // A token with a limited prefix is denied the entries of an index that has been replaced.
        const isDenied = error instanceof PermissionDenied;
        if (!isDenied || !scan.spans(config.layout).some(isOfIndex)) throw error;
        await orAborted(router.describe(0), call.signal);
        if (router.config === config) throw error;
      }
    }
  }

  /** Undefined if the shard has another layout, or lacks the index. */
  async page(
    shard: number,
    request: ScanRequest,
    level: Level,
    call: Call,
  ): Promise<{ page: Page; unread: Span | undefined } | undefined> {
    let finding = await this.#find(shard, request, level, call);
    if (finding.type === 'locked') finding = await this.#whenUnlocked(shard, request, level, call);
    if (finding.type !== 'page') return undefined;
    const { last, sequence, nowMs } = finding;
    const rows = finding.rows.map(({ key, stored }) => ({ key, item: decodeItem(stored), nowMs }));
    const { lower, upper, reverse } = request;
    if (last === '') return { page: { shard, lower, upper, rows, sequence }, unread: undefined };
    const middle = reverse ? last : after(last);
    const [low, high] = [
      { lower, upper: middle },
      { lower: middle, upper },
    ];
    const [read, unread] = reverse ? [high, low] : [low, high];
    return { page: { shard, lower: read.lower, upper: read.upper, rows, sequence }, unread };
  }

  /**
   * Runs the scan under one layout. If a shard refuses its request, returns that shard's number.
   */
  async #merge(scan: Scan, layout: Layout, level: Level, call: Call): Promise<Scanned | number> {
    const { limit, reverse, maxBytes = Infinity, accepts } = scan;
    const spans = scan.spans(layout);
    const all = spans.map(
      ({ shard, ...unread }): Cursor => ({ shard, unread, rows: [], position: 0 }),
    );
    // Disjoint spans are read one after another, and others side by side.
    const areDisjoint = spans.length > 1 && spans[0]!.upper <= spans[1]!.lower;
    if (reverse) all.reverse();
    const rows: Row[] = [];
    const pages: Page[] = [];
    let bytes = 0;
    let cursors = all.filter(hasMore);
    for (let fetches = 0; cursors.length > 0 && rows.length < limit && bytes < maxBytes;) {
      const active = areDisjoint ? cursors.slice(0, 1) : cursors;
      const empty = active.filter(({ rows: buffered, position }) => position === buffered.length);
      if (empty.length > 0) {
        // Ask each shard for its share of the missing rows, plus a margin for uneven hashing. The
        // size grows with each fetch, in case `accepts` rejects many rows.
        const share = (limit - rows.length) / active.length;
        const slack = active.length === 1 ? 0 : 2 * Math.sqrt(share);
        const size = Math.min(MAX_PAGE_ROWS, Math.ceil(share + slack) + fetches ** 2);
        fetches += 1;
        const request = { layoutEpoch: layout.epoch, limit: size, reverse };
        const fetched = await Promise.all(
          empty.map(({ shard, unread }) =>
            this.page(shard, { ...unread!, ...request }, level, call),
          ),
        );
        for (const [position, cursor] of empty.entries()) {
          const result = fetched[position];
          if (result === undefined) return cursor.shard;
          pages.push(result.page);
          Object.assign(cursor, { unread: result.unread, rows: result.page.rows, position: 0 });
        }
        cursors = cursors.filter(hasMore);
        continue;
      }
      const next = active.reduce((a, b) => (headOf(a).key < headOf(b).key === reverse ? b : a));
      const row = headOf(next);
      next.position += 1;
      if (!hasMore(next)) cursors = cursors.filter(hasMore);
      if (accepts && !accepts(row)) continue;
      rows.push(row);
      bytes += row.key.length + row.item.value.length;
    }
    return { rows, mayContinue: cursors.length > 0, pages, layoutEpoch: layout.epoch };
  }

  #find(shard: number, target: Key | ScanRequest, level: Level, call: Call): Promise<Finding> {
    const { batcher, reads } = this.#router.route(shard);
    batcher.unlock(target);
    if (call.bookmark) return this.#findAlone(shard, target, level, call);
    return orAborted(reads.read(target, level), call.signal);
  }

  async #findAlone(shard: number, target: Key | ScanRequest, level: Level, call: Call) {
    const router = this.#router;
    const { bookmark, signal } = call;
    const seen = bookmark && router.seenOf(bookmark, shard);
    const reading = router.route(shard).reads.readAlone(target, level, seen);
    const { finding, progress } = await orAborted(reading, signal);
    if (bookmark) router.advance(bookmark, shard, progress);
    return finding;
  }

  async #whenUnlocked(shard: number, target: Key | ScanRequest, level: Level, call: Call) {
    for (;;) {
      this.#router.checkTime(call, 'a transaction that locks the key is waiting for another shard');
      const finding = await this.#findAlone(shard, target, level, call);
      if (finding.type !== 'locked') return finding;
    }
  }
}

/**
 * Returns a check that passes while `key` is unchanged since the read. An absent key has no
 * version, so its check carries the shard's sequence number at the time of the read.
 */
export function checkOfRead(key: Key, { item, sequence }: Found): Check {
  return { key, type: item ? 'version' : 'absent', version: item?.version ?? sequence };
}

function hasMore({ unread, rows, position }: Cursor): boolean {
  return position < rows.length || (unread !== undefined && unread.lower < unread.upper);
}

function headOf({ rows, position }: Cursor): Row {
  return rows[position]!;
}
