/**
 * Stores the leases of a coordination machine and the keys attached to them.
 *
 * Time is logical and advances only through the log (lease-clock.ts). Each lease lasts its TTL plus
 * `MAX_ADVANCE_MS`, because the next `advance` may include time from before the grant.
 *
 * A second allowance (`SecondAllowance`) is consulted only where the shared limits would refuse,
 * and stores nothing. Below those limits, members with and without it therefore stay identical.
 *
 * Invariant: the numbers of leases and attached keys are cached, so writes cost nothing here while
 * there are none. Cost: two or three small records per change.
 */
import type { Transaction } from '@ds/storage';
import {
  attachedTo,
  attachment,
  decodeNumbers,
  dueAt,
  encodeNumbers,
  KEY_OVERHEAD_BYTES,
  LEASE_TOTALS_KEY,
  leaseIn,
  numbered,
  recordKey,
  SPACE,
} from './records.ts';

/** Maximum TTL: one day. */
export const MAX_TTL_MS = 86_400_000;

/** Maximum time that one `advance` command adds. */
export const MAX_ADVANCE_MS = 1_000;

/**
 * Maximum leases expired by one command. If all clients die together, their leases expire together,
 * and one long apply would stall every member and depose the leader.
 */
export const MAX_ENDED = 1_000;

const NOTHING = new Uint8Array(0);

export interface LeaseLimits {
  readonly maxLeases: number;
  readonly maxLeasedKeys: number;
  readonly secondAllowance?: SecondAllowance<Uint8Array> | undefined;
}

/** Gives the keys under one prefix limits of their own, so that they cannot crowd out the others. */
export interface SecondAllowance<Bytes> {
  /** Leased keys with this prefix, and all others, may each reach `maxLeasedKeys`. */
  readonly prefix: Bytes;
  /** The allowance applies while this key exists. `maxLeases` then counts twice. */
  readonly enabledBy: Bytes;
}

export interface LeaseTotals {
  /** Logical lease time, in ms. */
  readonly now: number;
  readonly leases: number;
  /** Number of keys attached to leases. */
  readonly keys: number;
}

export function decodeLeaseTotals(bytes: Uint8Array | undefined): LeaseTotals {
  const [now = 0, leases = 0, keys = 0] = decodeNumbers(bytes ?? NOTHING);
  return { now, leases, keys };
}

export class LeaseTable {
  readonly #limits: LeaseLimits;
  #totals: LeaseTotals | undefined;
  /** Attached keys under the second allowance's prefix. Counted when first needed. */
  #prefixedKeys: number | undefined;

  constructor(limits: LeaseLimits) {
    this.#limits = limits;
  }

  /** Drops the cached totals after a rollback, so that they are reloaded from the store. */
  forget(): void {
    this.#totals = undefined;
    this.#prefixedKeys = undefined;
  }

  tally(transaction: Transaction): LeaseTotals {
    this.#totals ??= decodeLeaseTotals(transaction.get(LEASE_TOTALS_KEY));
    return this.#totals;
  }

  has(transaction: Transaction, lease: number): boolean {
    return transaction.get(numbered(SPACE.lease, lease)) !== undefined;
  }

  /** How many more keys the shared limit allows. Negative if a second allowance is in use. */
  room(transaction: Transaction): number {
    return this.#limits.maxLeasedKeys - this.tally(transaction).keys;
  }

  /** Whether all of `keys`, which are distinct and have no lease, can be attached. */
  canAttach(transaction: Transaction, keys: readonly Uint8Array[]): boolean {
    if (keys.length <= this.room(transaction)) return true;
    if (!this.#hasSecondAllowance(transaction)) return false;
    this.#prefixedKeys ??= this.#countPrefixed(transaction);
    const otherKeys = this.tally(transaction).keys - this.#prefixedKeys;
    const prefixed = keys.filter((key) => this.#isPrefixed(key)).length;
    const { maxLeasedKeys } = this.#limits;
    return (
      this.#prefixedKeys + prefixed <= maxLeasedKeys &&
      otherKeys + (keys.length - prefixed) <= maxLeasedKeys
    );
  }

  /** Returns false if `maxLeases` is reached. */
  grant(transaction: Transaction, lease: number, ttlMs: number): boolean {
    const tally = this.tally(transaction);
    const { maxLeases } = this.#limits;
    if (tally.leases >= 2 * maxLeases) return false;
    if (tally.leases >= maxLeases && !this.#hasSecondAllowance(transaction)) return false;
    this.#count(transaction, { ...tally, leases: tally.leases + 1 });
    this.#begin(transaction, lease, Math.min(Math.max(ttlMs, 1), MAX_TTL_MS));
    return true;
  }

  /** Renews a lease and returns its TTL, or `undefined` if it does not exist. */
  keepAlive(transaction: Transaction, lease: number): number | undefined {
    const ttlMs = this.#stop(transaction, lease);
    if (ttlMs !== undefined) this.#begin(transaction, lease, ttlMs);
    return ttlMs;
  }

  /** Ends a lease and returns its attached keys, or `undefined` if it does not exist. */
  end(transaction: Transaction, lease: number): readonly Uint8Array[] | undefined {
    if (this.#stop(transaction, lease) === undefined) return undefined;
    transaction.delete(numbered(SPACE.lease, lease));
    const tally = this.tally(transaction);
    this.#count(transaction, { ...tally, leases: tally.leases - 1 });
    const attached = [...transaction.range(attachedTo(lease))];
    return attached.map(({ key }) => key.subarray(KEY_OVERHEAD_BYTES));
  }

  /** Advances time and returns up to `MAX_ENDED` expired leases. Later calls return the rest. */
  advance(transaction: Transaction, elapsedMs: number): readonly number[] {
    const tally = this.tally(transaction);
    const now = tally.now + Math.min(elapsedMs, MAX_ADVANCE_MS);
    this.#count(transaction, { ...tally, now });
    return [...transaction.range({ ...dueAt(now), limit: MAX_ENDED })].map(({ key }) =>
      leaseIn(key),
    );
  }

  /** Attaches `key` to `lease`, so that it is deleted when the lease ends. */
  attach(transaction: Transaction, lease: number, key: Uint8Array): void {
    const tally = this.tally(transaction);
    transaction.put(attachment(lease, key), NOTHING);
    this.#count(transaction, { ...tally, keys: tally.keys + 1 });
    if (this.#prefixedKeys !== undefined && this.#isPrefixed(key)) this.#prefixedKeys += 1;
  }

  detach(transaction: Transaction, lease: number, key: Uint8Array): void {
    const tally = this.tally(transaction);
    transaction.delete(attachment(lease, key));
    this.#count(transaction, { ...tally, keys: tally.keys - 1 });
    if (this.#prefixedKeys !== undefined && this.#isPrefixed(key)) this.#prefixedKeys -= 1;
  }

  #hasSecondAllowance(transaction: Transaction): boolean {
    const key = this.#limits.secondAllowance?.enabledBy;
    return key !== undefined && transaction.get(recordKey(key)) !== undefined;
  }

  #isPrefixed(key: Uint8Array): boolean {
    return this.#limits.secondAllowance!.prefix.every((byte, at) => key[at] === byte);
  }

  #countPrefixed(transaction: Transaction): number {
    let count = 0;
    for (const { key } of transaction.range({ prefix: numbered(SPACE.attached) })) {
      if (this.#isPrefixed(key.subarray(KEY_OVERHEAD_BYTES))) count += 1;
    }
    return count;
  }

  #begin(transaction: Transaction, lease: number, ttlMs: number): void {
    const endsAt = this.tally(transaction).now + ttlMs + MAX_ADVANCE_MS;
    transaction.put(numbered(SPACE.lease, lease), encodeNumbers(ttlMs, endsAt));
    transaction.put(numbered(SPACE.expiry, endsAt, lease), NOTHING);
  }

  /** Removes a lease from the expiry index and returns its TTL. */
  #stop(transaction: Transaction, lease: number): number | undefined {
    const known = transaction.get(numbered(SPACE.lease, lease));
    if (known === undefined) return undefined;
    const [ttlMs, endsAt] = decodeNumbers(known) as [number, number];
    transaction.delete(numbered(SPACE.expiry, endsAt, lease));
    return ttlMs;
  }

  #count(transaction: Transaction, tally: LeaseTotals): void {
    this.#totals = tally;
    transaction.put(LEASE_TOTALS_KEY, encodeNumbers(tally.now, tally.leases, tally.keys));
  }
}
