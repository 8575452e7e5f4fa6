/**
 * Gives more time to the loads of keys that are slower than their callers or `loadTimeoutMs`.
 *
 * An aborted loader may return partial data, so its result is discarded. A slow loader would then
 * never fill the cache. So once a result is lost in this way, the node's loads of that key are
 * *extended*: they continue when their callers cancel, and their signal aborts only after twice the
 * time that the aborted load took, or `loadTimeoutMs` if that is longer.
 *
 * The time has no upper limit, which would starve every slower loader. Instead, an extended load
 * that no caller waits for is aborted when the cache closes.
 */
import type { Clock } from '@ds/clock';
import { offAbort, onAbort, orAborted } from '@ds/internal';
import { Cache } from '../cache.ts';
import { CacheError } from '../errors.ts';

export interface SlowKeysOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly loadTimeoutMs: number;
}

/** The signal of one loader. Call `release` when the loader has returned. */
export interface LoadSignal {
  readonly signal: AbortSignal;
  release?(): void;
}

/** Beyond it, a key is forgotten, which costs that key one more aborted load. */
const MAX_KEYS = 1_000;
/** A key is no longer slow once a load needs less than this share of its allowed time. */
const RECOVERED_SHARE = 0.25;

export class SlowKeys {
  readonly #options: SlowKeysOptions;
  /**
   * The time in ms that a load of each key may take. A queue would forget every key before its next
   * load, if more keys than it holds are loaded in turn. The eviction policy resists such scans.
   */
  #allowedMs: Cache<string, number> | undefined;
  /** Each aborts work that continues only because it is extended. */
  readonly #unattended = new Set<AbortController>();
  #isClosed = false;

  constructor(options: SlowKeysOptions) {
    this.#options = options;
  }

  has(key: string): boolean {
    return this.#allowedMs?.has(key) ?? false;
  }

  /** Records a load that was aborted, or that needed its extension. */
  extend(key: string, tookMs: number): void {
    const { clock, random } = this.#options;
    this.#allowedMs ??= new Cache({ maxEntries: MAX_KEYS, clock, random });
    this.#allowedMs.set(key, Math.ceil(2 * tookMs));
  }

  /** Records a load that ended in time. The key stays slow unless this one was much quicker. */
  noteLoad(key: string, tookMs: number): void {
    const allowedMs = this.#allowedMs?.peek(key) ?? 0;
    if (tookMs < RECOVERED_SHARE * allowedMs) this.forget(key);
  }

  forget(key: string): void {
    this.#allowedMs?.delete(key);
  }

  /** Waits for a fetch until `caller` aborts. A stand-in then keeps waiting, so the load goes on. */
  async outlast<T>(caller: AbortSignal, fetch: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const standIn = new AbortController();
    const fetching = fetch(standIn.signal);
    try {
      return await orAborted(fetching, caller);
    } catch (error) {
      this.#abortOnClose(standIn);
      const release = (): void => void this.#unattended.delete(standIn);
      fetching.then(release, release);
      throw error;
    }
  }

  /** Returns the signal for a loader: that of its fetch, or one that aborts later. */
  signalFor(key: string, ofFetch: AbortSignal): LoadSignal {
    const { clock, loadTimeoutMs } = this.#options;
    const allowedMs = this.#allowedMs?.get(key) ?? 0;
    if (allowedMs <= loadTimeoutMs || ofFetch.aborted) return { signal: ofFetch };

    const controller = new AbortController();
    const timer = clock.setTimer(allowedMs, () => {
      const message = `the value was not loaded within ${allowedMs} ms (the extended loadTimeoutMs)`;
      controller.abort(new CacheError('CACHE_LOAD_TIMEOUT', message));
    });
    const onCallersGone = (): void => this.#abortOnClose(controller);
    const release = (): void => {
      timer.cancel();
      offAbort(ofFetch, onCallersGone);
      this.#unattended.delete(controller);
    };
    onAbort(ofFetch, onCallersGone);
    // A loader may ignore the abort, and its timer would keep the process alive.
    onAbort(controller.signal, release);
    return { signal: controller.signal, release };
  }

  /** Aborts the loads that no caller waits for, and from now on each one whose callers leave. */
  close(): void {
    this.#isClosed = true;
    for (const controller of this.#unattended) controller.abort(closedError());
  }

  #abortOnClose(controller: AbortController): void {
    if (this.#isClosed) controller.abort(closedError());
    else this.#unattended.add(controller);
  }
}

function closedError(): CacheError {
  return new CacheError('CACHE_CLOSED', 'the cache is closed');
}
