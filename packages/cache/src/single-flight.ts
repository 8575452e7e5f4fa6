/**
 * Loads that are under way: one for each key, however many ask.
 *
 * Invariants:
 *  - While a load of a key runs, whoever asks for that key waits for it, unless the key was set or
 *    deleted after the load began. Such a load is *outdated*: its result still reaches those who
 *    already waited, is never stored, and the next who asks begins a new one. When a tag was
 *    deleted, whoever asks waits to see whether the result carries it, and if so begins a new one.
 *  - A load is aborted when the last who waited has left, and by its deadline, and never because
 *    its key was evicted. A timer runs only while somebody waits, so that a load in the background
 *    that hangs keeps no process alive; it is aborted when the next one begins or is asked for.
 *  - Nobody waits for himself: a load that asks, also by way of others, for a key whose load waits
 *    for it is refused with `CACHE_REENTRANT`.
 */

import type { Clock, Timer } from '@ds/clock';
import { offAbort, onAbort, show } from '@ds/internal';
import { asyncStorage } from './diagnostics.ts';
import { CacheError } from './errors.ts';
import type { EntryOptions } from './loader.ts';

export class Load<K, V> {
  readonly key: K;
  readonly controller: AbortController = new AbortController();
  /** Settles as the loader does, or when the load is aborted. */
  promise!: Promise<V>;
  /** The key was set or deleted meanwhile. */
  outdated = false;
  /** Tags that were deleted meanwhile; a result that carries one is outdated. */
  readonly deletedTags: Set<string> = new Set();
  /** Under these the result is kept: the tags of all who asked, and those that the loader named. */
  readonly tags: Set<string> = new Set();
  /** The shortest time that anybody asked for, in ms. */
  ttlMs: number = Number.POSITIVE_INFINITY;
  /** Nobody had to wait when it began. */
  inBackground = false;
  /** By the monotonic clock. */
  readonly deadlineMs: number;
  timer: Timer | undefined;
  waiting = 0;
  /** The loads that this one waits for. */
  readonly needs: Set<Load<never, never>> = new Set();

  constructor(key: K, deadlineMs: number) {
    this.key = key;
    this.deadlineMs = deadlineMs;
  }

  /** Notes what one of those who asked has said; `usualMs` counts for who gave no `ttlMs`. */
  keepAs(usualMs: number, { ttlMs = usualMs, tags = [] }: EntryOptions): void {
    this.ttlMs = Math.min(this.ttlMs, ttlMs);
    for (const tag of tags) this.tags.add(tag);
  }
}

type AnyLoad = Load<never, never>;

const asking = asyncStorage<AnyLoad>();

export class Loads<K, V> {
  readonly #loads = new Map<K, Load<K, V>>();
  readonly #clock: Clock;
  readonly #timeoutMs: number;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /** How many keys are being loaded. */
  size = 0;

  get(key: K): Load<K, V> | undefined {
    if (this.size > 0) this.#abortLate();
    return this.#loads.get(key);
  }

  /** Begins a load. `store` gets the result before anybody who waits, unless it is outdated. */
  start(
    key: K,
    run: (load: Load<K, V>) => V | Promise<V>,
    store: (value: V, load: Load<K, V>) => void,
  ): Load<K, V> {
    const load = new Load<K, V>(key, this.#clock.monotonic() + this.#timeoutMs);
    this.#loads.set(key, load);
    this.size = this.#loads.size;
    // The loader runs at once, and may ask for a key whose loader asks for this one.
    let settle!: (work: Promise<V>) => void;
    load.promise = new Promise((resolve) => {
      settle = resolve;
    });
    settle(this.#run(load, run, store));
    // Those who wait learn of a failure; without any, it is the starter's to report.
    load.promise.catch(() => {});
    return load;
  }

  /** Waits for `load` until `signal` aborts; the last to leave aborts the load. */
  async wait(load: Load<K, V>, signal: AbortSignal | undefined): Promise<V> {
    const waiter = asking.getStore();
    if (waiter !== undefined) refuseCircle(waiter, load as unknown as AnyLoad);
    load.waiting += 1;
    load.timer ??= this.#clock.setTimer(
      Math.max(0, load.deadlineMs - this.#clock.monotonic()),
      () => this.#abort(load, this.#tooLate()),
    );
    waiter?.needs.add(load as unknown as AnyLoad);
    try {
      return await (signal === undefined ? load.promise : unlessAborted(load.promise, signal));
    } finally {
      waiter?.needs.delete(load as unknown as AnyLoad);
      load.waiting -= 1;
      if (load.waiting === 0) {
        load.timer?.cancel();
        load.timer = undefined;
        if (signal?.aborted) this.#abort(load, signal.reason);
      }
    }
  }

  /** What is loaded for `key` from before now must not be stored. */
  outdate(key: K): void {
    const load = this.#loads.get(key);
    if (load === undefined) return;
    load.outdated = true;
    this.#forget(load);
  }

  outdateTag(tag: string): void {
    for (const load of this.#loads.values()) load.deletedTags.add(tag);
  }

  outdateAll(): void {
    for (const key of [...this.#loads.keys()]) this.outdate(key);
  }

  async #run(
    load: Load<K, V>,
    run: (load: Load<K, V>) => V | Promise<V>,
    store: (value: V, load: Load<K, V>) => void,
  ): Promise<V> {
    const { controller } = load;
    try {
      const work = async (): Promise<V> => run(load);
      const value = await unlessAborted(
        asking.run(load as unknown as AnyLoad, work),
        controller.signal,
      );
      if (!load.outdated) store(value, load);
      return value;
    } finally {
      this.#forget(load);
    }
  }

  /** They stand in the order in which they began, so the first that is in time ends the search. */
  #abortLate(): void {
    const now = this.#clock.monotonic();
    for (const load of this.#loads.values()) {
      if (now < load.deadlineMs) return;
      this.#abort(load, this.#tooLate());
    }
  }

  #tooLate(): CacheError {
    const message = `the value was not loaded within ${this.#timeoutMs} ms`;
    return new CacheError('CACHE_LOAD_TIMEOUT', message);
  }

  #abort(load: Load<K, V>, reason: unknown): void {
    load.outdated = true;
    this.#forget(load);
    load.controller.abort(reason);
  }

  #forget(load: Load<K, V>): void {
    if (this.#loads.get(load.key) === load) this.#loads.delete(load.key);
    this.size = this.#loads.size;
  }
}

function refuseCircle(waiter: AnyLoad, wanted: AnyLoad): void {
  const seen = new Set<AnyLoad>();
  const pending = [wanted];
  for (let load = pending.pop(); load !== undefined; load = pending.pop()) {
    if (load === waiter) {
      throw new CacheError('CACHE_REENTRANT', `the load of ${show(wanted.key)} waits for itself`);
    }
    if (seen.has(load)) continue;
    seen.add(load);
    pending.push(...load.needs);
  }
}

function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    onAbort(signal, abort);
    work.finally(() => offAbort(signal, abort)).then(resolve, reject);
  });
}
