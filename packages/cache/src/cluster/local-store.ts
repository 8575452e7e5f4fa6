/**
 * This node's entries: the values of keys it owns, and copies granted by other owners.
 *
 * Invariant: {@link LocalStore.read} never returns a value whose invalidation was confirmed. A copy
 * is covered by its lease. An owned value is covered by uninterrupted ownership, and by the node's
 * own lease, which expires if the node stops observing the view.
 */

import type { Clock } from '@ds/clock';
import { deepFreeze } from '@ds/internal';
import { copyPlain } from '@ds/transport';
import type { Cache } from '../cache.ts';
import type { Lease } from '../lease.ts';
import type { OwnedValues, Stored } from './directory.ts';
import type { KeepMs, Scope, Shared } from './messages.ts';
import { isStillOwned, type OwnershipTracker } from './ownership-tracker.ts';

/** An entry of the local cache. */
export interface LocalCopy {
  /** Deeply frozen, so that callers can share it. */
  readonly value: unknown;
  readonly hasBytes: boolean;
  readonly version: number;
  readonly tags: readonly string[];
  readonly lease: Lease;
  /** For an owned value, the latest epoch at which ownership was verified. Undefined for a copy. */
  epoch: number | undefined;
  /** Insertion sequence number. */
  readonly order: number;
}

/**
 * An incremental deletion of the entries up to `order` whose key starts with `prefix`. Reads check
 * unfinished sweeps.
 */
interface Sweep {
  readonly prefix: string;
  readonly order: number;
}

/** Beyond this many concurrent sweeps, the whole cache is cleared. */
const MAX_SWEEPS = 16;
/** Entries that a sweep visits before it yields to the event loop. */
const SWEEP_ENTRIES = 2_000;

export interface LocalStoreOptions {
  readonly cache: Cache<string, LocalCopy>;
  readonly clock: Clock;
  readonly ownership: OwnershipTracker;
  /** The lease that covers this node's own keys. */
  readonly own: Lease;
}

export class LocalStore implements OwnedValues {
  readonly #options: LocalStoreOptions;
  readonly #sweeps = new Set<Sweep>();
  #order = 0;

  constructor(options: LocalStoreOptions) {
    this.#options = options;
  }

  /** Returns the entry if it may be served now. */
  read(key: string): LocalCopy | undefined {
    const { cache, clock } = this.#options;
    const held = cache.get(key);
    return held?.lease.holds(clock) && this.#isValid(key, held) ? held : undefined;
  }

  /** Returns the entry even if it may not be served, since its version may still be current. */
  peek(key: string): LocalCopy | undefined {
    return this.#options.cache.peek(key);
  }

  /** Builds an entry for the local cache. */
  hold(shared: Shared, version: number, lease: Lease): LocalCopy {
    this.#order += 1;
    const { tags, value } = shared;
    const isOwn = lease === this.#options.own;
    const epoch = isOwn ? this.#options.ownership.latest?.epoch : undefined;
    return { value, hasBytes: deepFreeze(value), version, tags, lease, epoch, order: this.#order };
  }

  get(key: string): Stored | undefined {
    const { cache, own } = this.#options;
    const held = cache.get(key);
    if (held?.lease !== own || !this.#isValid(key, held)) return undefined;
    const { value, version, tags } = held;
    const remainingMs = cache.remainingMs(key);
    const keepMs = remainingMs === Number.POSITIVE_INFINITY ? null : remainingMs;
    return { ...(value !== undefined && { value }), version, tags, keepMs };
  }

  set(key: string, stored: Stored): void {
    const { cache, own } = this.#options;
    const held = this.hold(stored, stored.version, own);
    cache.set(key, held, entryOptions(stored.keepMs, stored.tags));
  }

  forget({ by, text }: Scope): void {
    const { cache } = this.#options;
    if (by === 'key') cache.delete(text);
    else if (by === 'tag') cache.deleteTag(text);
    else this.#sweep(text);
  }

  #isValid(key: string, held: LocalCopy): boolean {
    for (const { prefix, order } of this.#sweeps) {
      if (held.order <= order && key.startsWith(prefix)) return false;
    }
    if (held.epoch === undefined) return true;
    const { ownership } = this.#options;
    const epoch = ownership.latest?.epoch;
    if (held.epoch === epoch) return true;
    if (epoch === undefined || !isStillOwned(held.epoch, ownership.of(key))) return false;
    held.epoch = epoch;
    return true;
  }

  #sweep(prefix: string): void {
    const { cache, clock } = this.#options;
    if (prefix === '' || this.#sweeps.size >= MAX_SWEEPS) {
      cache.clear();
      return;
    }
    const sweep: Sweep = { prefix, order: this.#order };
    this.#sweeps.add(sweep);
    const entries = cache.entries();
    const go = (): void => {
      for (let i = 0; i < SWEEP_ENTRIES; i += 1) {
        const { done, value } = entries.next();
        if (done) {
          this.#sweeps.delete(sweep);
          return;
        }
        const [key, held] = value;
        if (held.order <= sweep.order && key.startsWith(prefix)) cache.delete(key);
      }
      clock.setTimer(0, go);
    };
    go();
  }
}

export function entryOptions(
  keepMs: KeepMs,
  tags: readonly string[],
): { ttlMs?: number; tags: readonly string[] } {
  return keepMs === null ? { tags } : { ttlMs: keepMs, tags };
}

/** Returns the value for one caller. Bytes cannot be frozen, so a value with bytes is copied. */
export function valueForCaller({ value, hasBytes }: LocalCopy): unknown {
  return hasBytes ? copyPlain(value) : value;
}
