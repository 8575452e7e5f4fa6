/**
 * What this node holds: values of keys that it owns, and copies that other owners have granted it.
 *
 * Invariant: {@link ClusterMemory.read} returns only what no confirmed invalidation concerns. A
 * copy is covered by its lease. A value of the node's own is covered by the node's ownership, and
 * by a lease on itself: it ends when the node has not looked at the view for too long.
 */

import type { Clock } from '@ds/clock';
import { deepFreeze } from '@ds/internal';
import { copyPlain } from '@ds/transport';
import type { Cache } from '../cache.ts';
import type { Lease } from '../lease.ts';
import type { Home, Stored } from './directory.ts';
import type { KeepMs, Scope, Shared } from './messages.ts';
import type { ClusterRules } from './safety-rules.ts';
import type { Tenure } from './ownership-tracker.ts';

/** One entry of the cache beneath. */
export interface Held {
  /** Deeply frozen, so that callers can share it. */
  readonly value: unknown;
  readonly hasBytes: boolean;
  readonly version: number;
  readonly tags: readonly string[];
  readonly lease: Lease;
  /** A copy has none; a value of the node's own the latest at which the node was its owner. */
  epoch: number | undefined;
  /** Grows with each entry. */
  readonly order: number;
}

/** Removes what begins with `prefix` and is older than `order`. Until it is done, reads look. */
interface Sweep {
  readonly prefix: string;
  readonly order: number;
}

/** More sweeps at one time, and everything goes. */
const MAX_SWEEPS = 16;
/** Entries looked at before others have their turn. */
const SWEEP_ENTRIES = 2_000;

export interface ClusterMemoryOptions {
  readonly cache: Cache<string, Held>;
  readonly clock: Clock;
  readonly tenure: Tenure;
  readonly rules: ClusterRules;
  /** The lease of this node on itself. */
  readonly own: Lease;
}

export class ClusterMemory implements Home {
  readonly #options: ClusterMemoryOptions;
  readonly #sweeps = new Set<Sweep>();
  #order = 0;

  constructor(options: ClusterMemoryOptions) {
    this.#options = options;
  }

  /** What may be served at this moment. */
  read(key: string): Held | undefined {
    const { cache, clock } = this.#options;
    const held = cache.get(key);
    return held?.lease.holds(clock) && this.#isRight(key, held) ? held : undefined;
  }

  /** What is there, be it to be served or not: its version may still be the latest. */
  peek(key: string): Held | undefined {
    return this.#options.cache.peek(key);
  }

  /** An entry for the cache beneath. */
  hold(shared: Shared, version: number, lease: Lease): Held {
    this.#order += 1;
    const { tags, value } = shared;
    const isOwn = lease === this.#options.own;
    const epoch = isOwn ? this.#options.tenure.latest?.epoch : undefined;
    return { value, hasBytes: deepFreeze(value), version, tags, lease, epoch, order: this.#order };
  }

  get(key: string): Stored | undefined {
    const { cache, own } = this.#options;
    const held = cache.get(key);
    if (held?.lease !== own || !this.#isRight(key, held)) return undefined;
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

  #isRight(key: string, held: Held): boolean {
    for (const { prefix, order } of this.#sweeps) {
      if (held.order <= order && key.startsWith(prefix)) return false;
    }
    if (held.epoch === undefined) return true;
    const { tenure, rules } = this.#options;
    const epoch = tenure.latest?.epoch;
    if (held.epoch === epoch) return true;
    if (epoch === undefined || !rules.isStillOwned(held.epoch, tenure.of(key))) return false;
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
export function handOut({ value, hasBytes }: Held): unknown {
  return hasBytes ? copyPlain(value) : value;
}
