/**
 * Collects the keys that changed under one prefix, from the watches of all shards that hold it.
 *
 * There is one subscription per shard and slot. It stays open when the shard loses its part of the
 * prefix, because its last changes may still be on the way.
 *
 * Memory is bounded by backpressure: while the buffer is full no subscription is read, so a slow
 * watcher falls behind in the shards' own watches, which coalesce or reset.
 */
import { sleep } from '@ds/clock';
import { eitherSignal, offAbort, onAbort } from '@ds/internal';
import { type KeyChange, KvError, scan } from '@ds/kv';
import { isDocument } from '../format/document.ts';
import { decodeRecord } from '../format/envelope.ts';
import {
  compare,
  concat,
  EMPTY,
  intersect,
  prefixEnd,
  type Span,
  startsWith,
} from '../format/keys.ts';
import { DATA_START, slotOf, slotStart } from '../format/layout.ts';
import { decodeMap, mapKey, rangeIndex, rangesOf, type ShardMap } from '../format/map.ts';
import type { Router } from '../routing/router.ts';

/** A placement key that may have changed. */
export interface Hint {
  readonly placed: Uint8Array;
  /** The user's version of the record that a shard reported, if it reported one. */
  readonly version?: string | undefined;
  /** With a fixed map, the shard's own change. */
  readonly change?: KeyChange;
}

/** The watched keys of one slot. */
interface Lane extends Span {
  readonly prefix: Uint8Array;
  /** The subscribed shards, and whether each has finished its listing. */
  readonly shards: Map<string, boolean>;
}

/** With more slots, whole shards are watched: servers limit their watches, `serveKv` to 10,000. */
const MAX_LANES = 256;
const MAX_BUFFERED_BYTES = 1024 * 1024;
/** An estimate of the memory of a hint, apart from its key and values. */
const OVERHEAD_BYTES = 256;
/** Used only if the store of the map offers no watch. */
const MAP_POLL_INTERVAL_MS = 1000;

export class Feed {
  readonly #router: Router;
  readonly #lanes: Lane[];
  /** The watched prefix, if the only lane has every key. */
  readonly #filter: Uint8Array | undefined;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #hints = new Map<string, Hint>();
  /**
   * The numbers of the shards that are being watched. Numbers identify them better than ids,
   * because an id may be reused for another store.
   */
  readonly #numbers = new Set<number>();
  #bytes = 0;
  #map: ShardMap | undefined;
  /** The subscriptions that have not finished their listing. */
  #listing = 0;
  #isLive = false;
  #failure: { error: unknown } | undefined;
  #waiting: (() => void)[] = [];

  constructor(router: Router, prefix: Uint8Array, signal: AbortSignal) {
    const { layout } = router;
    this.#router = router;
    this.#signal = eitherSignal(signal, this.#stop.signal);
    this.#filter = layout.slots > MAX_LANES ? prefix : undefined;
    this.#lanes = this.#filter
      ? [{ start: DATA_START, prefix: EMPTY, shards: new Map() }]
      : layout.spans(prefix, prefixEnd(prefix)).map((span, slot) => ({
          ...span,
          prefix: layout.by === 'hash' ? concat(slotStart(slot), prefix) : layout.place(prefix),
          shards: new Map(),
        }));
    onAbort(this.#signal, this.#notify);
    if (!router.map.fixed) this.#spawn(this.#watchMap());
  }

  /**
   * Returns up to `limit` keys that may have changed, once every shard that holds the prefix is
   * being watched. The first empty result means that the shards' initial listings have ended. Later
   * calls wait for a change.
   *
   * @throws {KvError} `KV_UNAVAILABLE` if changes may have been missed
   */
  async take(limit: number): Promise<Hint[]> {
    for (;;) {
      this.#signal.throwIfAborted();
      if (this.#failure) throw this.#failure.error;
      this.#follow();
      if (this.#hints.size > 0 && (this.#listing === 0 || !this.#isLive)) break;
      if (this.#listing === 0 && !this.#isLive) {
        this.#isLive = true;
        break;
      }
      await this.#changed();
    }
    const taken: Hint[] = [];
    for (const [id, hint] of this.#hints) {
      this.#remove(id);
      if (taken.push(hint) === limit) break;
    }
    this.#notify();
    return taken;
  }

  /** Whether every later change of a key in this shard will produce a hint. */
  covers(shard: string, placed: Uint8Array): boolean {
    return this.#lanes[this.#lanes.length > 1 ? slotOf(placed) : 0]!.shards.get(shard) === true;
  }

  add(hint: Hint): void {
    const id = hint.placed.toHex();
    // This key is already waiting. The two reports may come from different shards, in any order, so
    // neither version is known to be the latest. Dropping the version makes the watcher read the
    // key.
    if (this.#remove(id)) hint = { ...hint, version: undefined };
    this.#hints.set(id, hint);
    this.#bytes += sizeOf(hint);
    this.#notify();
  }

  /** Whether a subscribed shard has left the router's map. */
  hasRemovedShard(): boolean {
    const { shards } = this.#router.map;
    return [...this.#numbers].some((number) => !shards.some((each) => each.number === number));
  }

  close(): void {
    this.#stop.abort();
    offAbort(this.#signal, this.#notify);
  }

  /** Subscribes to the owners that the router's map names. */
  #follow(): void {
    const { map } = this.#router;
    if (map === this.#map) return;
    this.#map = map;
    if (this.hasRemovedShard()) throw interrupted('a removed shard');
    for (const lane of this.#lanes) {
      for (let at = rangeIndex(map, lane.start); at < map.ranges.length; at += 1) {
        const { start, shard } = map.ranges[at]!;
        if (lane.end && compare(start, lane.end) >= 0) break;
        if (lane.shards.has(shard)) continue;
        lane.shards.set(shard, false);
        this.#numbers.add(map.shards.find(({ id }) => id === shard)!.number);
        this.#listing += 1;
        this.#spawn(this.#subscribe(lane, shard, this.#isLive));
      }
    }
  }

  async #subscribe(lane: Lane, id: string, isLate: boolean): Promise<void> {
    const shard = await this.#router.shard(id);
    const { fixed } = this.#router.map;
    for await (const change of shard.kv.watch(lane.prefix, { signal: this.#signal })) {
      if (change.type === 'reset') break;
      if (change.type === 'current') {
        lane.shards.set(id, true);
        this.#listing -= 1;
        this.#notify();
        if (isLate) await this.#catchUp(lane, id);
        await this.#until(() => this.#isLive);
      } else if (compare(change.key, DATA_START) >= 0 && (fixed || lane.shards.get(id))) {
        await this.#offer(fixed ? { placed: change.key, change } : hintOf(shard, change));
      }
    }
    throw interrupted(`shard '${id}'`);
  }

  /**
   * Finds the changes that were missed between a move and the start of the watch on its target. A
   * key that was written in that time is in the target, so the target's keys are listed. A key that
   * was deleted is normally reported when the move deletes it from the source. A crash can delay
   * that, so the records left in former owners are listed too.
   */
  async #catchUp(lane: Lane, target: string): Promise<void> {
    const options = { signal: this.#signal };
    const ranges = rangesOf(await this.#router.refresh(this.#signal));
    for (const id of [...lane.shards.keys()]) {
      const shard = await this.#router.shard(id);
      const spans = id === target ? [lane] : ranges.filter((range) => range.shard !== id);
      for (const span of spans.flatMap((each) => intersect(each, lane) ?? [])) {
        for await (const entry of scan(shard.kv, { gte: span.start, lt: span.end }, options)) {
          const hint = hintOf(shard, { type: 'put', ...entry });
          await this.#offer(id === target ? hint : { placed: hint.placed });
        }
      }
    }
  }

  /**
   * Watches the shard map, to learn when watched keys get a new owner. The shards' own watches are
   * not enough, because a move of a range without records causes no change in them.
   */
  async #watchMap(): Promise<void> {
    const router = this.#router;
    const store = router.mapKv;
    const signal = this.#signal;
    while (!store.guarantees.watch) {
      await sleep(router.clock, MAP_POLL_INTERVAL_MS, signal);
      await router.refresh(signal);
      this.#notify();
    }
    const key = mapKey(router.map.name);
    for await (const change of store.watch(key, { signal })) {
      if (change.type !== 'put' || compare(change.key, key) !== 0) continue;
      if (isDocument('forward', change.value)) {
        await router.refresh(signal);
        break;
      }
      const { epoch } = decodeMap(change.value);
      if (router.map.epoch < epoch) await router.refresh(signal);
      this.#notify();
    }
    throw interrupted('the shard map');
  }

  async #offer(hint: Hint): Promise<void> {
    if (this.#filter && !startsWith(this.#router.layout.userKey(hint.placed), this.#filter)) return;
    while (this.#bytes >= MAX_BUFFERED_BYTES) {
      await this.#until(() => this.#bytes < MAX_BUFFERED_BYTES);
    }
    this.add(hint);
  }

  #remove(id: string): boolean {
    const hint = this.#hints.get(id);
    if (hint) this.#bytes -= sizeOf(hint);
    return this.#hints.delete(id);
  }

  #spawn(task: Promise<void>): void {
    task.catch((error: unknown) => {
      this.#failure ??= { error };
      this.#notify();
    });
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      this.#signal.throwIfAborted();
      await this.#changed();
    }
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  readonly #notify = (): void => {
    for (const wake of this.#waiting.splice(0)) wake();
  };
}

function hintOf(shard: { readonly versionPrefix: string }, change: KeyChange): Hint {
  const record = change.type === 'put' ? decodeRecord(shard, change) : undefined;
  return { placed: change.key, version: record?.value && record.version };
}

function sizeOf({ placed, change }: Hint): number {
  const values = change?.type === 'put' ? (change.siblings ?? [change.value]) : [];
  return values.reduce((sum, value) => sum + value.length, OVERHEAD_BYTES + 3 * placed.length);
}

function interrupted(source: string): KvError {
  return new KvError('KV_UNAVAILABLE', `the watch of ${source} was interrupted`);
}
