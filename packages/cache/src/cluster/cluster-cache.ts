/**
 * One cache on many nodes: each value is loaded once, kept where it is used, and gone everywhere
 * when a deletion has returned.
 *
 * Each key has an owner among the nodes, and the owner knows who holds the key. Its rules stand in
 * directory.ts, those of a holder in fetching.ts and memory.ts. This file connects them to the
 * ports: time, and messages.
 */

import { type Clock, sleep, systemClock, type Timer } from '@ds/clock';
import {
  argument,
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  positive,
  signal as signalKind,
  text,
} from '@ds/internal';
import { type NodeId, Requests } from '@ds/transport';
import { Cache, type CacheStatus, type FetchOptions, type Loader } from '../cache.ts';
import { CacheError } from '../errors.ts';
import { instant, Lease } from '../lease.ts';
import { hadNoLoader, noLoader } from '../loader.ts';
import { Directory } from './directory.ts';
import { Fetching } from './remote-fetch.ts';
import { Leases, type OwnerLease } from './leases.ts';
import { ClusterMemory, type Held, handOut } from './local-store.ts';
import {
  type ClusterRequest,
  type ClusterResponse,
  decodeRequest,
  decodeResponse,
  type Scope,
} from './messages.ts';
import { CLUSTER_FIELDS, type ClusterCacheOptions } from './options.ts';
import { type Exchange, Owner } from './directory-driver.ts';
import { type ClusterRules, clusterRules } from './safety-rules.ts';
import { Tenure } from './ownership-tracker.ts';
import { type ClusterView, nodesOf } from './view.ts';

export interface DeleteOptions {
  /**
   * Gives up after this long. @default four leases, and the time that a new view takes
   */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Those of `delete`, and those of `fetch`. */
export interface UpdateOptions extends DeleteOptions, FetchOptions {}

export interface ClusterCacheStatus {
  readonly entries: number;
  readonly hits: number;
  readonly misses: number;
  /** Loads by this node. */
  readonly loads: number;
  /** Those of them whose result was not kept, since the key's owner was not to be asked. */
  readonly loadsAlone: number;
  /** Owners that do not answer, with the reason. */
  readonly silentOwners: Readonly<Record<NodeId, string>>;
  /** Keys of this node that others may hold. */
  readonly trackedKeys: number;
  /** Deletions that wait for others. */
  readonly pendingDeletions: number;
  /** Of the cache beneath. */
  readonly removals: CacheStatus['removals'];
}

const FETCH_FIELDS: Fields<FetchOptions> = {
  ttlMs: positive,
  tags: arrayOf(text),
  signal: signalKind,
};
const DELETE_FIELDS: Fields<DeleteOptions> = { timeoutMs: positive, signal: signalKind };
const UPDATE_FIELDS: Fields<UpdateOptions> = { ...FETCH_FIELDS, ...DELETE_FIELDS };

/** Times in a lease at which it is renewed. */
const RENEWALS = 4;
/** Keys that were deleted elsewhere, and of which a new value may be offered. */
const MAX_RECALLED = 1_000;

export class ClusterCache<V> implements AsyncDisposable {
  readonly #cache: Cache<string, Held>;
  readonly #memory: ClusterMemory;
  readonly #fetching: Fetching<V>;
  readonly #directory: Directory;
  readonly #owner: Owner;
  readonly #exchange: Exchange;
  readonly #leases = new Leases();
  /** On itself: ends when this node does not look at the view. */
  readonly #own = new Lease();
  readonly #tenure: Tenure;
  readonly #view: () => ClusterView | undefined;
  readonly #clock: Clock;
  readonly #self: NodeId;
  readonly #leaseMs: number;
  readonly #viewLagMs: number;
  /** What this node had until it was deleted. */
  readonly #recalled = new Set<string>();
  #timer: Timer | undefined;
  /** The latest deletion's number, by which its owner knows it again. No two lives share any. */
  #deletions: number;
  #hits = 0;
  #misses = 0;
  #closed = false;

  constructor(options: ClusterCacheOptions<V>) {
    const fields = CLUSTER_FIELDS as Fields<ClusterCacheOptions<V>>;
    const given = checkOptions('ClusterCache', options, fields);
    const { transport, view, name = 'cache', clock = systemClock, random = Math.random } = given;
    const { leaseMs = 3_000, viewLagMs = 1_000, maxClockDrift = 0.01 } = given;
    const { ttlMs, missingTtlMs = 0, maxTrackedKeys = 100_000, loadTimeoutMs = 30_000 } = given;
    if (3 * viewLagMs > 2 * leaseMs) {
      throw new RangeError(
        `ClusterCache: leaseMs (${leaseMs}) has to be at least 1.5 times viewLagMs (${viewLagMs}), ` +
          'or no owner could be sure that it still is one',
      );
    }
    const { rules } = this;
    const self = transport.self;
    const draw = (): number => Math.floor(random() * 2 ** 48);
    const life = draw();
    this.#view = view;
    this.#clock = clock;
    this.#self = self;
    this.#leaseMs = leaseMs;
    this.#viewLagMs = viewLagMs;
    this.#deletions = draw();
    this.#tenure = new Tenure({ self, viewLagMs, maxGapMs: Math.max(0, leaseMs - viewLagMs) });
    this.#cache = new Cache(localOptions(given));
    const [cache, tenure, own, leases] = [this.#cache, this.#tenure, this.#own, this.#leases];
    this.#memory = new ClusterMemory({ cache, clock, tenure, rules, own });
    const memory = this.#memory;
    const forget = (scope: Scope): void => this.#forget(scope);
    this.#directory = new Directory({
      ...{ self, tenure, rules, leaseMs, maxClockDrift, maxTrackedKeys },
      // By a clock that runs fast, the others seem to learn of a view later than they do.
      viewLagMs: viewLagMs * (1 + maxClockDrift),
      home: {
        get: (key) => memory.get(key),
        set: (key, stored) => memory.set(key, stored),
        forget,
      },
      firstId: draw(),
    });
    this.#exchange = new Requests({
      ...{ transport, clock, name, random, decodeRequest, decodeResponse },
    });
    this.#owner = new Owner({
      ...{ directory: this.#directory, exchange: this.#exchange, clock, forget },
      offered: (key) => this.#takeOffer(key),
      repeatMs: leaseMs / RENEWALS,
    });
    this.#fetching = new Fetching({
      ...{ cache, memory, leases, rules, clock, self, life, own, leaseMs, ttlMs, missingTtlMs },
      loadTimeoutMs,
      ownerOf: (key) => this.#look()?.ownerOf(key).node,
      request: (to, body, how) => this.#request(to, body, how),
    });
    this.#exchange.serve((from, request, context) => {
      this.#look();
      return this.#owner.answer(from, request, context);
    });
    this.#look();
    this.#beat();
  }

  /** @internal For tests, which replace one. */
  protected get rules(): ClusterRules {
    return clusterRules;
  }

  /** What this node holds and may serve now, without asking anybody. */
  get(key: string): V | undefined {
    const held = this.#memory.read(key);
    if (held === undefined) {
      this.#misses += 1;
      return undefined;
    }
    this.#hits += 1;
    return handOut(held) as V;
  }

  /**
   * The value of `key`, from this node, from its owner, or else from `load`, which one node at a
   * time runs. What it returns is plain data. All callers share it, so it is frozen.
   */
  async fetch(key: string, load: Loader<string, V>, options: FetchOptions = {}): Promise<V> {
    argument('ClusterCache.fetch: the key', key, text);
    argument('ClusterCache.fetch: load', load, callable);
    const { signal, ...entry } = checkOptions('ClusterCache.fetch', options, FETCH_FIELDS);
    this.#checkOpen();
    signal?.throwIfAborted();
    let held = this.#memory.read(key);
    if (held !== undefined) {
      this.#hits += 1;
    } else {
      this.#misses += 1;
      try {
        held = await this.#fetching.fetch(key, load, entry, signal);
      } catch (error) {
        if (hadNoLoader(error)) return this.fetch(key, load, options);
        throw error;
      }
    }
    const { tags = [] } = entry;
    // What no node keeps has no version, and nobody needs to find it by its tags.
    if (held.version === 0 || tags.every((tag) => held.tags.includes(tag))) {
      return handOut(held) as V;
    }
    // A deletion by tag has to find every copy, so all nodes let go of those without the tag.
    await this.delete(key, { signal });
    return this.fetch(key, load, { ...options, tags: [...held.tags, ...tags] });
  }

  /**
   * When this has resolved, no node serves the value that `key` had when it was called. Delete
   * after you have written to where the value comes from.
   * @throws {CacheError} `CACHE_NOT_INVALIDATED` when the key's owner cannot be reached
   */
  async delete(key: string, options?: DeleteOptions): Promise<void> {
    argument('ClusterCache.delete: the key', key, text);
    await this.#invalidate({ by: 'key', text: key }, options);
  }

  /**
   * As {@link delete}, then loads the new value, and has all nodes take it that had the old one, so
   * that nobody waits there. Returns the new value.
   */
  async update(key: string, load: Loader<string, V>, options: UpdateOptions = {}): Promise<V> {
    argument('ClusterCache.update: load', load, callable);
    const given = checkOptions('ClusterCache.update', options, UPDATE_FIELDS);
    const { timeoutMs, ...entry } = given;
    await this.delete(key, { timeoutMs, signal: entry.signal });
    const value = await this.fetch(key, load, entry);
    for (const node of nodesOf(this.#look() ?? NO_VIEW)) {
      if (node === this.#self) continue;
      // Should it be lost, that node asks when somebody wants the value.
      const how = { timeoutMs: this.#leaseMs };
      this.#exchange.request(node, { type: 'offer', key }, how).catch(() => {});
    }
    return value;
  }

  /** As {@link delete}, for all that was loaded with this tag. Asks every node. */
  async deleteTag(tag: string, options?: DeleteOptions): Promise<void> {
    argument('ClusterCache.deleteTag: the tag', tag, text);
    await this.#invalidate({ by: 'tag', text: tag }, options);
  }

  /** As {@link delete}, for all keys that begin with `prefix`. Asks every node. */
  async deletePrefix(prefix: string, options?: DeleteOptions): Promise<void> {
    argument('ClusterCache.deletePrefix: the prefix', prefix, text);
    await this.#invalidate({ by: 'prefix', text: prefix }, options);
  }

  /** As {@link delete}, for everything. */
  async clear(options?: DeleteOptions): Promise<void> {
    await this.#invalidate({ by: 'prefix', text: '' }, options);
  }

  status(): ClusterCacheStatus {
    const { entries, removals } = this.#cache.status();
    const { trackedKeys, recalls } = this.#directory.status();
    const { loads, alone } = this.#fetching.counts;
    return {
      ...{ entries, removals, loads, trackedKeys, hits: this.#hits, misses: this.#misses },
      loadsAlone: alone,
      silentOwners: this.#fetching.silent(),
      pendingDeletions: recalls,
    };
  }

  /** Tells the others that this node serves nothing any more. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#timer?.cancel();
    this.#own.end();
    this.#cache.clear();
    for (const [owner, lease] of this.#leases) {
      lease.end();
      const options = { timeoutMs: this.#leaseMs };
      // Should it be lost, the lease runs out by itself.
      this.#exchange.request(owner, { type: 'leave', lease: lease.id }, options).catch(() => {});
    }
    this.#owner.close();
    this.#exchange.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #checkOpen(): void {
    if (this.#closed) throw new CacheError('CACHE_CLOSED', 'this cache was closed');
  }

  /** The view at hand. Everything that depends on who owns what looks first. */
  #look(): ClusterView | undefined {
    const now = instant(this.#clock);
    const latest = this.#view();
    if (this.#tenure.look(latest, now)) {
      this.#directory.viewChanged();
      this.#fetching.viewChanged(nodesOf(latest!));
    }
    const { view } = this.#tenure;
    if (view !== undefined) this.#own.extend(now, this.#leaseMs);
    return view;
  }

  #beat(): void {
    this.#timer = this.#clock.setTimer(this.#leaseMs / RENEWALS, () => {
      // Leases run out without it, and a timer would keep the process from ending.
      if (this.#exchange.isClosed()) return;
      this.#look();
      this.#owner.tick();
      for (const [owner, lease] of this.#leases) void this.#renew(owner, lease);
      this.#beat();
    });
  }

  async #renew(owner: NodeId, lease: OwnerLease): Promise<void> {
    const sentAt = instant(this.#clock);
    const request: ClusterRequest = { type: 'renew', lease: lease.id, loads: [...lease.loads] };
    try {
      const response = await this.#request(owner, request, { timeoutMs: this.#leaseMs });
      if (this.rules.isRenewed(response)) lease.extend(sentAt, this.#leaseMs);
      else this.#leases.lose(owner, lease);
    } catch {
      // Without an answer it runs out. What it covered is then asked for again.
      if (!lease.holds(this.#clock)) this.#leases.lose(owner, lease);
    }
  }

  async #request(
    to: NodeId,
    body: ClusterRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal },
  ): Promise<ClusterResponse> {
    if (to !== this.#self) return this.#exchange.request(to, body, options);
    return this.#owner.answer(to, body, { signal: options.signal });
  }

  /** Asks for a new value as every reader does, so all that holds for readers holds here. */
  #takeOffer(key: string): void {
    if (this.#closed || !this.#recalled.delete(key)) return;
    // Somebody here has asked since the deletion.
    if (this.#memory.read(key) !== undefined) return;
    this.#fetching.fetch(key, noLoader, {}, undefined).catch(() => {});
  }

  #forget(scope: Scope): void {
    const { by, text: what } = scope;
    if (by === 'key' && this.#memory.peek(what) !== undefined) {
      this.#recalled.add(what);
      const [first] = this.#recalled;
      if (this.#recalled.size > MAX_RECALLED) this.#recalled.delete(first!);
    }
    this.#memory.forget(scope);
    // Which tags a value will have is known only when it is there.
    this.#fetching.detach((key) => {
      return by === 'tag' || (by === 'key' ? key === what : key.startsWith(what));
    });
  }

  async #invalidate(scope: Scope, options: DeleteOptions = {}): Promise<void> {
    const defaultMs = 4 * this.#leaseMs + 2 * this.#viewLagMs;
    const { signal, timeoutMs = defaultMs } = checkOptions(
      'ClusterCache.delete',
      options,
      DELETE_FIELDS,
    );
    this.#checkOpen();
    signal?.throwIfAborted();
    this.#forget(scope);
    this.#deletions += 1;
    const id = this.#deletions;
    const endMs = this.#clock.monotonic() + timeoutMs;
    const confirmed = new Set<NodeId>();
    let epoch = -1;
    let cause: unknown;
    const ask = async (owner: NodeId): Promise<void> => {
      const how = { timeoutMs: this.#leaseMs, ...(signal && { signal }) };
      try {
        const { type } = await this.#request(owner, { type: 'invalidate', id, epoch, scope }, how);
        if (type === 'done') confirmed.add(owner);
        if (type !== 'refused') return;
        cause = new Error(`'${owner}' does not own it, or does not know yet`);
      } catch (error) {
        signal?.throwIfAborted();
        cause = error;
      }
      await sleep(this.#clock, this.#leaseMs / RENEWALS, signal);
    };
    for (;;) {
      this.#checkOpen();
      const view = this.#look();
      // A node that has left since may still serve it: those who stay wait for that.
      if (view !== undefined && view.epoch !== epoch) confirmed.clear();
      epoch = view?.epoch ?? epoch;
      const left = view && ownersOf(scope, view).filter((owner) => !confirmed.has(owner));
      if (left?.length === 0) return;
      if (this.#exchange.isClosed()) throw notInvalidated(scope, 'the transport is closed', cause);
      if (this.#clock.monotonic() >= endMs) throw notInvalidated(scope, silence(left), cause);
      if (left === undefined) await sleep(this.#clock, this.#leaseMs / RENEWALS, signal);
      else await Promise.all(left.map(ask));
    }
  }
}

/** While nobody knows who the nodes are. */
const NO_VIEW: Pick<ClusterView, 'nodes'> = { nodes: [] };

function ownersOf({ by, text: key }: Scope, view: ClusterView): readonly NodeId[] {
  return by === 'key' ? [view.ownerOf(key).node] : nodesOf(view);
}

function localOptions<V>(options: ClusterCacheOptions<V>) {
  const { maxEntries, maxWeight, weigh, ttlJitter, loadTimeoutMs, policy, clock, random } = options;
  return {
    ...(maxEntries !== undefined && { maxEntries }),
    ...(maxWeight !== undefined && { maxWeight }),
    ...(weigh && { weigh: (held: Held, key: string) => weigh(held.value as V, key) }),
    ...(ttlJitter !== undefined && { ttlJitter }),
    ...(loadTimeoutMs !== undefined && { loadTimeoutMs }),
    ...(policy && { policy }),
    ...(clock && { clock }),
    ...(random && { random }),
  };
}

function silence(left: readonly NodeId[] | undefined): string {
  return left === undefined ? 'the nodes are not known' : `no answer from ${left.join(', ')}`;
}

function notInvalidated({ by, text }: Scope, why: string, cause: unknown): CacheError {
  const message = `the ${by} '${text}' may still be served: ${why}`;
  return new CacheError('CACHE_NOT_INVALIDATED', message, { cause });
}
