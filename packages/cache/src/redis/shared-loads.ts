/**
 * Runs the loaders of a `TieredCache`, in one process at a time.
 *
 * 1. Claim the key in the store. If another process holds the claim, wait until the key changes.
 * 2. Stamp the tags: read their versions, which a deletion of a tag changes.
 * 3. Call the loader. If it names further tags, repeat from step 2.
 * 4. Fill the claim. That fails if the key was set or deleted since step 1.
 *
 * While the store is unavailable, the process loads *alone*: without a claim, and only for itself.
 */
import { type Clock, sleep } from '@ds/clock';
import { asContext, checkOptions, InFlightMap, offAbort, onAbort } from '@ds/internal';
import { instant, Lease } from '../lease.ts';
import { KEEP_FIELDS, type LoadContext, type Loader } from '../loader.ts';
import { LoaderSlices } from '../loader-slices.ts';
import { carriesAll, unionOf } from '../tags.ts';
import type { EntryCodec, MemoryEntry } from './memory-entry.ts';
import type { Stamp, Taken, Tier } from './tier.ts';
import { checkedTags, ignoreUnavailable } from './tier-calls.ts';

interface RunningLoad {
  /** New callers may join the load while this holds. Each step replaces it. */
  lease: Lease;
}

export interface LoadRequest<V> {
  readonly load: Loader<string, V>;
  readonly ttlMs: number;
  readonly tags: readonly string[];
}

/** A load for which callers wait. Its context tells the memory how long to keep the result. */
interface ForegroundLoad<V> extends LoadRequest<V> {
  readonly context: LoadContext<MemoryEntry>;
}

interface LoaderResult {
  /** The value that callers receive. */
  readonly value: unknown;
  /** The serialized value, or undefined if the loader found nothing. */
  readonly text: string | undefined;
  readonly ttlMs: number;
  /** The tags that the loader named. */
  readonly tags: readonly string[];
}

interface StampedResult {
  readonly loaded: LoaderResult;
  readonly tags: readonly string[];
  readonly stamp: Stamp | undefined;
}

/** A loader that names new tags in this many runs in a row gives a result that is not stored. */
const MAX_LOADER_RUNS = 3;
/** Bounds the tags of a value whose loader names new ones in every background refresh. */
const MAX_INHERITED_TAGS = 1_000;
/** Polling interval for a key that another process is loading, in case its invalidation is lost. */
const POLL_MS = 200;

export class SharedLoads<V> {
  readonly #tier: Tier;
  readonly #codec: EntryCodec<V>;
  readonly #clock: Clock;
  /** The cache's `staleWhileRevalidateMs`. */
  readonly #staleMs: number;
  /** The latest load in flight of each key. */
  readonly #running = new InFlightMap<string, RunningLoad>();
  /** Wake-up callbacks for keys that another process is loading. */
  readonly #waiters = new Map<string, () => void>();
  readonly #slices: LoaderSlices;
  loadsAlone = 0;

  constructor(tier: Tier, codec: EntryCodec<V>, clock: Clock, staleMs: number) {
    this.#tier = tier;
    this.#codec = codec;
    this.#clock = clock;
    this.#staleMs = staleMs;
    this.#slices = new LoaderSlices(clock);
  }

  /** Whether the key has a load in flight whose lease has ended. */
  hasExpired(key: string): boolean {
    return this.#running.get(key)?.lease.holds(this.#clock) === false;
  }

  /** Reports a change of a key, or with `undefined` of all keys. */
  wakeWaiters(key: string | undefined): void {
    for (const changed of key === undefined ? [...this.#waiters.keys()] : [key]) {
      this.#waiters.get(changed)?.();
    }
  }

  /** Replaces a stale value in the store, under the claim that `claimRefresh` has returned. */
  async refresh(
    key: string,
    claim: string,
    request: LoadRequest<V>,
    stale: MemoryEntry,
    signal: AbortSignal,
  ): Promise<void> {
    const context = { signal, previous: stale.value as V };
    const stamp = await this.#stamp(stale.tags!, request.ttlMs);
    const stamped = await this.#loadStamped(key, request, context, stale.tags!, stamp);
    signal.throwIfAborted();
    await this.#store(key, claim, stamped.loaded, stamped.stamp);
  }

  /** Resolves to the key's value, whichever process loads it. */
  async takeOrLoad(key: string, work: ForegroundLoad<V>): Promise<MemoryEntry> {
    const running = { lease: this.#maxStaleLease() };
    this.#running.set(key, running);
    try {
      return await this.#takeOrClaim(key, work, running);
    } finally {
      if (this.#running.get(key) === running) this.#running.delete(key);
    }
  }

  /** Takes the value from the store, or claims the load and runs it. */
  async #takeOrClaim(
    key: string,
    work: ForegroundLoad<V>,
    running: RunningLoad,
  ): Promise<MemoryEntry> {
    const { context } = work;
    for (;;) {
      context.signal.throwIfAborted();
      running.lease = this.#maxStaleLease();
      const taken = await this.#tier.take(key).catch(ignoreUnavailable);
      if (taken === undefined) return this.loadAlone(key, work, running);
      if (taken.type === 'load') {
        running.lease = taken.lease;
        return this.#loadForAll(key, taken, work, running);
      }
      if (taken.type === 'value') {
        context.keep({ ttlMs: taken.remainingMs + this.#staleMs, tags: taken.tags });
        return this.#codec.entryOfFound(taken);
      }
      await this.#untilChanged(key, context.signal);
    }
  }

  /** A lease of `maxStaleMs`, for a value whose invalidation this process may not receive. */
  #maxStaleLease(): Lease {
    const lease = new Lease();
    lease.extend(instant(this.#clock), this.#tier.maxStaleMs);
    return lease;
  }

  /** Steps 2 to 4. Every failure releases the claim, so that other processes need not wait. */
  async #loadForAll(
    key: string,
    { claim, lease }: Taken & { type: 'load' },
    work: ForegroundLoad<V>,
    running: RunningLoad,
  ): Promise<MemoryEntry> {
    const { signal } = work.context;
    // If the release is lost, the claim expires.
    const release = (): void => void this.#tier.release(key, claim).catch(() => {});

    let stamped: StampedResult;
    onAbort(signal, release);
    try {
      let stamp: Stamp | undefined;
      if (work.tags.length > 0) {
        stamp = await this.#stamp(work.tags, work.ttlMs).catch(ignoreUnavailable);
        if (stamp === undefined) {
          release();
          return await this.loadAlone(key, work, running);
        }
        running.lease = stamp.lease;
      }
      const context = { signal, previous: undefined };
      stamped = await this.#loadStamped(key, work, context, work.tags, stamp);
    } catch (error) {
      release();
      throw error;
    } finally {
      offAbort(signal, release);
    }

    const { loaded, tags, stamp } = stamped;
    const entry = this.#codec.entryOf(loaded, stamp?.lease ?? lease, loaded.ttlMs, tags);
    work.context.keep({ ttlMs: loaded.ttlMs + this.#staleMs, tags });
    const isStored = await this.#store(key, claim, loaded, stamp).catch((error) => {
      // A server that is out of memory refuses the value, but still releases the claim.
      release();
      ignoreUnavailable(error);
      this.loadsAlone += 1;
      return false;
    });
    if (isStored) return entry;

    // The value was not stored, for example after a deletion. Only existing callers may receive it.
    running.lease = new Lease();
    work.context.keep({ ttlMs: 0 });
    return { ...entry, tags: undefined };
  }

  /** Loads a value that only this process serves, for at most `maxStaleMs`. */
  async loadAlone(
    key: string,
    work: ForegroundLoad<V>,
    running?: RunningLoad,
  ): Promise<MemoryEntry> {
    const { context } = work;
    const lease = this.#maxStaleLease();
    if (running !== undefined) running.lease = lease;
    this.loadsAlone += 1;
    const loaded = await this.#callLoader(key, work, {
      signal: context.signal,
      previous: undefined,
    });
    context.keep({ ttlMs: loaded.ttlMs, tags: loaded.tags });
    const tags = loaded.ttlMs > 0 ? unionOf(work.tags, loaded.tags) : undefined;
    return { value: loaded.value, length: loaded.text?.length ?? 0, lease, tags };
  }

  async #callLoader(
    key: string,
    { load, ttlMs }: LoadRequest<V>,
    context: Omit<LoadContext<V>, 'keep'>,
  ): Promise<LoaderResult> {
    let keepMs = ttlMs;
    const tags: string[] = [];

    const keep: LoadContext<V>['keep'] = (more) => {
      const given = checkOptions('keep', more, KEEP_FIELDS);
      keepMs = given.ttlMs ?? keepMs;
      for (const tag of checkedTags(this.#tier, given)) tags.push(tag);
    };

    const value = await this.#slices.run(() => {
      // The last caller may have cancelled while the store was answering.
      context.signal.throwIfAborted();
      return load(key, asContext({ ...context, keep }));
    });
    // An aborted loader may return partial data.
    context.signal.throwIfAborted();

    if (value === undefined || value === null) return { value, text: undefined, ttlMs: 0, tags };
    const written = this.#codec.serialize(value);
    return { value: this.#codec.deserialize(written), text: written, ttlMs: keepMs, tags };
  }

  async #stamp(tags: readonly string[], ttlMs: number): Promise<Stamp | undefined> {
    return tags.length === 0 ? undefined : this.#tier.stamp!(tags, ttlMs + this.#staleMs);
  }

  /** Runs the loader until every tag that it names was stamped before it ran. */
  async #loadStamped(
    key: string,
    request: LoadRequest<V>,
    context: Omit<LoadContext<V>, 'keep'>,
    tags: readonly string[],
    stamp: Stamp | undefined,
  ): Promise<StampedResult> {
    const inherited = tags.slice(0, MAX_INHERITED_TAGS);
    for (let runs = 1; ; runs += 1) {
      const loaded = await this.#callLoader(key, request, context);
      const isStorable = loaded.text !== undefined && loaded.ttlMs > 0;
      if (!isStorable || carriesAll(tags, loaded.tags)) return { loaded, tags, stamp };

      // The store does not tell the tags of other callers from those of earlier loads.
      tags = unionOf([...inherited, ...request.tags], loaded.tags);
      stamp = await this.#stamp(tags, request.ttlMs).catch(ignoreUnavailable);
      if (stamp === undefined || runs === MAX_LOADER_RUNS) {
        return { loaded: { ...loaded, ttlMs: 0 }, tags, stamp };
      }
    }
  }

  /** Fills or releases a claim. Returns whether the value was stored. */
  async #store(key: string, claim: string, loaded: LoaderResult, stamp?: Stamp): Promise<boolean> {
    const { text: written, ttlMs } = loaded;
    if (written !== undefined && ttlMs > 0) {
      return this.#tier.fill(key, claim, written, ttlMs, { staleMs: this.#staleMs, stamp });
    }
    await this.#tier.release(key, claim);
    return false;
  }

  async #untilChanged(key: string, signal: AbortSignal): Promise<void> {
    const change = new AbortController();
    const end = (): void => change.abort();
    this.#waiters.set(key, end);
    onAbort(signal, end);
    await sleep(this.#clock, POLL_MS, change.signal).catch(() => {});
    offAbort(signal, end);
    if (this.#waiters.get(key) === end) this.#waiters.delete(key);
  }
}
