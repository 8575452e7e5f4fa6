/**
 * The change feed: every committed change of a store, in the order of each key, from a position
 * that the consumer keeps. A position is the epoch of a layout, and an offset in the change log of
 * each of its shards.
 *
 * At a cutover every shard logs the new layout. The feed reads no shard beyond that record until it
 * has reached it on all, so a key's changes on its former shard precede those on its new one. The
 * copies of a move are not logged.
 *
 * A feed without a position first takes the ends of the logs, and then lists the store. So a change
 * during the listing may be seen twice, but is never missed.
 *
 * A consumer learns positions only from events. While all changes are outside its prefix, its last
 * position would fall behind the retention, so the feed repeats `current` with a newer one.
 */
import { sleep } from '@ds/clock';
import { byteString, eitherSignal, fromBase64, orAborted, toBase64Url } from '@ds/internal';
import { KvError, MAX_PAGE_BYTES } from '@ds/kv';
import { RaftStoreError } from '../errors.ts';
import { decode, encode, NOTHING, textOf } from '../format/codec.ts';
import { checkLayout, type Layout } from '../format/config.ts';
import { decodeItem, entryOf, type Item, type LoggedChange } from '../format/items.ts';
import {
  after,
  bytesOf,
  contains,
  type Key,
  restOf,
  SPACE,
  type Span,
  spanOf,
  userKeyOf,
} from '../format/keys.ts';
import { type ChangePage, readChangePage } from '../format/messages.ts';
import { shardSpansOf } from '../format/placement.ts';
import { type CommittedReader, isReserved } from './committed-reader.ts';
import { mergeStreams } from './merge-streams.ts';
import type { Router } from './router.ts';
import { ShardRemoved } from './shard-link.ts';

export interface FeedRequest {
  readonly after: string | undefined;
  readonly startsNow: boolean;
  /** Whether the feed yields `current` when it has caught up, and to renew a quiet position. */
  readonly reportsCurrent?: boolean;
  readonly prefix: Uint8Array;
  readonly signal: AbortSignal;
}

export type FeedEvent = { readonly position: string } & (
  | ({ readonly type: 'put' } & ReturnType<typeof entryOf>)
  | { readonly type: 'delete'; readonly key: Uint8Array }
  | { readonly type: 'current' }
);

interface Position {
  readonly feedEpoch: number;
  layoutEpoch: number;
  offsets: number[];
  /** The next key to list; undefined once the listing is complete. */
  listFrom: Key | undefined;
}

const POSITION_VERSION = 1;
const POLL_MS = 1_000;
/**
 * Each request makes the shard's leader confirm its leadership with a round of heartbeats. A feed
 * that has caught up therefore pauses between requests, for this long per shard of the store.
 */
const INTERVAL_MS_PER_SHARD = 10;
const MAX_INTERVAL_MS = 100;
/**
 * While a feed has no changes to yield, it reports a newer position ten times per retention period,
 * and at least this often.
 */
const MAX_RENEWAL_MS = 10_000;
/** The pages of a listing double in size, because the first ones run code that is not optimized yet. */
const MIN_LISTING_ROWS = 125;
const MAX_LISTING_ROWS = 1_000;
/** An offset for which no log has changes. */
const PAST_THE_END = Number.MAX_SAFE_INTEGER;

/**
 * @param awaitsResolutions whether the log's end must follow every acknowledged transaction
 * @param prefix the keys that the caller follows. It filters nothing: a member only checks that the
 *   caller's token may read some of them.
 */
export async function fetchChanges(
  router: Router,
  shard: number,
  offset: number,
  waitMs: number,
  awaitsResolutions = false,
  prefix: Uint8Array = NOTHING,
): Promise<ChangePage> {
  const body = encode((out) => {
    out.integer(offset);
    out.integer(waitMs);
    out.integer(router.network.maxBytes);
    out.byte(Number(awaitsResolutions));
    out.bytes(prefix);
  }, undefined);
  const { link } = router.route(shard);
  return decode(readChangePage, await link.request('changes', body, router.begin().deadlineMs));
}

export class ChangeFeed {
  readonly #router: Router;
  readonly #reader: CommittedReader;
  readonly #request: FeedRequest;
  readonly #span: Span;
  readonly #signal: AbortSignal;
  #position!: Position;
  /** Whether `current` is due once every log has been read to the end that it first showed. */
  #isCatchingUp = false;
  /** When the feed first moved beyond the last position that it gave to the consumer. */
  #unreportedSinceMs: number | undefined;

  constructor(router: Router, reader: CommittedReader, request: FeedRequest) {
    this.#router = router;
    this.#reader = reader;
    this.#request = request;
    this.#span = spanOf(SPACE.data + byteString(request.prefix));
    this.#signal = eitherSignal(request.signal, router.closed);
  }

  async *events(): AsyncGenerator<FeedEvent> {
    const { after: text, startsNow } = this.#request;
    this.#position =
      text === undefined ? await this.#patiently(() => this.#ends(startsNow)) : this.#parse(text);
    const isListing = this.#position.listFrom !== undefined;
    if (isListing) yield* this.#listing();
    this.#isCatchingUp = text !== undefined && this.#request.reportsCurrent === true;
    if (!this.#isCatchingUp && (isListing || text === undefined))
      yield { type: 'current', position: this.#text() };
    for (;;) {
      // A process that has not heard of a layout would take its new shards for removed ones.
      if (this.#router.config.layout.epoch < this.#position.layoutEpoch) {
        await this.#patiently(() => orAborted(this.#router.describe(0), this.#signal));
      }
      const layout = yield* this.#untilCutover();
      const { offsets } = this.#position;
      this.#unreportedSinceMs ??= this.#router.clock.monotonic();
      this.#position.layoutEpoch = layout.epoch;
      this.#position.offsets = Array.from(
        { length: layout.shards },
        (_, shard) => offsets[shard] ?? layout.logOffsets[shard] ?? 0,
      );
    }
  }

  /** The ends of the logs, at a moment when all shards have one layout. */
  async #ends(startsNow: boolean): Promise<Position> {
    const router = this.#router;
    for (let round = 0; ; round += 1) {
      await orAborted(router.describe(0), this.#signal);
      const { layout, feed } = router.config;
      if (feed === undefined) throw this.#isOff();
      const shards = Array.from({ length: layout.shards }, async (_, shard) => {
        // A transaction that is acknowledged but unresolved would appear as a later change.
        await fetchChanges(router, shard, PAST_THE_END, 0, true, this.#request.prefix);
        return router.describe(shard);
      });
      const described = await orAborted(Promise.all(shards), this.#signal);
      const agree = described.every(
        ({ config }) => config?.layout.epoch === layout.epoch && config.feed?.epoch === feed.epoch,
      );
      const offsets = described.map(({ logEnd }) => logEnd);
      const listFrom = startsNow ? undefined : this.#span.lower;
      if (agree) return { feedEpoch: feed.epoch, layoutEpoch: layout.epoch, offsets, listFrom };
      await router.backOff(round, { signal: this.#signal });
    }
  }

  async *#listing(): AsyncGenerator<FeedEvent> {
    const position = this.#position;
    let limit = MIN_LISTING_ROWS;
    while (position.listFrom !== undefined) {
      const span = restOf(this.#span, position.listFrom);
      const spans = (layout: Layout) => shardSpansOf(layout, span);
      const scan = { spans, limit, reverse: false, maxBytes: MAX_PAGE_BYTES };
      const { rows, mayContinue } = await this.#patiently(() =>
        this.#reader.scan(scan, 'linearizable', this.#router.begin(this.#signal)),
      );
      for (const { key, item } of rows) {
        position.listFrom = after(key);
        yield this.#eventOf(key, item);
      }
      if (!mayContinue) position.listFrom = undefined;
      limit = Math.min(2 * limit, MAX_LISTING_ROWS);
    }
  }

  /** Yields the changes of one layout, and returns the next. */
  async *#untilCutover(): AsyncGenerator<FeedEvent, Layout> {
    const { offsets } = this.#position;
    const streams = offsets.map((_, shard) => (stop: AbortSignal) => this.#log(shard, stop));
    let left = offsets.length;
    const behind = new Set(offsets.keys());
    for await (const { shard, changes, isAtEnd } of mergeStreams(streams, this.#signal)) {
      const nowMs = this.#router.clock.monotonic();
      for (const { key, stored } of changes) {
        const layout = this.#nextLayoutIn({ key, stored });
        // The offset stays at the record, so a feed that resumes finds it again.
        if (layout && --left === 0) return layout;
        if (layout) break;
        offsets[shard]! += 1;
        this.#unreportedSinceMs ??= nowMs;
        if (!contains(this.#span, key) || isReserved(key)) continue;
        const item = stored.length === 0 ? undefined : decodeItem(stored);
        if (!item?.isLegacyIntent) yield this.#eventOf(key, item);
      }
      if (isAtEnd) behind.delete(shard);
      if (this.#isCatchingUp ? behind.size === 0 : this.#needsRenewal(nowMs)) {
        this.#isCatchingUp = false;
        yield { type: 'current', position: this.#text() };
      }
    }
    throw this.#signal.reason;
  }

  #needsRenewal(nowMs: number): boolean {
    if (!this.#request.reportsCurrent || this.#unreportedSinceMs === undefined) return false;
    return nowMs - this.#unreportedSinceMs >= this.#renewalMs();
  }

  #renewalMs(): number {
    return Math.min(MAX_RENEWAL_MS, (this.#router.config.feed?.retentionMs ?? Infinity) / 10);
  }

  async *#log(shard: number, stop: AbortSignal) {
    let offset = this.#position.offsets[shard]!;
    let firstEnd: number | undefined;
    const { clock } = this.#router;
    const { prefix } = this.#request;
    const intervalMs = Math.min(
      MAX_INTERVAL_MS,
      INTERVAL_MS_PER_SHARD * this.#position.offsets.length,
    );
    for (;;) {
      const nextRequestMs = clock.monotonic() + intervalMs;
      const needsEnd = this.#isCatchingUp && firstEnd === undefined;
      const pollMs = this.#request.reportsCurrent ? Math.ceil(this.#renewalMs()) : POLL_MS;
      const waitMs = needsEnd ? 0 : Math.min(POLL_MS, pollMs);
      const fetch = () =>
        orAborted(fetchChanges(this.#router, shard, offset, waitMs, needsEnd, prefix), stop);
      const { logStart, logEnd, feedEpoch, creationEpoch, changes } = await this.#patiently(fetch);
      // The offset is in the log of a removed shard that had the same number.
      if (creationEpoch >= this.#position.layoutEpoch) throw this.#expired();
      if (feedEpoch === 0) throw this.#isOff();
      const isKept = feedEpoch === this.#position.feedEpoch && offset >= logStart;
      if (!isKept || offset > logEnd) throw this.#expired();
      const endsLayout = changes.some((change) => this.#nextLayoutIn(change));
      offset += changes.length;
      firstEnd ??= logEnd;
      const isAtEnd = this.#isCatchingUp && !endsLayout && offset >= firstEnd;
      yield { shard, changes, isAtEnd };
      if (endsLayout) await orAborted(new Promise(() => {}), stop);
      const restMs = nextRequestMs - clock.monotonic();
      if (offset === logEnd && restMs > 0) await sleep(clock, restMs, stop);
    }
  }

  /** Repeats `request` while the shard is unavailable, so that an outage does not end the feed. */
  async #patiently<T>(request: () => Promise<T>): Promise<T> {
    for (let round = 0; ; round += 1) {
      try {
        return await request();
      } catch (error) {
        if (error instanceof ShardRemoved) throw this.#expired();
        if (!(error instanceof KvError) || error.code !== 'KV_UNAVAILABLE') throw error;
        await this.#router.backOff(round, { signal: this.#signal });
      }
    }
  }

  #nextLayoutIn({ key, stored }: Omit<LoggedChange, 'timeMs'>): Layout | undefined {
    if (key !== SPACE.config) return undefined;
    const layout = checkLayout(JSON.parse(textOf(stored)));
    return layout.epoch > this.#position.layoutEpoch ? layout : undefined;
  }

  #eventOf(key: Key, item: Item | undefined): FeedEvent {
    const position = this.#text();
    if (item === undefined) return { type: 'delete', key: userKeyOf(key), position };
    return { type: 'put', ...entryOf(userKeyOf(key), item), position };
  }

  /** The position for an event. */
  #text(): string {
    this.#unreportedSinceMs = undefined;
    const { feedEpoch, layoutEpoch, offsets, listFrom } = this.#position;
    const listed = listFrom === undefined ? '' : toBase64Url(bytesOf(listFrom));
    const fields = [POSITION_VERSION, this.#router.storeId, feedEpoch, layoutEpoch];
    return [...fields, offsets.join('-'), listed].join('.');
  }

  #parse(text: string): Position {
    const match =
      /^1\.([0-9a-z]+)\.(\d{1,15})\.(\d{1,15})\.((?:\d{1,15}-){0,63}\d{1,15})\.([\w-]*)$/.exec(
        text,
      );
    if (!match) {
      throw new RangeError(
        'changes: after must be the position of a change, as the feed yields it',
      );
    }
    const [, storeId, feedEpoch, layoutEpoch, offsets, listed] = match;
    if (storeId !== this.#router.storeId) {
      throw this.#expired('is of another store, or of one that was dropped or restored');
    }
    return {
      feedEpoch: Number(feedEpoch),
      layoutEpoch: Number(layoutEpoch),
      offsets: offsets!.split('-').map(Number),
      listFrom: listed === '' ? undefined : byteString(fromBase64(listed!)),
    };
  }

  #isOff(): KvError {
    const remedy = 'set `changes: true` in its definition, or with stores.alter()';
    return new KvError(
      'KV_UNSUPPORTED',
      `store '${this.#router.name}' keeps no changes; ${remedy}`,
    );
  }

  #expired(why = 'is older than the changes that it keeps'): RaftStoreError {
    const message = `the position in the feed of store '${this.#router.name}' ${why}; discard your copy, and follow it without a position`;
    return new RaftStoreError('RAFT_STORE_POSITION_EXPIRED', message);
  }
}
