/**
 * A quota for a long time, such as a month, which a restart does not forget: it is kept in any
 * `KeyValueStore`.
 *
 * Decisions are made in memory and saved together, so a decision never waits for a disk. What was
 * taken since the last save is forgotten by a crash, and may be taken once more: at most what
 * `status().unsaved` says, and nothing after `close`. Only keys that were asked for since the last
 * save are in memory.
 *
 * Time is the wall clock's when the quota is opened, and monotonic from there on. A wall clock that
 * was set back between two lives begins the period anew, with what was taken in it.
 *
 * docs/format.md draws the entries. Cost: a read of the store for the first request after a save.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  invokeSafely,
  name,
  object,
  positive,
  required,
} from '@ds/internal';
import type { KeyValueStore, Operation } from '@ds/storage';
import { RateLimitError } from './errors.ts';
import type { Decision, Limiter } from './limiter.ts';
import { BUCKET_FIELDS, type BucketOptions, readPeriodMs } from './policy.ts';
import { decodeCount, encodeCount, keyOf, prefixOf } from './quota-format.ts';
import { checkKeyAndCost } from './rate-limiter.ts';

export interface QuotaOptions extends Omit<BucketOptions, 'burst' | 'maxKeys'> {
  /** It stays yours to close, after the quota. */
  readonly store: KeyValueStore;
  /** Tells several quotas in one store apart: each needs its own. @default 'default' */
  readonly name?: string;
  /** How much time passes at most until what was taken is saved. @default 1_000 */
  readonly saveEveryMs?: number;
  /** Told when a save has failed; it is tried again. `status().problem` has the last one. */
  readonly onProblem?: (error: unknown) => unknown;
}

export interface QuotaStatus {
  /** How much was taken since the last save: a crash would let it be taken again. */
  readonly unsaved: number;
  /** Why the last save failed; undefined when it did not. */
  readonly problem: unknown;
}

const { burst: _burst, maxKeys: _maxKeys, ...POLICY_FIELDS } = BUCKET_FIELDS;
const FIELDS: Fields<QuotaOptions> = {
  ...POLICY_FIELDS,
  store: required(object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write')),
  name,
  saveEveryMs: positive,
  onProblem: callable,
};

/** What a key has taken in the period that began at `startMs`. */
interface Count {
  startMs: number;
  taken: number;
  /** What of it no save has begun to write. */
  unsaved: number;
}

/** The names under which each store has an open quota; two of one name would mix their counts. */
const open = new WeakMap<KeyValueStore, Set<string>>();

/** For each entry that is written so many are looked at, and removed when they are over. */
const LOOKED_AT = 4;

export class Quota implements Limiter, AsyncDisposable {
  readonly policy: { readonly limit: number; readonly windowMs: number };
  readonly #store: KeyValueStore;
  readonly #clock: Clock;
  readonly #saveEveryMs: number;
  readonly #onProblem: QuotaOptions['onProblem'];
  readonly #name: string;
  readonly #prefix: Uint8Array;
  readonly #zeroMs: number;
  #counts = new Map<string, Count>();
  /** Being written at this moment. */
  #saving = new Map<string, Count>();
  #save: Promise<void> | undefined;
  #timer: Timer | undefined;
  #sweptTo: Uint8Array | undefined;
  #problem: unknown;
  #closed = false;

  constructor(options: QuotaOptions) {
    const checked = checkOptions('Quota', options, FIELDS);
    const { limit, per, windowMs, store, clock = systemClock } = checked;
    // Only what was taken is counted, and not by the time as in a bucket: any limit will do.
    this.policy = { limit, windowMs: readPeriodMs('Quota', per, windowMs) };
    this.#store = store;
    this.#clock = clock;
    this.#saveEveryMs = checked.saveEveryMs ?? 1_000;
    this.#onProblem = checked.onProblem;
    this.#name = checked.name ?? 'default';
    this.#prefix = prefixOf(this.#name);
    this.#zeroMs = clock.now() - clock.monotonic();
    const names = open.get(store) ?? new Set();
    if (names.has(this.#name)) {
      throw new TypeError(
        `Quota: one named '${this.#name}' is open in this store already: give each a name of its ` +
          'own, and keep it for as long as you count',
      );
    }
    open.set(store, names.add(this.#name));
  }

  decide(key: string, cost = 1): Decision {
    checkKeyAndCost(key, cost);
    const count = this.#find(key);
    const allowed = count.taken + cost <= this.policy.limit;
    if (allowed && cost > 0) this.#take(key, count, cost);
    return this.#decision(count, allowed, cost);
  }

  peek(key: string, cost = 1): Decision {
    checkKeyAndCost(key, cost);
    const count = this.#find(key);
    return this.#decision(count, count.taken + cost <= this.policy.limit, cost);
  }

  refund(key: string, cost = 1): void {
    checkKeyAndCost(key, cost);
    const count = this.#find(key);
    if (count.taken > 0 && cost > 0) this.#take(key, count, -Math.min(cost, count.taken));
  }

  status(): QuotaStatus {
    let unsaved = 0;
    for (const counts of [this.#counts, this.#saving]) {
      for (const count of counts.values()) unsaved += Math.max(0, count.unsaved);
    }
    return { unsaved, problem: this.#problem };
  }

  /** Saves now. Rejects when that fails; what was taken is kept, and saved later. */
  async flush(): Promise<void> {
    while (this.#save) await this.#save.catch(() => {});
    if (this.#counts.size === 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#save = this.#write().finally(() => {
      this.#save = undefined;
    });
    await this.#save;
  }

  /** Saves what was taken, and takes no more. Call it before the store is closed. */
  async close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true;
      open.get(this.#store)?.delete(this.#name);
    }
    await this.flush();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #find(key: string): Count {
    if (this.#closed) throw new RateLimitError('RATELIMIT_CLOSED', 'the quota was closed');
    const nowMs = this.#zeroMs + this.#clock.monotonic();
    const count = this.#counts.get(key) ?? this.#read(key);
    if (count.startMs > nowMs) {
      count.startMs = nowMs;
      this.#take(key, count, 0);
    }
    if (count.taken > 0 && nowMs - count.startMs < this.policy.windowMs) return count;
    return { startMs: nowMs, taken: 0, unsaved: 0 };
  }

  #read(key: string): Count {
    const saving = this.#saving.get(key);
    if (saving) return { ...saving, unsaved: 0 };
    const value = this.#store.get(keyOf(this.#prefix, key, this.#store.maxKeyBytes));
    return { ...(value ? decodeCount(value) : { startMs: 0, taken: 0 }), unsaved: 0 };
  }

  #take(key: string, count: Count, cost: number): void {
    count.taken += cost;
    count.unsaved += cost;
    this.#counts.set(key, count);
    if (this.#closed) return;
    this.#timer ??= this.#clock.setTimer(this.#saveEveryMs, () => {
      this.#timer = undefined;
      // The problem is told by then.
      this.flush().catch(() => {});
    });
  }

  #decision({ startMs, taken }: Count, allowed: boolean, cost: number): Decision {
    const { limit, windowMs } = this.policy;
    const nowMs = this.#zeroMs + this.#clock.monotonic();
    const leftMs = taken === 0 ? 0 : Math.ceil(startMs + windowMs - nowMs);
    return {
      allowed,
      remaining: Math.max(0, limit - taken),
      retryAfterMs: allowed ? 0 : cost > limit ? Number.POSITIVE_INFINITY : leftMs,
      resetAfterMs: leftMs,
    };
  }

  async #write(): Promise<void> {
    this.#saving = this.#counts;
    this.#counts = new Map();
    const { maxKeyBytes } = this.#store;
    const puts = [...this.#saving].map(([key, count]): Operation => {
      return { type: 'put', key: keyOf(this.#prefix, key, maxKeyBytes), value: encodeCount(count) };
    });
    try {
      await this.#store.write([...this.#sweep(puts.length), ...puts], { durable: true });
      this.#problem = undefined;
    } catch (error) {
      this.#problem = error;
      // Nothing can be saved any more, and trying again would keep the process alive for ever.
      if ((error as { code?: unknown } | undefined)?.code === 'STORAGE_CLOSED') this.#closed = true;
      this.#keepUnsaved();
      if (this.#onProblem)
        invokeSafely('@ds/ratelimit: onProblem of a Quota', this.#onProblem, error);
      throw error;
    } finally {
      this.#saving = new Map();
    }
  }

  /** What a failed save was to write is written by the next one. */
  #keepUnsaved(): void {
    for (const [key, count] of this.#saving) {
      const newer = this.#counts.get(key);
      if (newer) newer.unsaved += count.unsaved;
      else this.#take(key, count, 0);
    }
  }

  /** Deletes some entries whose period is over, going round through all of them. */
  #sweep(written: number): Operation[] {
    const nowMs = this.#zeroMs + this.#clock.monotonic();
    const after = this.#sweptTo && { gt: this.#sweptTo };
    const limit = LOOKED_AT * written;
    const seen = [...this.#store.range({ prefix: this.#prefix, ...after, limit })];
    this.#sweptTo = seen.length === limit ? seen.at(-1)!.key : undefined;
    return seen
      .filter(({ value }) => nowMs - decodeCount(value).startMs >= this.policy.windowMs)
      .map(({ key }) => ({ type: 'delete', key }));
  }
}
