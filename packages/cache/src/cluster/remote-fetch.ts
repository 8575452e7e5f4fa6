/**
 * How a node gets a value that it does not hold: it asks the owner, and loads when told to.
 *
 * However many callers want a key, one fetch runs on a node, and they share its result. But a
 * caller must not get a result that had become old before he came. So a fetch can be joined only
 * while a lease covers it: until then, no invalidation is confirmed before this node has heard of
 * it. A value that is loaded without an owner, who could tell of invalidations, is for those alone
 * who came before the load began.
 */

import type { Clock } from '@ds/clock';
import { show } from '@ds/internal';
import { copyPlain, type NodeId, TransportError } from '@ds/transport';
import type { Cache, EntryOptions, LoadContext, Loader } from '../cache.ts';
import { instant, Lease } from '../lease.ts';
import { asTheyAre, noLoader } from '../loader.ts';
import { Loads } from '../single-flight.ts';
import type { Leases } from './leases.ts';
import { type ClusterMemory, entryOptions, type Held } from './local-store.ts';
import type { ClusterRequest, ClusterResponse, KeepMs, Shared } from './messages.ts';
import type { ClusterRules } from './safety-rules.ts';

export interface FetchingOptions {
  readonly cache: Cache<string, Held>;
  readonly memory: ClusterMemory;
  readonly leases: Leases;
  readonly rules: ClusterRules;
  readonly clock: Clock;
  readonly self: NodeId;
  /** Drawn when this node started. */
  readonly life: number;
  readonly own: Lease;
  readonly leaseMs: number;
  readonly ttlMs: number | undefined;
  readonly missingTtlMs: number;
  readonly loadTimeoutMs: number;
  readonly ownerOf: (key: string) => NodeId | undefined;
  readonly request: (
    to: NodeId,
    body: ClusterRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal },
  ) => Promise<ClusterResponse>;
}

/** A fetch under way, and the lease that covers it. Without one it may be joined at any time. */
interface Fetch {
  cover: Lease | undefined;
}

const NOT_AT_ALL: EntryOptions = { ttlMs: 0 };
const REFUSED: ClusterResponse = { type: 'refused' };

/** An owner that did not answer, and why. */
interface Silence {
  readonly untilMs: number;
  readonly error: unknown;
}

export class Fetching<V> {
  readonly #options: FetchingOptions;
  readonly #fetches = new Map<string, Fetch>();
  /** Loads without an owner: one for each key. */
  readonly #alone: Loads<string, Shared>;
  readonly #silent = new Map<NodeId, Silence>();
  /** The latest question's number. They grow, also from one life to the next. */
  #asked: number;
  /** Loads since the beginning, and those of them that no owner had a part in. */
  readonly counts = { loads: 0, alone: 0 };

  constructor(options: FetchingOptions) {
    this.#options = options;
    this.#alone = new Loads(options.clock, options.loadTimeoutMs);
    this.#asked = Math.max(0, Math.floor(options.clock.now()));
  }

  /** Owners that do not answer, and what was the matter. */
  silent(): Record<NodeId, string> {
    return Object.fromEntries([...this.#silent].map(([node, { error }]) => [node, String(error)]));
  }

  /** These are the nodes now. What an owner that is no longer one loads is not for who comes now. */
  viewChanged(nodes: readonly NodeId[]): void {
    for (const node of this.#silent.keys()) if (!nodes.includes(node)) this.#silent.delete(node);
    this.detach(() => true);
  }

  /** Lets nobody join the fetches under way of which `concerns` holds. */
  detach(concerns: (key: string) => boolean): void {
    for (const key of this.#fetches.keys()) if (concerns(key)) this.#options.cache.delete(key);
  }

  async fetch(
    key: string,
    load: Loader<string, V>,
    entry: EntryOptions,
    signal: AbortSignal | undefined,
  ): Promise<Held> {
    const { cache, memory, clock, rules } = this.#options;
    // What is there cannot be served, or nobody would have come here.
    const known = memory.peek(key);
    const cover = this.#fetches.get(key)?.cover;
    const mayJoin = cover === undefined || rules.mayJoin(cover.holds(clock));
    if (known !== undefined || !mayJoin) cache.delete(key);
    const own = asTheyAre(entry);
    return cache.fetch(key, (_, context) => this.#run(key, { load, entry: own, known, context }), {
      signal,
    });
  }

  async #run(key: string, work: Work<V>): Promise<Held> {
    const fetch: Fetch = { cover: undefined };
    this.#fetches.set(key, fetch);
    try {
      return await this.#ask(key, work, fetch);
    } finally {
      if (this.#fetches.get(key) === fetch) this.#fetches.delete(key);
    }
  }

  async #ask(key: string, work: Work<V>, fetch: Fetch): Promise<Held> {
    const { leaseMs, clock, self, own, leases, ownerOf } = this.#options;
    const { signal } = work.context;
    for (;;) {
      signal.throwIfAborted();
      const owner = ownerOf(key);
      const sentAt = instant(clock);
      if (owner === undefined || (this.#silent.get(owner)?.untilMs ?? 0) > sentAt.monotonicMs) {
        return this.#loadAlone(key, work, fetch);
      }
      // Until the owner answers, this is for how long it would wait for this node.
      fetch.cover = new Lease();
      fetch.cover.extend(sentAt, leaseMs);
      const response = await this.#question(owner, key, work);
      if (response.type === 'refused' || response.type === 'done') {
        return this.#loadAlone(key, work, fetch);
      }
      const granted = owner === self ? undefined : leases.take(owner, response.lease);
      granted?.extend(sentAt, leaseMs);
      const lease = granted ?? own;
      if (response.type === 'again') continue;
      if (response.type === 'load') {
        fetch.cover = lease;
        // As long as the load is named with each renewal, the owner does not give it to another.
        granted?.loads.set(key, response.token);
        try {
          return await this.#loadFor(owner, response.token, lease, key, work);
        } finally {
          if (granted?.loads.get(key) === response.token) granted.loads.delete(key);
        }
      }
      const found = response.type === 'same' ? work.known : response;
      // Nobody is told that he has the latest when he has nothing.
      if (found === undefined) return this.#loadAlone(key, work, fetch);
      const keepMs = aged(response.keepMs, clock.monotonic() - sentAt.monotonicMs);
      return this.#keep(work, { ...found, keepMs }, found.version, lease);
    }
  }

  async #question(owner: NodeId, key: string, work: Work<V>): Promise<ClusterResponse> {
    const { request, leaseMs, clock, life } = this.#options;
    const { context, known } = work;
    this.#asked += 1;
    const version = known?.version ?? 0;
    const question = { type: 'ask', life, id: this.#asked, key, version } as const;
    try {
      const options = { timeoutMs: leaseMs, signal: context.signal };
      const response = await request(owner, question, options);
      this.#silent.delete(owner);
      return response;
    } catch (error) {
      context.signal.throwIfAborted();
      if (!(error instanceof TransportError)) throw error;
      // The next callers do not wait for it as long as this one has.
      const pauseMs = error.code === 'REQUEST_TIMED_OUT' ? leaseMs : 0;
      this.#silent.set(owner, { untilMs: clock.monotonic() + pauseMs, error });
      return REFUSED;
    }
  }

  /** Loads for all nodes, as the owner has told this one to. */
  async #loadFor(
    owner: NodeId,
    token: number,
    lease: Lease,
    key: string,
    work: Work<V>,
  ): Promise<Held> {
    const { leaseMs, self, request, memory } = this.#options;
    const tell = (body: ClusterRequest): Promise<ClusterResponse> => {
      return request(owner, body, { timeoutMs: leaseMs });
    };
    let shared: Shared;
    try {
      shared = await this.#load(key, work);
    } catch (error) {
      // Should this be lost, the owner notices that the load is no longer renewed.
      tell({ type: 'fail', key, token }).catch(() => {});
      throw error;
    }
    const told = tell({ type: 'fill', key, token, ...shared });
    if (owner !== self) {
      // A value that is too large to be sent is loaded by each node that wants it.
      told.catch(() => tell({ type: 'fail', key, token }).catch(() => {}));
      return this.#keep(work, shared, token, lease);
    }
    // As the owner, this node has put it into the same cache by now, unless it may not be kept.
    await told;
    work.context.keep(NOT_AT_ALL);
    return memory.hold(shared, token, new Lease());
  }

  /** Loads when there is no owner to ask. The value is not kept, and one load runs at a time. */
  async #loadAlone(key: string, work: Work<V>, fetch: Fetch): Promise<Held> {
    const { signal, keep } = work.context;
    fetch.cover = undefined;
    for (let other = this.#alone.get(key); other; other = this.#alone.get(key)) {
      try {
        await this.#alone.wait(other, signal);
      } catch (error) {
        // A failure of the other load is gone with it. Any other problem is one of this load.
        if (this.#alone.get(key) === other) throw error;
      }
    }
    signal.throwIfAborted();
    // Whoever asks from now on must not get what is loaded now.
    fetch.cover = new Lease();
    if (work.load !== noLoader) this.counts.alone += 1;
    const loading = this.#alone.start(
      key,
      () => this.#load(key, work),
      () => {},
    );
    const shared = await this.#alone.wait(loading, signal);
    keep(NOT_AT_ALL);
    return this.#options.memory.hold(shared, 0, new Lease());
  }

  /** Calls the user's loader. */
  async #load(key: string, { load, entry, known, context }: Work<V>): Promise<Shared> {
    const { ttlMs, missingTtlMs } = this.#options;
    let keep = entry;
    const ownContext: LoadContext<V> = {
      signal: context.signal,
      previous: known?.value as V | undefined,
      keep: (more) => {
        context.keep(more);
        const { ttlMs: keepMs = keep.ttlMs, tags: named = [] } = more;
        // Whoever fetches with a tag asks again until the value carries it.
        keep = { ttlMs: keepMs, tags: [...new Set([...(keep.tags ?? []), ...named])] };
      },
    };
    if (load !== noLoader) this.counts.loads += 1;
    const value = await load(key, ownContext);
    const tags = keep.tags ?? [];
    if (value === undefined) return { keepMs: missingTtlMs, tags };
    const keepMs = value === null ? missingTtlMs : (keep.ttlMs ?? ttlMs ?? null);
    return { value: copyLoaded(key, value), keepMs, tags };
  }

  /** What the cache beneath is to keep, unless it was told meanwhile that this is old. */
  #keep({ context }: Work<V>, shared: Shared, version: number, lease: Lease): Held {
    context.keep(entryOptions(shared.keepMs, shared.tags));
    return this.#options.memory.hold(shared, version, lease);
  }
}

/** What one fetch is about. */
interface Work<V> {
  readonly load: Loader<string, V>;
  readonly entry: EntryOptions;
  /** What this node held before. */
  readonly known: Held | undefined;
  readonly context: LoadContext<Held>;
}

function aged(keepMs: KeepMs, byMs: number): KeepMs {
  return keepMs === null ? null : Math.max(0, keepMs - byMs);
}

/** Copies a loader's result into the form in which other nodes would receive it. */
function copyLoaded(key: string, value: unknown): unknown {
  try {
    return copyPlain(value);
  } catch (cause) {
    const { message } = cause as Error;
    throw new TypeError(
      `ClusterCache: what was loaded for ${show(key)} cannot go to other nodes: ${message}`,
      { cause },
    );
  }
}
