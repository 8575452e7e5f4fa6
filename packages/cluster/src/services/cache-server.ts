/**
 * The shared tier of one cache, in the leader's memory. It lasts for one term: its random epoch
 * tells the processes when it has been replaced by an empty one.
 *
 * A value is loaded under a claim, which a deletion revokes (see `Tier` in `@ds/cache`). Every change
 * is numbered and logged. Each process polls the log, which also renews its claims.
 *
 *     call:  [author, operation, ...arguments]
 *     reply: [epoch, number of the last change, result]
 */
import { Cache } from '@ds/cache';
import { type Clock, deadline } from '@ds/clock';
import { SuspendAwareClock } from '@ds/clock/internal';
import { argument, arrayOf, integer, number, onAbort, positive, text } from '@ds/internal';
import type { LeaderCall } from './leader-call-grants.ts';

export type CacheReply = readonly [epoch: string, sequence: number, result: unknown];
export type FoundValue = readonly [text: string, remainingMs: number, tags: readonly string[]];

interface Value {
  readonly text: string;
  readonly freshUntilMs: number;
  readonly tags: readonly string[];
}

interface Claim {
  readonly id: string;
  untilMs: number;
  /** The tags that were deleted during the load. */
  readonly deletedTags: Set<string>;
}

/** How long a poll waits for a change. */
export const POLL_MS = 1_000;
/** How long the others wait for a loader that has stopped polling. */
const CLAIM_MS = 5_000;
const MAX_WEIGHT = 64 * 2 ** 20;
const ENTRY_WEIGHT = 200;
/** A process that lags by more changes empties its memory instead. */
const MAX_LOGGED = 10_000;
const MAX_KEYS_PER_POLL = 500;
/** The author of a change that every process must hear of. */
const NO_AUTHOR = '';
const TEXTS = arrayOf(text);

export class CacheServer {
  readonly #epoch: string;
  readonly #clock: Clock;
  /** The clock of TTLs, which also pass while the host is suspended. */
  readonly #expiryClock: SuspendAwareClock;
  readonly #values: Cache<string, Value>;
  readonly #claims = new Map<string, Claim>();
  readonly #pollers = new Set<() => void>();
  /** The most recent changes. The last has the number `#sequence`. */
  #log: { readonly key: string; readonly author: string }[] = [];
  #sequence = 0;
  #claimed = 0;
  #nextSweepMs = 0;

  constructor(clock: Clock, random: () => number) {
    this.#epoch = random().toString(36);
    this.#clock = clock;
    this.#expiryClock = new SuspendAwareClock(clock);
    this.#values = new Cache<string, Value>({
      clock,
      random,
      maxWeight: MAX_WEIGHT,
      weigh: (value, key) =>
        ENTRY_WEIGHT + key.length + value.text.length + String(value.tags).length,
      // A later deletion of its tag would not find it.
      onRemove: ({ tags }, key, cause) => {
        if (tags.length > 0 && cause !== 'replaced') this.#record(key, NO_AUTHOR);
      },
    });
  }

  async answer([given, operation, ...rest]: LeaderCall, signal: AbortSignal): Promise<CacheReply> {
    const author = argument('the author', given, text);
    if (operation === 'poll') return this.#poll(author, rest, signal);
    const result = this.#apply(author, operation, rest);
    return [this.#epoch, this.#sequence, result];
  }

  #apply(author: string, operation: unknown, [given, ...rest]: LeaderCall): unknown {
    const key = argument('the key', given, text);
    switch (operation) {
      case 'get':
        return this.#find(key, argument('staleMs', rest[0], number(0)));
      case 'take':
        return this.#find(key, 0) ?? this.#claim(key);
      case 'refresh':
        return this.#values.has(key) && !this.#find(key, 0) ? this.#claim(key) : null;
      case 'fill':
        return this.#fill(author, key, rest);
      case 'set':
        return this.#store(author, key, rest);
      case 'release':
        if (this.#claims.get(key)?.id !== rest[0]) return null;
        this.#claims.delete(key);
        break;
      case 'delete':
        this.#claims.delete(key);
        this.#values.delete(key);
        break;
      case 'delete-tag':
        for (const { deletedTags } of this.#claims.values()) deletedTags.add(key);
        this.#values.deleteTag(key);
        return null;
      case 'clear':
        this.#claims.clear();
        this.#values.clear();
        // Every process now lags by more than the log holds.
        this.#record(key, NO_AUTHOR);
        this.#log = [];
        return null;
      default:
        throw new TypeError('malformed call to a cache');
    }
    this.#record(key, author);
    return null;
  }

  #find(key: string, staleMs: number): FoundValue | null {
    const value = this.#values.get(key);
    if (value === undefined) return null;
    const remainingMs = value.freshUntilMs - this.#expiryClock.monotonic();
    return remainingMs + staleMs > 0 ? [value.text, remainingMs, value.tags] : null;
  }

  /** Null if another load is running. */
  #claim(key: string): string | null {
    const nowMs = this.#clock.monotonic();
    if ((this.#claims.get(key)?.untilMs ?? nowMs) > nowMs) return null;
    this.#claimed += 1;
    const id = `${this.#epoch} ${this.#claimed}`;
    this.#claims.set(key, { id, untilMs: nowMs + CLAIM_MS, deletedTags: new Set() });
    return id;
  }

  #fill(author: string, key: string, [id, ...value]: LeaderCall): boolean {
    const claim = this.#claims.get(key);
    if (claim === undefined || claim.id !== id) return false;
    const tags = argument('the tags', value[3], TEXTS);
    if (!tags.some((tag) => claim.deletedTags.has(tag))) return this.#store(author, key, value);
    this.#apply(author, 'release', [key, id]);
    return false;
  }

  #store(author: string, key: string, given: LeaderCall): boolean {
    const ttlMs = argument('ttlMs', given[1], positive);
    const staleMs = argument('staleMs', given[2], number(0));
    const value = {
      text: argument('the value', given[0], text),
      freshUntilMs: this.#expiryClock.monotonic() + ttlMs,
      tags: argument('the tags', given[3], TEXTS),
    };
    this.#claims.delete(key);
    this.#record(key, author);
    return this.#values.set(key, value, { ttlMs: ttlMs + staleMs, tags: value.tags });
  }

  #record(key: string, author: string): void {
    this.#sequence += 1;
    this.#log.push({ key, author });
    if (this.#log.length >= 2 * MAX_LOGGED) this.#log = this.#log.slice(-MAX_LOGGED);
    for (const wake of this.#pollers) wake();
  }

  /** Its result is the keys that others have changed, or null for all keys. */
  async #poll(
    author: string,
    [epoch, given, claims]: LeaderCall,
    signal: AbortSignal,
  ): Promise<CacheReply> {
    const after = argument('the position', given, integer(0));
    this.#renew(new Set(argument('the claims', claims, TEXTS)));
    if (epoch === this.#epoch && after === this.#sequence) await this.#nextChange(signal);
    const missed = this.#sequence - after;
    if (epoch !== this.#epoch || missed > this.#log.length)
      return [this.#epoch, this.#sequence, null];
    const changes = this.#log.slice(this.#log.length - missed);
    const keys = new Set(changes.filter((each) => each.author !== author).map(({ key }) => key));
    // The reply renews a lease, so it must not omit a change.
    return [this.#epoch, this.#sequence, keys.size > MAX_KEYS_PER_POLL ? null : [...keys]];
  }

  #renew(ids: ReadonlySet<string>): void {
    const nowMs = this.#clock.monotonic();
    if (ids.size === 0 && nowMs < this.#nextSweepMs) return;
    this.#nextSweepMs = nowMs + CLAIM_MS;
    for (const [key, claim] of this.#claims) {
      if (ids.has(claim.id)) claim.untilMs = nowMs + CLAIM_MS;
      else if (claim.untilMs <= nowMs) this.#claims.delete(key);
    }
  }

  async #nextChange(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    using limit = deadline(this.#clock, POLL_MS, signal);
    let wake = (): void => {};
    const woken = new Promise<void>((resolve) => (wake = resolve));
    this.#pollers.add(wake);
    onAbort(limit.signal, wake);
    await woken;
    this.#pollers.delete(wake);
  }
}
