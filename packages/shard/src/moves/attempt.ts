/**
 * One try by one router to carry out the plan, the list of moves in the shard map. Every write of a
 * move goes through this class. Each attempt has a higher number than the one before.
 *
 * 1. `acquire` writes the attempt's number into the map. Later writes of the map are conditional
 *    and require that number, so an earlier attempt can no longer commit.
 * 2. `lock` raises a shard's lock key to that number. Every other write to the shard is conditional
 *    on the lock, so no write of an earlier attempt applies afterwards, however late it arrives.
 * 3. `settle` makes a shard agree with the map, whatever earlier attempts left there. It first
 *    checks that the shard has its data, or it could make an empty or restored store an owner.
 *
 * After a failed write, the attempt ends or locks that shard again. It never needs to learn whether
 * the write was applied, because the new lock stops the write from being applied later.
 */
import { deadline } from '@ds/clock';
import { orAborted } from '@ds/internal';
import type { Bounds, Entry, Fence, Kv } from '@ds/kv';
import { hasCode } from '../errors.ts';
import { encodeDocument } from '../format/document.ts';
import { decodeEnvelope } from '../format/envelope.ts';
import { isSameSpan, prefixEnd, type Span, subtract } from '../format/keys.ts';
import { DATA_START, systemKey, TAG } from '../format/layout.ts';
import { rangesOfShard, type ShardMap, type Unsettled } from '../format/map.ts';
import { decodeOwnership, encodeOwnership, ownershipKey } from '../format/ownership.ts';
import { lockKey, readLock } from '../loss-detection/evidence.ts';
import { missingLossCopies } from '../loss-detection/loss-copies.ts';
import { setAside } from '../loss-detection/lost-writes.ts';
import type { StoredMap } from '../routing/map-store.ts';
import type { Router } from '../routing/router.ts';
import { putControl, writeControl } from '../shards.ts';
import { type Batch, Batcher, type Change } from './batcher.ts';

/** Small enough that a page or batch does not delay other requests for long. */
const PAGE_ENTRIES = 256;

/** Another mover has taken the plan. Never reaches the user. */
export class Superseded extends Error {}

export class Attempt {
  readonly router: Router;
  readonly signal: AbortSignal;
  /** The fencing token. Set by `acquire`. */
  number: number | undefined;
  #stored!: StoredMap;
  #wroteMapAt = 0;
  readonly #locked = new Map<string, { readonly kv: Kv; readonly lock: Fence }>();
  readonly #settled = new Set<string>();
  readonly #used: Set<string>;

  /** @param used receives the shards that the attempt works on */
  constructor(router: Router, signal: AbortSignal, used: Set<string> = new Set()) {
    this.router = router;
    this.signal = signal;
    this.#used = used;
  }

  /** Times out early enough to roll back before the requests on a frozen piece do. */
  async call<T>(run: (signal: AbortSignal) => Promise<T>): Promise<T> {
    this.signal.throwIfAborted();
    using limit = deadline(this.router.clock, this.router.options.timeoutMs / 3, this.signal);
    return await orAborted(run(limit.signal), limit.signal);
  }

  /** The map as this attempt last read or wrote it. */
  get map(): ShardMap {
    return this.#stored.map;
  }

  async readMap(): Promise<ShardMap> {
    const known = this.router.stored;
    const stored = await this.call((signal) => this.router.mapStore.read(known, signal));
    // The map must still be that of this store, and must not have gone back. A mover that followed
    // a foreign or restored map would take ranges from their true owners.
    if (stored?.map.storeId !== known.map.storeId || stored.map.epoch < known.map.epoch) {
      // The router names the fault: a missing, foreign or restored map.
      await this.call((signal) => this.router.refresh(signal));
      throw new Superseded();
    }
    this.#stored = stored;
    this.router.adopt(stored);
    this.router.checkMap();
    return stored.map;
  }

  /**
   * Writes this attempt's number into the map that was last read, which takes over its plan of
   * moves or starts an empty one. A piece that the previous mover had not committed can then never
   * commit. Resolves to false if the map has changed since it was read.
   *
   * @param cancels whether to drop the plan's moves, and make the call that began them give up
   */
  async acquire(cancels = false): Promise<boolean> {
    const attempt = this.map.epoch + 1;
    this.number = attempt;
    if (cancels) return this.#writeMap({ plan: { attempt, moves: [] }, cancelledBy: attempt });
    return this.#writeMap({ plan: { attempt, moves: this.map.plan?.moves ?? [] } });
  }

  /** Changes the map, provided that this attempt still holds the plan. */
  async update(change: (map: ShardMap) => Partial<ShardMap>): Promise<void> {
    for (; this.holdsPlan(); await this.readMap()) {
      if (await this.#writeMap(change(this.map))) return;
    }
    throw new Superseded();
  }

  holdsPlan(): boolean {
    return this.map.plan?.attempt === this.number;
  }

  async #writeMap(fields: Partial<ShardMap>): Promise<boolean> {
    const map = { ...this.map, ...fields, epoch: this.map.epoch + 1 };
    const stored = this.#stored;
    try {
      this.#stored = await this.call((signal) => this.router.mapStore.write(stored, map, signal));
    } catch (error) {
      if (hasCode(error, 'KV_CONFLICT')) return false;
      throw error;
    }
    this.#wroteMapAt = this.router.clock.monotonic();
    this.router.adopt(this.#stored);
    return true;
  }

  get heartbeatIntervalMs(): number {
    return this.router.options.timeoutMs / 16;
  }

  /**
   * Rewrites the map if this attempt has not done so recently. Other routers take over a plan whose
   * map stops changing, so long steps call this to show that they are alive.
   */
  async heartbeat(): Promise<void> {
    const now = this.router.clock.monotonic();
    if (now - this.#wroteMapAt < this.heartbeatIntervalMs) return;
    this.#wroteMapAt = now;
    await this.update(() => ({}));
  }

  /** Records that settled shards are about to change, and returns an unused range id. */
  async prepare(...entries: Unsettled[]): Promise<number> {
    await this.update((map) => ({ nextId: map.nextId + 1, unsettled: this.unsettled(entries) }));
    return this.map.nextId - 1;
  }

  /** The map's list of unsettled shards, brought up to date and with `entries` added. */
  unsettled(entries: readonly Unsettled[] = []): Unsettled[] {
    const replaced = new Set([...this.#settled, ...entries.map(({ shard }) => shard)]);
    return [...(this.map.unsettled ?? []).filter(({ shard }) => !replaced.has(shard)), ...entries];
  }

  /** Locks and settles a shard before its first change, and marks it as changing. */
  async use(id: string): Promise<void> {
    this.#used.add(id);
    if (!this.#settled.has(id)) await this.settle(id);
    this.#settled.delete(id);
  }

  /** Like `settle`, and makes later attempts of this call fail rather than skip the shard. */
  require(id: string): Promise<void> {
    this.#used.add(id);
    return this.settle(id);
  }

  async settle(id: string): Promise<void> {
    if (!this.#locked.has(id)) {
      const shard = await this.call(async () => this.router.shard(id));
      await this.call((signal) => this.router.monitor.audit(shard, signal, true));
      await this.lock(id, shard.kv);
    }
    const { losses = [] } = this.map;
    if (losses.length > 0) {
      const { kv } = this.#locked.get(id)!;
      await this.write(id, await this.call((signal) => missingLossCopies(kv, losses, signal)));
    }
    await this.sync(id);
    const { garbage, hasStrays } = this.map.unsettled?.find(({ shard }) => shard === id) ?? {};
    if (garbage) await this.sweep(id, garbage);
    if (hasStrays) await this.setAsideStrays(id);
    this.#settled.add(id);
  }

  /**
   * Forgets this attempt's lock on a shard after a failed call. The next use locks the shard again,
   * which makes it reject any write of the failed call that is still on its way.
   */
  abandon(id: string): void {
    this.#locked.delete(id);
  }

  async handle(id: string): Promise<Kv> {
    return (await this.call(async () => this.router.shard(id))).kv;
  }

  async lock(id: string, kv: Kv): Promise<void> {
    const key = lockKey(this.map);
    const value = encodeDocument('lock', { attempt: this.number });
    for (;;) {
      const held = await this.call((signal) => readLock(kv, this.map, signal));
      if (!this.mayLock(held.attempt)) {
        await this.call((signal) => this.router.monitor.checkEpoch(id, held.attempt, signal));
        throw new Superseded();
      }
      try {
        const version = await this.call((signal) =>
          putControl(kv, { key, value }, held.version, signal),
        );
        this.#locked.set(id, { kv, lock: { key, version } });
        return;
      } catch (error) {
        if (!hasCode(error, 'KV_CONFLICT')) throw error;
      }
    }
  }

  mayLock(holder: number): boolean {
    // A higher number is that of a later attempt, which must not be displaced. An equal number is
    // this attempt's own, which locks again after a failure.
    return holder <= this.number!;
  }

  fence(id: string): Fence[] {
    return [this.#locked.get(id)!.lock];
  }

  /** Fenced writes to a locked shard, in batches within its limits. */
  batcher(id: string): Batcher {
    const { kv } = this.#locked.get(id)!;
    return new Batcher(kv.guarantees, PAGE_ENTRIES, async (batch: Batch) => {
      await this.heartbeat();
      try {
        await this.call((signal) => {
          const write = (more = {}) => kv.batch(batch, { fence: this.fence(id), signal, ...more });
          return batch.every(isControl) ? writeControl(kv, write) : write();
        });
      } catch (error) {
        throw hasCode(error, 'KV_FENCED') ? new Superseded() : error;
      }
    });
  }

  async write(id: string, changes: readonly Change[]): Promise<void> {
    const batcher = this.batcher(id);
    await batcher.add(changes);
    await batcher.flush();
  }

  /** Reads a span of a shard, linearizably, in pages of at most `limit` entries. */
  async *pages(
    id: string,
    { start, end: lt }: Span,
    limit: number = PAGE_ENTRIES,
  ): AsyncGenerator<Entry[], void> {
    const kv = this.#locked.get(id)?.kv ?? (await this.handle(id));
    for (let from: { gte: Uint8Array } | { gt: Uint8Array } = { gte: start }; ;) {
      await this.heartbeat();
      const bounds: Bounds = { ...from, lt, limit };
      const { entries, more } = await this.call((signal) =>
        kv.range(bounds, { consistency: 'linearizable', signal }),
      );
      yield entries;
      if (!more) return;
      from = { gt: entries.at(-1)!.key };
    }
  }

  /** The write of a range's ownership key. */
  own(id: number, { start, end }: Span, state: 'serving' | 'frozen' = 'serving'): Change {
    const value = encodeOwnership({ state, epoch: this.map.epoch, start, end });
    return { type: 'put', key: ownershipKey(id), value };
  }

  /** Makes the shard's ownership keys equal its ranges, and rewrites those before `minEpoch`. */
  async sync(id: string, minEpoch = 0): Promise<void> {
    const ranges = rangesOfShard(this.map, id);
    const missing = new Map(ranges.map((range) => [ownershipKey(range.id).toHex(), range]));
    const obsolete: Change[] = [];
    const start = systemKey('ownership');
    for await (const page of this.pages(id, { start, end: prefixEnd(start) })) {
      for (const { key, value } of page) {
        const range = missing.get(key.toHex());
        const held = decodeOwnership(value);
        if (!range) obsolete.push({ type: 'delete', key });
        else if (held.state === 'serving' && held.epoch >= minEpoch && isSameSpan(held, range)) {
          // This ownership key can stay, because it meets three conditions. It is serving: a frozen
          // key would block its range forever. Its epoch is recent enough: an older one would admit
          // routers that do not know of a new index. And its span matches the map: another span is
          // left from a move that did not finish.
          missing.delete(key.toHex());
        }
      }
    }
    const puts = [...missing.values()].map((range) => this.own(range.id, range));
    await this.write(id, [...puts, ...obsolete]);
  }

  /** Deletes the records of a span. Attachments go first, as only their record names them. */
  async sweep(id: string, span: Span): Promise<void> {
    const batcher = this.batcher(id);
    for await (const page of this.pages(id, span)) await batcher.add(page.flatMap(removal));
    await batcher.flush();
  }

  /** Keeps the records outside a shard's ranges for `lostWrites`, and then deletes them. */
  async setAsideStrays(id: string): Promise<void> {
    const batcher = this.batcher(id);
    let count = 0;
    for (const span of subtract({ start: DATA_START }, rangesOfShard(this.map, id))) {
      for await (const page of this.pages(id, span)) {
        const copy = (entry: Entry) => setAside(entry, this.number!, count++);
        await batcher.add(page.flatMap((entry) => [...copy(entry), ...removal(entry)]));
      }
    }
    await batcher.flush();
  }
}

/** The deletes of a stored record and its attachments. */
export function removal(record: { key: Uint8Array; value: Uint8Array }): Change[] {
  const { attachments } = decodeEnvelope(record.value);
  return [...attachments, record].map(({ key }) => ({ type: 'delete', key }));
}

/** Whether a change is small enough for the space that a full shard reserves. */
function isControl({ type, key }: Change): boolean {
  return type === 'delete' || (key[0] === 0 && (key[1]! <= TAG.ownership || key[1] === TAG.loss));
}

export function isTimeout(error: unknown): boolean {
  return (error as Error | undefined)?.name === 'TimeoutError';
}
