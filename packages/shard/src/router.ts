/**
 * The state of one router: the cached map, the shard handles and a route per range.
 *
 * Safety never depends on the cache: every call is fenced on the ownership key that its route was
 * read from. A rejection makes the router read the map and the key again, once for all calls.
 */
import { sleep } from '@ds/clock';
import { argument, eitherSignal, orAborted } from '@ds/internal';
import {
  type Bookmark,
  type Consistency,
  type Fence,
  type Guarantees,
  type Kv,
  KvError,
} from '@ds/kv';
import { claimInitialShard, openMap, readMap, type StoredMap } from './create.ts';
import { mapChanged } from './diagnostics.ts';
import type { Attachment, StoredRecord } from './envelope.ts';
import { hasCode, ShardError } from './errors.ts';
import { compare, contains, type Span } from './keys.ts';
import { Layout } from './layout.ts';
import {
  encodeMap,
  isValidMap,
  type MapRange,
  mapKey,
  rangeAt,
  rangeIndex,
  type ShardEntry,
  type ShardMap,
} from './map.ts';
import { anyKv, type Settings } from './options.ts';
import { decodeOwnership, ownershipKey } from './ownership.ts';
import { sessionEpoch } from './session.ts';
import { checkGuarantees, commonGuarantees, hasIdentity, isMovable, type Shard } from './shards.ts';

const MAX_BACKOFF_MS = 50;
const GONE = ['KV_UNAVAILABLE', 'KV_CLOSED', 'KV_FAILED', 'SHARD_UNKNOWN', 'SHARD_FOREIGN'];

/** Where to send calls for the placement keys of a span, while `fence` holds. */
export interface Route extends Span {
  readonly rangeId: number;
  readonly shard: Shard;
  /** The range's ownership key. Empty under a fixed map. */
  readonly fence: readonly Fence[];
  /** The epoch of the cached map when the ownership key was read; 0 after a stale read. */
  readonly epoch: number;
  /** The epoch in the ownership key. Every router that passes `fence` has at least that map. */
  readonly fencedEpoch: number;
}

export interface RoutedCall {
  readonly consistency?: Consistency | undefined;
  readonly bookmark?: Bookmark | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A write of one record, as the indexes see it. */
export interface RecordChange {
  /** The user's key. */
  readonly key: Uint8Array;
  readonly placed: Uint8Array;
  /** Undefined for a delete. */
  readonly value: Uint8Array | undefined;
  readonly previous: StoredRecord | undefined;
  readonly map: ShardMap;
}

export interface Failure {
  readonly error: unknown;
  readonly epoch: number;
}

/** Thrown inside {@link Router.run} to have the attempt repeated with fresh routes. */
export class Rerouted extends Error {}

export class Router {
  readonly options: Settings;
  readonly clock: Settings['clock'];
  readonly layout: Layout;
  /** Unverified handles by shard id. Use {@link shard} to read or write. */
  readonly handles: Map<string, Kv>;
  /** The guarantees that every shard has. */
  limits!: Guarantees;
  /** The attempts that were repeated because a range had moved or was frozen. */
  retries = 0;

  /** Called when a call has waited for a third of `timeoutMs` on an unchanged map. */
  onStall: (() => Promise<unknown>) | undefined;
  /** Called for each key that is read or written, and for the start of each scan. */
  onRequest: ((placed: Uint8Array, shard: Shard) => void) | undefined;
  /** While the map lists an index, each returns attachments for the new state of a record. */
  readonly attachers: ((change: RecordChange) => readonly Attachment[])[] = [];
  /** Awaited by `close`, after `signal` has aborted. */
  readonly onClose: (() => unknown)[] = [];

  readonly #closing = new AbortController();
  /** Aborts with `KV_CLOSED` when the router closes. */
  readonly signal: AbortSignal = this.#closing.signal;
  #stored: StoredMap;
  #refreshing: Promise<void> | undefined;
  #nextRefresh: Promise<void> | undefined;
  #recovering: Promise<unknown> | undefined;
  /** By shard number. */
  readonly #shards = new Map<number, Shard>();
  readonly #verifying = new Map<number, Promise<Shard>>();
  readonly #connected = new Map<number, Kv>();
  /** By range id. */
  readonly #routes = new Map<number, Route>();
  readonly #loading = new Map<string, Promise<void>>();

  private constructor(options: Settings, stored: StoredMap) {
    this.options = options;
    this.clock = options.clock;
    this.layout = new Layout({ ...stored.map, partitionKey: options.partitionKey });
    this.handles = new Map(Object.entries(options.shards));
    this.#stored = stored;
  }

  static async open(options: Settings): Promise<Router> {
    const router = new Router(options, await openMap(options));
    try {
      await router.#start();
      return router;
    } catch (error) {
      await router.close();
      throw error;
    }
  }

  /** The cached map. Its epoch never decreases. */
  get map(): ShardMap {
    return this.#stored.map;
  }

  /** Resolves to a map that was current during the call. Concurrent calls share reads. */
  async refresh(signal?: AbortSignal): Promise<ShardMap> {
    const read = (): Promise<void> => {
      this.#nextRefresh = undefined;
      this.#refreshing = this.#readMap().finally(() => {
        this.#refreshing = undefined;
      });
      return this.#refreshing;
    };
    this.signal.throwIfAborted();
    // A read in progress may have been served before this call began.
    if (this.#refreshing) this.#nextRefresh ??= this.#refreshing.then(read, read);
    await orAborted(this.#nextRefresh ?? read(), signal);
    return this.map;
  }

  /**
   * Replaces the current map by `change(map)` with the next epoch, by compare-and-set, and calls
   * `change` again after a conflict. If it returns undefined, nothing is written.
   * @throws {KvError} `KV_UNCERTAIN` if the write may have happened
   */
  async updateMap(
    change: (map: ShardMap) => ShardMap | undefined,
    signal?: AbortSignal,
  ): Promise<ShardMap> {
    for (;;) {
      await this.refresh(signal);
      const { map, version } = this.#stored;
      const changed = change(map);
      if (!changed) return map;
      const next = { ...changed, epoch: map.epoch + 1 };
      if (!isValidMap(next))
        throw new RangeError('the new shard map is invalid and was not stored');
      try {
        const options = { if: { version }, signal: eitherSignal(signal, this.signal) };
        this.adopt({
          map: next,
          version: await this.options.map.put(mapKey(map.name), encodeMap(next), options),
        });
        return next;
      } catch (error) {
        if (!hasCode(error, 'KV_CONFLICT')) throw error;
      }
    }
  }

  /** The handle of a shard of the cached map, after checking its identity and guarantees. */
  async shard(id: string): Promise<Shard> {
    const entry = this.map.shards.find((each) => each.id === id);
    if (!entry) {
      const ids = this.map.shards.map((each) => each.id).join(', ');
      throw new ShardError('SHARD_UNKNOWN', `the map has no shard '${id}'; its shards are ${ids}`);
    }
    return (
      this.#shards.get(entry.number) ??
      shared(this.#verifying, entry.number, () => this.#verify(entry))
    );
  }

  /** The requests that this router has sent to a shard. */
  requests({ number }: ShardEntry): number {
    return this.#shards.get(number)?.requests ?? 0;
  }

  /** The cached route of a placement key, if `call` may use it. */
  cachedRoute(placed: Uint8Array, call: RoutedCall): Route | undefined {
    const { map } = this.#stored;
    const route = this.#routes.get(map.ranges[rangeIndex(map, placed)]!.id);
    return route && contains(route, placed) && this.#isFresh(route, call) ? route : undefined;
  }

  /**
   * The route of a placement key or, with `below`, of the keys just below it (undefined: the last
   * keys). Call it inside {@link run}.
   */
  async route(placed: Uint8Array | undefined, call: RoutedCall, below = false): Promise<Route> {
    const find = (): { range: MapRange; route: Route | undefined } => {
      const { ranges } = this.map;
      let index = placed ? rangeIndex(this.map, placed) : ranges.length - 1;
      if (below && placed && index > 0 && compare(ranges[index]!.start, placed) === 0) index -= 1;
      const range = ranges[index]!;
      const route = this.#routes.get(range.id);
      const isUsable =
        route &&
        this.#isFresh(route, call) &&
        (below ? reaches(route, placed) : contains(route, placed!));
      return { range, route: isUsable ? route : undefined };
    };
    const { range, route } = find();
    if (route) return route;
    const isStale = call.consistency === 'stale';
    const loading = shared(this.#loading, `${range.id} ${isStale}`, () =>
      this.#load(range, isStale),
    );
    await orAborted(loading, eitherSignal(call.signal, this.signal));
    const loaded = find().route;
    if (!loaded) throw new Rerouted(`shard '${range.shard}' does not serve the range`);
    return loaded;
  }

  /**
   * Classifies the failure of a call that was fenced on `routes`: returns a {@link Rerouted} if it
   * had no effect and other routes may succeed, and otherwise `error`.
   */
  rejected(error: unknown, ...routes: readonly Route[]): unknown {
    if (this.map.fixed) return error;
    const { key } = error as KvError;
    const stale = hasCode(error, 'KV_FENCED')
      ? routes.filter(({ fence }) => !key || compare(fence[0]!.key, key) === 0)
      : [];
    for (const route of stale) {
      if (this.#routes.get(route.rangeId) === route) this.#routes.delete(route.rangeId);
    }
    return stale.length > 0
      ? new Rerouted(`shard '${stale[0]!.shard.id}' rejected the route`)
      : error;
  }

  /**
   * Repeats `attempt` with a fresh map while it throws {@link Rerouted}, for up to `timeoutMs`.
   * @param failed an attempt that the caller has already made, and the epoch that routed it
   */
  async run<T>(call: RoutedCall, attempt: () => Promise<T>, failed?: Failure): Promise<T> {
    const { timeoutMs } = this.options;
    const signal = eitherSignal(call.signal, this.signal);
    if (call.bookmark) await this.#catchUp(call.bookmark, signal);
    const startedAt = this.clock.monotonic();
    let changedAt = startedAt;
    let { epoch } = this.map;
    for (let round = 0, failure = failed; ; round += 1, failure = undefined) {
      if (!failure) {
        const routedAt = this.map.epoch;
        try {
          return await attempt();
        } catch (error) {
          failure = { error, epoch: routedAt };
        }
      }
      const { error } = failure;
      if (!(error instanceof Rerouted)) {
        const mayRetry = await this.#mayHaveMoved(failure, signal);
        if (mayRetry && this.clock.monotonic() - startedAt < timeoutMs) continue;
        if (!hasCode(error, 'KV_CLOSED') || this.signal.aborted) throw error;
        const message =
          'the store of a shard or of the map is closed; open it and the router again';
        throw new KvError('KV_UNAVAILABLE', message, { cause: error });
      }
      this.retries += 1;
      const now = this.clock.monotonic();
      if (now - startedAt >= timeoutMs) {
        const message = `no shard served the key within ${timeoutMs} ms (${error.message}); the call had no effect; check the shards, then retry or call recover()`;
        throw new KvError('KV_UNAVAILABLE', message);
      }
      if (this.map.epoch !== epoch) [epoch, changedAt] = [this.map.epoch, now];
      else if (now - changedAt >= timeoutMs / 3) {
        changedAt = now;
        this.#recover();
      }
      if (round > 0) await sleep(this.clock, Math.min(1.5 ** (round - 1), MAX_BACKOFF_MS), signal);
      // The range may be served again without a new map, so an unreachable map is not final.
      await this.refresh(signal).catch((cause) => {
        if (!hasCode(cause, 'KV_UNAVAILABLE')) throw cause;
      });
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(new KvError('KV_CLOSED', 'the store is closed'));
    await Promise.all(this.onClose.map((stop) => stop()));
    await Promise.all([...this.#connected.values()].map((kv) => kv.close()));
  }

  async #start(): Promise<void> {
    const { map } = this;
    const known = map.shards.filter(({ id }) => this.handles.has(id));
    const sample = known.length > 0 ? known : map.shards.slice(0, 1);
    const stores = await Promise.all(sample.map((entry) => this.#handle(entry)));
    const offers = stores.map((kv) => kv.guarantees);
    this.limits = commonGuarantees(map.guarantees ? [map.guarantees, ...offers] : offers);
    if (!map.fixed && !isMovable(this.limits)) {
      const message = `the store '${map.name}' needs shards with linearizable reads, conditions and atomic batches; check the option shards`;
      throw new KvError('KV_UNSUPPORTED', message);
    }
    if (map.creating) {
      for (const entry of map.shards)
        await claimInitialShard(await this.#handle(entry), map, entry.id);
      await this.updateMap(({ creating, ...rest }) => creating && rest);
    }
    // One unreachable shard must not keep the others from serving. It is verified on first use.
    const verify = ({ id }: ShardEntry) =>
      this.shard(id).catch((error) => {
        if (!hasCode(error, 'KV_UNAVAILABLE', 'SHARD_UNKNOWN')) throw error;
      });
    await Promise.all(sample.map(verify));
  }

  async #handle({ id, number, address }: ShardEntry): Promise<Kv> {
    const known = this.#connected.get(number) ?? this.handles.get(id);
    if (known) return known;
    if (!this.options.connect) {
      const message = `this router has no handle of shard '${id}'; pass it in shards, or pass connect`;
      throw new ShardError('SHARD_UNKNOWN', message);
    }
    let kv: Kv;
    try {
      kv = await this.options.connect(id, address);
    } catch (cause) {
      const message = `cannot connect to shard '${id}' (${cause}); check its address and retry`;
      throw new KvError('KV_UNAVAILABLE', message, { cause });
    }
    argument('the result of connect', kv, anyKv);
    if (this.signal.aborted) await kv.close();
    this.signal.throwIfAborted();
    this.#connected.set(number, kv);
    return kv;
  }

  async #verify(entry: ShardEntry): Promise<Shard> {
    const { id, number } = entry;
    const kv = await this.#handle(entry);
    checkGuarantees(id, kv.guarantees, this.limits);
    // Under a fixed map, the identity may not have reached this replica. A shard without ranges may
    // be in the middle of being added or removed.
    const mustHaveIdentity = !this.map.fixed && this.map.ranges.some(({ shard }) => shard === id);
    if (!(await hasIdentity(kv, this.map, entry, this.signal)) && mustHaveIdentity) {
      const { ranges } = await this.refresh();
      if (ranges.some(({ shard }) => shard === id)) {
        const message = `the store given as shard '${id}' has no identity, so it is another store or has lost its data; pass the right store or restore it`;
        throw new ShardError('SHARD_FOREIGN', message);
      }
    }
    const shard = {
      id,
      number,
      kv,
      versionPrefix: this.map.fixed ? '' : `${number}:`,
      requests: 0,
    };
    this.#shards.set(number, shard);
    return shard;
  }

  async #readMap(): Promise<void> {
    const known = this.map;
    const stored = await readMap(this.options, this.signal);
    if (stored?.map.storeId !== known.storeId) {
      const message = `the map of '${known.name}' was deleted or replaced by that of another store; restore it`;
      throw new ShardError('SHARD_FOREIGN', message);
    }
    if (stored.map.epoch < known.epoch) throw futureEpoch('this router', known.epoch, stored.map);
    this.adopt(stored);
  }

  /** Caches a map that was just read or written, unless a newer one is known. */
  adopt(stored: StoredMap): void {
    const { name, epoch, ranges } = stored.map;
    if (epoch < this.map.epoch) return;
    const isNew = epoch > this.map.epoch;
    this.#stored = stored;
    if (!isNew) return;
    const owners = new Map(ranges.map(({ id, shard }) => [id, shard]));
    for (const [id, route] of this.#routes)
      if (owners.get(id) !== route.shard.id) this.#routes.delete(id);
    if (mapChanged.hasSubscribers) mapChanged.publish({ name, epoch });
  }

  /** Reads the ownership key of a range, and caches the route if the range is served. */
  async #load(range: MapRange, isStale: boolean): Promise<void> {
    const shard = await this.shard(range.shard);
    const { map } = this;
    if (map.fixed) {
      const { start, end } = rangeAt(map, rangeIndex(map, range.start));
      this.#routes.set(range.id, {
        start,
        end,
        rangeId: range.id,
        shard,
        fence: [],
        epoch: Infinity,
        fencedEpoch: 0,
      });
      return;
    }
    const key = ownershipKey(range.id);
    const entry = await shard.kv.get(key, {
      consistency: isStale ? 'stale' : 'linearizable',
      signal: this.signal,
    });
    if (!entry) return;
    const { state, epoch, start, end } = decodeOwnership(entry.value);
    if (epoch > this.map.epoch && epoch > (await this.refresh()).epoch) {
      throw futureEpoch(`shard '${shard.id}'`, epoch, this.map);
    }
    if (
      state !== 'serving' ||
      !this.map.ranges.some(({ id, shard: owner }) => id === range.id && owner === shard.id)
    )
      return;
    const fence = [{ key, version: entry.version }];
    this.#routes.set(range.id, {
      start,
      end,
      rangeId: range.id,
      shard,
      fence,
      epoch: isStale ? 0 : map.epoch,
      fencedEpoch: epoch,
    });
  }

  /** A lagging replica may pass an old fence although the session has written elsewhere since. */
  #isFresh(route: Route, { bookmark, consistency }: RoutedCall): boolean {
    return (
      !bookmark || consistency !== 'session' || route.epoch >= sessionEpoch(this.map, bookmark)
    );
  }

  async #catchUp(bookmark: Bookmark, signal: AbortSignal): Promise<void> {
    const seen = sessionEpoch(this.map, bookmark);
    if (seen <= this.map.epoch || seen <= (await this.refresh(signal)).epoch) return;
    const message = `the bookmark has seen epoch ${seen} of the shard map, which is at epoch ${this.map.epoch}; start a new session`;
    throw new KvError('KV_INVALID_BOOKMARK', message);
  }

  /** Whether a call had no effect and a newer map may route it away from a shard that is gone. */
  async #mayHaveMoved({ error, epoch }: Failure, signal: AbortSignal): Promise<boolean> {
    const isUncertain = hasCode(error, 'KV_UNCERTAIN');
    if (this.map.fixed || signal.aborted || !(isUncertain || hasCode(error, ...GONE))) return false;
    // The first error is the one to report if the map is unreachable too.
    const refreshed = this.refresh(signal).catch(() => this.map);
    // An uncertain write is never repeated. The refresh serves the next call.
    return !isUncertain && (await refreshed).epoch > epoch;
  }

  #recover(): void {
    if (!this.onStall) return;
    // A failed recovery is tried again, and the waiting calls time out if none succeeds.
    const done = (): void => {
      this.#recovering = undefined;
    };
    this.#recovering ??= this.onStall().then(done, done);
  }
}

/** Whether a span holds the keys just below `end`. */
function reaches(span: Span, end: Uint8Array | undefined): boolean {
  if (!end) return !span.end;
  return compare(span.start, end) < 0 && (!span.end || compare(end, span.end) <= 0);
}

/** Starts a task unless one of the same key is in progress. */
function shared<K, T>(tasks: Map<K, Promise<T>>, key: K, start: () => Promise<T>): Promise<T> {
  const task = tasks.get(key) ?? start().finally(() => tasks.delete(key));
  tasks.set(key, task);
  return task;
}

function futureEpoch(who: string, epoch: number, map: ShardMap): ShardError {
  const message = `${who} has seen epoch ${epoch} of the map of '${map.name}', but the stored map has epoch ${map.epoch}; restore the newest map`;
  return new ShardError('SHARD_FUTURE_EPOCH', message);
}
