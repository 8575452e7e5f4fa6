/**
 * The state of one router: the cached map, the shard handles and a route per range. A route says
 * which shard serves the range, and holds the version of that shard's ownership key.
 *
 * Safety never depends on the cache, because every call is conditional on that version. If a shard
 * rejects a call, the router reads the map and the ownership key again, once for all waiting calls.
 * Restoring a shard from a backup would bring an old ownership key back, so the {@link Monitor}
 * must also have checked the shard recently.
 */

import { sleep } from '@ds/clock';
import { backoffMs, eitherSignal, orAborted } from '@ds/internal';
import {
  type Bookmark,
  type Consistency,
  type Fence,
  type Guarantees,
  type Kv,
  KvError,
} from '@ds/kv';
import type { TransactionHooks } from '@ds/kv/intents';
import { Backpressure } from '../backpressure.ts';
import { mapChanged } from '../diagnostics.ts';
import { futureEpoch, hasCode, REBUILD_REMEDY, ShardError } from '../errors.ts';
import type { Attachment, StoredRecord } from '../format/envelope.ts';
import { compare, contains, intersect, isSameSpan, type Span } from '../format/keys.ts';
import { Layout } from '../format/layout.ts';
import {
  isValidMap,
  type MapRange,
  rangeAt,
  rangeIndex,
  type ShardEntry,
  type ShardMap,
} from '../format/map.ts';
import { decodeOwnership, ownershipKey } from '../format/ownership.ts';
import { identityFault, isSettled } from '../loss-detection/evidence.ts';
import type { Settings } from '../options.ts';
import { checkGuarantees, commonGuarantees, isMovable, type Shard } from '../shards.ts';
import { sessionEpoch } from './bookmarks.ts';
import { claimInitialShard, openMap } from './create.ts';
import { connectTo, identityOf, MapStore, type StoredMap } from './map-store.ts';
import { Monitor } from './monitor.ts';
import { TransactionFlags } from './transaction-flag.ts';

const MAX_BACKOFF_MS = 50;
const GONE = ['KV_UNAVAILABLE', 'KV_CLOSED', 'KV_FAILED', 'SHARD_UNKNOWN', 'SHARD_FOREIGN'];

/** Where to send calls for the placement keys of a span, while `fence` holds. */
export interface Route extends Span {
  readonly rangeId: number;
  readonly shard: Shard;
  /** The range's ownership key. Empty under a fixed map. */
  readonly fence: readonly Fence[];
  /**
   * The epoch of the cached map when the ownership key was read. It is 0 if the key was read at the
   * `'stale'` level, since such a read may have returned an old key.
   */
  readonly epoch: number;
  /**
   * The map epoch that the ownership key records. Every router whose calls the shard accepts for
   * this range has a map of at least this epoch.
   */
  readonly fencedEpoch: number;
  /** The generation of the shard's state in which the ownership key was read. */
  readonly generation: number;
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
  /** Whether it has seen a sign of `@ds/txn` in the store. */
  hasTransactions = false;
  /** Whether all calls see and write values as they are stored (plain-calls/). */
  showsIntents = false;
  readonly options: Settings;
  readonly clock: Settings['clock'];
  readonly layout: Layout;
  /** Unverified handles by shard id. Use {@link shard} to read or write. */
  readonly handles: Map<string, Kv>;
  readonly mapStore: MapStore;
  readonly monitor: Monitor;
  readonly backpressure: Backpressure = new Backpressure(this);
  readonly transactionFlags: TransactionFlags = new TransactionFlags(this);
  /** The guarantees that every shard has. */
  limits!: Guarantees;
  /** The attempts that were repeated because a range had moved or was frozen. */
  retries = 0;

  /** Called when a call has waited for a third of `timeoutMs` on an unchanged map. */
  onStall: (() => Promise<unknown>) | undefined;
  /**
   * Called for each key that is read or written, and for the first key of each scan. The balancer
   * uses it to sample the load.
   */
  onRequest: ((placed: Uint8Array, shard: Shard) => void) | undefined;
  /**
   * Functions that the indexes register. For each write in a store with an index, each returns the
   * attachments, such as index entries, to store with the record.
   */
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
  /** The shard number that each of `handles` is believed to be. */
  readonly #handleNumbers: Map<string, number>;
  /** The newest epoch that was found in a shard. */
  #minEpoch = 0;
  /** By range id. */
  readonly #routes = new Map<number, Route>();
  readonly #loading = new Map<string, Promise<void>>();

  private constructor(
    options: Settings,
    handles: Map<string, Kv>,
    mapStore: MapStore,
    stored: StoredMap,
  ) {
    this.options = options;
    this.clock = options.clock;
    this.layout = new Layout({ ...stored.map, partitionKey: options.partitionKey });
    this.handles = handles;
    this.mapStore = mapStore;
    this.monitor = new Monitor(this);
    this.#handleNumbers = new Map(stored.map.shards.map(({ id, number }) => [id, number]));
    this.#stored = stored;
  }

  static async open(options: Settings): Promise<Router> {
    const handles = new Map(Object.entries(options.shards));
    const mapStore = new MapStore(options, handles);
    const stored = await openMap(options, mapStore).catch(async (error) => {
      await mapStore.close();
      throw error;
    });
    const router = new Router(options, handles, mapStore, stored);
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

  /** The cached map, with its store and version. */
  get stored(): StoredMap {
    return this.#stored;
  }

  /** The store that holds the cached map. */
  get mapKv(): Kv {
    return this.#stored.store;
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
      const stored = this.#stored;
      const { map } = stored;
      const changed = change(map);
      if (!changed) return map;
      const next = { ...changed, epoch: map.epoch + 1 };
      if (!isValidMap(next))
        throw new RangeError('the new shard map is invalid and was not stored');
      try {
        this.adopt(await this.mapStore.write(stored, next, eitherSignal(signal, this.signal)));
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

  /** The store that this router has for a shard, whatever its identity. */
  async handle(entry: ShardEntry): Promise<Kv> {
    const { id, number, address } = entry;
    const { connect } = this.options;
    const connected = this.#connected.get(number);
    if (connected) return connected;
    const given = this.handles.get(id);
    // If `replaceShard` has moved this shard to a new address, the handle that was given for its id
    // points to the old store. Connect to the new address instead.
    const isReplaced = this.#handleNumbers.get(id) !== number && address !== undefined;
    if (given && !(connect && isReplaced)) return given;
    if (connect) return this.#connect(entry);
    const message = `this router has no handle of shard '${id}'; pass it in shards, or pass connect`;
    throw new ShardError('SHARD_UNKNOWN', message);
  }

  /** Makes `kv` the handle of a shard that is being added or replaced. */
  setHandle({ id, number }: ShardEntry, kv: Kv): void {
    this.handles.set(id, kv);
    this.#handleNumbers.set(id, number);
  }

  /** @throws {ShardError} `SHARD_FUTURE_EPOCH` if a shard has seen a newer map than the cached one */
  checkMap(): void {
    if (this.map.epoch < this.#minEpoch) throw this.monitor.mapFault;
  }

  /** Stops all routing until the stored map has reached `epoch`. Returns `fault`. */
  distrustMap(fault: Error, epoch: number): Error {
    this.#minEpoch = Math.max(this.#minEpoch, epoch);
    this.#routes.clear();
    this.monitor.mapFault = fault;
    return fault;
  }

  /** The requests that this router has sent to a shard. */
  requests({ number }: ShardEntry): number {
    return this.#shards.get(number)?.requests ?? 0;
  }

  /** The cached route of a placement key, if `call` may use it. */
  cachedRoute(placed: Uint8Array, call: RoutedCall, nowMs?: number): Route | undefined {
    const { map } = this.#stored;
    const index = rangeIndex(map, placed);
    const { id, start } = map.ranges[index]!;
    const route = this.#routes.get(id);
    if (!route || !this.#isFresh(route, call, nowMs)) return undefined;
    // Fast path: if the route has the very same bound objects as the map's range, it covers the
    // whole range, and the key need not be compared with its bounds.
    const isWhole = route.start === start && route.end === map.ranges[index + 1]?.start;
    return isWhole || contains(route, placed) ? route : undefined;
  }

  /**
   * Returns the route for the key `placed`, and loads it if necessary. With `below`, it returns the
   * route for the keys just below `placed`, or for the last keys if `placed` is undefined. Call it
   * inside {@link run}, which retries if the range is not being served.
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
    if (loaded) return loaded;
    const distrusted = this.#routes.get(range.id);
    const cause =
      distrusted && !this.#isFresh(distrusted, call)
        ? 'was too slow, or failed other calls, while it was being verified'
        : 'does not serve the range';
    throw new Rerouted(`shard '${range.shard}' ${cause}`);
  }

  /**
   * Returns the error to throw for a failed call that was sent along `routes`. If the shard
   * rejected it because an ownership key has changed, the call had no effect, and the result is a
   * {@link Rerouted}, which causes a retry. Otherwise the result is `error`.
   */
  rejected(error: unknown, ...routes: readonly Route[]): unknown {
    if (routes[0] && hasCode(error, 'KV_FAILED'))
      routes[0].shard.state.engineFailure = error as KvError;
    if (this.map.fixed) return error;
    for (const { shard } of routes) this.monitor.record(shard.state, error);
    if (routes[0] && hasCode(error, 'KV_UNAVAILABLE')) this.monitor.onUnavailable(routes[0].shard);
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
      if (round > 0) await sleep(this.clock, backoffMs(round - 1, 1, MAX_BACKOFF_MS, 1.5), signal);
      // Keep retrying if the map is unreachable. The shard may serve the range again without any
      // change of the map, for example when a move is rolled back.
      await this.refresh(signal).catch((cause) => {
        if (!hasCode(cause, 'KV_UNAVAILABLE')) throw cause;
      });
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(new KvError('KV_CLOSED', 'the store is closed'));
    await this.monitor.close([...this.#shards.values()]);
    await Promise.all(this.onClose.map((stop) => stop()));
    await Promise.all([...this.#connected.values(), this.mapStore].map((each) => each.close()));
  }

  async #start(): Promise<void> {
    const { map } = this;
    const known = map.shards.filter(({ id }) => this.handles.has(id));
    const sample = known.length > 0 ? known : map.shards.slice(0, 1);
    const stores = await Promise.all(sample.map((entry) => this.handle(entry)));
    const offers = stores.map((kv) => kv.guarantees);
    this.limits = commonGuarantees(map.guarantees ? [map.guarantees, ...offers] : offers);
    if (!map.fixed && !isMovable(this.limits)) {
      const message = `the store '${map.name}' needs shards with linearizable reads, conditions and atomic batches; check the option shards`;
      throw new KvError('KV_UNSUPPORTED', message);
    }
    if (map.creating) {
      for (const entry of map.shards)
        await claimInitialShard(await this.handle(entry), map, entry.id);
      await this.updateMap(({ creating, ...rest }) => creating && rest);
    }
    // One unreachable shard must not keep the others from serving. It is verified on first use.
    const tolerate = (error: unknown): void => {
      if (!hasCode(error, 'KV_UNAVAILABLE', 'SHARD_UNKNOWN', 'SHARD_FUTURE_EPOCH')) throw error;
    };
    const verify = async ({ id }: ShardEntry): Promise<void> => {
      const shard = await this.shard(id);
      const hasRanges = this.map.ranges.some((range) => range.shard === id);
      await this.monitor.measure(shard);
      if (map.fixed) return;
      const checking = hasRanges
        ? this.monitor.audit(shard, this.signal)
        : this.monitor.checkLock(id, shard.kv, this.signal);
      // A damaged record fails only the calls that need it.
      await checking.catch((error) => (hasCode(error, 'KV_CORRUPT') ? undefined : tolerate(error)));
    };
    await Promise.all(sample.map((entry) => verify(entry).catch(tolerate)));
    // Also check the stores that the map does not list. If the map was restored from a backup, it
    // lacks the shards that were added since, and the later epochs recorded in them reveal the
    // restore.
    const unlisted = [...this.handles].filter(([id]) => !map.shards.some((s) => s.id === id));
    for (const [id, kv] of map.fixed ? [] : unlisted) await this.monitor.checkUnlisted(id, kv);
  }

  async #connect(entry: ShardEntry): Promise<Kv> {
    const kv = await connectTo(this.options.connect!, entry);
    if (this.signal.aborted) await kv.close();
    this.signal.throwIfAborted();
    this.#connected.set(entry.number, kv);
    return kv;
  }

  /** The handle of a shard or, if that is another store, the result of `connect`. */
  async #identify(entry: ShardEntry): Promise<Kv> {
    const faultOf = async (kv: Kv): Promise<Error | undefined> => {
      checkGuarantees(entry.id, kv.guarantees, this.limits);
      const identity = await identityOf(kv, this.signal);
      const fault = identityFault(this.map, entry, identity);
      if (!fault || identity) return fault;
      if (this.map.fixed) return readsOwnWrites(kv.guarantees) ? fault : undefined;
      // A shard without ranges may be in the middle of being removed.
      const hasRanges = (map: ShardMap) => map.ranges.some(({ shard }) => shard === entry.id);
      return hasRanges(this.map) && hasRanges(await this.refresh()) ? fault : undefined;
    };
    const kv = await this.handle(entry);
    const fault = await faultOf(kv);
    if (!fault) return kv;
    if (!this.options.connect || this.#connected.has(entry.number)) throw fault;
    const other = await this.#connect(entry).catch(() => undefined);
    if (other && !(await faultOf(other).catch(() => fault))) return other;
    // The given handle stays in use, because the operator may restore that store.
    this.#connected.delete(entry.number);
    if (other && other !== kv) await other.close();
    throw fault;
  }

  async #verify(entry: ShardEntry): Promise<Shard> {
    const { id, number } = entry;
    const state = this.monitor.stateOf(entry);
    const kv = await this.#identify(entry).catch((error) => {
      this.monitor.record(state, error);
      state.isReachable = error === state.fault;
      throw error;
    });
    // If the shard is a router too, the intents in it are this store's.
    (kv as { transactionHooks?: TransactionHooks }).transactionHooks?.showIntents?.();
    state.isReachable = true;
    if (this.map.fixed) state.fault = undefined;
    const shard = {
      id,
      number,
      kv,
      versionPrefix: this.map.fixed ? '' : `${number}:`,
      requests: 0,
      state,
    };
    this.#shards.set(number, shard);
    return shard;
  }

  async #readMap(): Promise<void> {
    const known = this.#stored;
    const { name, storeId, epoch } = known.map;
    const stored = await this.mapStore.read(known, this.signal);
    if (stored?.map.storeId !== storeId) {
      const message = `the map of '${name}' was deleted or replaced by that of another store; ${REBUILD_REMEDY}`;
      // The cached map is still right, because nobody can change a lost one.
      this.monitor.mapFault = new ShardError('SHARD_FOREIGN', message);
      throw this.monitor.mapFault;
    }
    if (stored.map.epoch < epoch) {
      this.monitor.mapFault = futureEpoch('this router', epoch, stored.map);
      throw this.monitor.mapFault;
    }
    if (stored.map.epoch >= this.#minEpoch) this.monitor.mapFault = undefined;
    this.adopt(stored);
  }

  /** Caches a map that was just read or written, unless a newer one is known. */
  adopt(stored: StoredMap): void {
    const { name, epoch, ranges } = stored.map;
    if (epoch < this.map.epoch) return;
    const isNew = epoch > this.map.epoch;
    this.#stored = stored;
    if (!isNew) return;
    this.monitor.onMap(stored.map);
    for (const number of this.#shards.keys()) {
      if (!stored.map.shards.some((entry) => entry.number === number)) this.#shards.delete(number);
    }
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
        generation: 0,
      });
      return;
    }
    // A shard has seen a newer map. Either the cached one is merely old, or the stored one was
    // restored from a backup, which `checkMap` then reports.
    if (this.map.epoch < this.#minEpoch) await this.refresh();
    this.checkMap();
    const { state } = shard;
    const key = ownershipKey(range.id);
    const isTrusted = this.clock.monotonic() < state.trustedUntilMs;
    // A stale read must not need a quorum.
    const checking = isStale && !state.fault ? undefined : this.monitor.check(shard);
    if (!isTrusted) await checking;
    const { generation } = state;
    const consistency = isStale ? 'stale' : 'linearizable';
    const reading = shard.kv.get(key, { consistency, signal: this.signal });
    const [entry] = await Promise.all([reading, checking]);
    const ownership = entry && decodeOwnership(entry.value);
    await this.monitor.checkEpoch(shard.id, ownership?.epoch ?? 0, this.signal);
    const spanIn = (within: ShardMap): Span | undefined => {
      const at = within.ranges.findIndex(
        ({ id, shard: owner }) => id === range.id && owner === shard.id,
      );
      return at < 0 ? undefined : rangeAt(within, at);
    };
    const expected = spanIn(map);
    const isServing = ownership?.state === 'serving';
    // The ownership key must equal the map's range if all of this holds:
    // - It was read linearizably, so it is not just a lagging replica's.
    // - The map gives the range to this shard, and no mover is changing the shard.
    // - The router has seen no newer map during the read.
    // A difference then suggests that the shard was restored.
    if (!isStale && expected && isSettled(map, shard.id) && this.map.epoch === map.epoch) {
      if (!isServing || !isSameSpan(ownership, expected)) {
        await this.monitor.confirmMismatch(shard, map, this.signal);
        return;
      }
    }
    const current = spanIn(this.map);
    // A key is served only if both the shard and the latest map say so. A frozen range is about to
    // move, and a map that is older than a shard has seen proves nothing.
    const served = isServing && current && intersect(ownership, current);
    if (!entry || !served || this.map.epoch < this.#minEpoch) return;
    const { start, end } = served;
    const { epoch } = ownership;
    // Frozen, so that the shard's `Kv` validates and copies it only once.
    const fence = Object.freeze([{ key, version: entry.version }]);
    this.#routes.set(range.id, {
      start,
      end,
      rangeId: range.id,
      shard,
      fence,
      epoch: isStale ? 0 : map.epoch,
      fencedEpoch: epoch,
      generation: isStale ? -1 : generation,
    });
  }

  #isFresh(
    route: Route,
    { bookmark, consistency }: RoutedCall,
    nowMs = this.clock.monotonic(),
  ): boolean {
    const { state } = route.shard;
    if (this.map.fixed) return true;
    // The shard is known to be empty, foreign or restored, so even a stale read could be wrong.
    if (state.fault) return false;
    if (consistency === 'stale') return true;
    // A lagging replica may pass an old fence although the session has written elsewhere since.
    if (consistency === 'session')
      return !bookmark || route.epoch >= sessionEpoch(this.map, bookmark);
    // A restore brings an old ownership key back, which would pass this route's fence. So the
    // monitor must trust the shard now, and that trust must not have lapsed since the key was read.
    return route.generation === state.generation && nowMs < state.trustedUntilMs;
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
  return tasks.getOrInsertComputed(key, () => start().finally(() => tasks.delete(key)));
}

/** Whether a default read sees every default write, so that a missing identity is conclusive. */
function readsOwnWrites({ reads, acks, conflicts }: Guarantees): boolean {
  const isStrong = reads[0] === 'linearizable' || (reads[0] === 'quorum' && acks[0] !== 'one');
  return isStrong && conflicts !== 'merge';
}
