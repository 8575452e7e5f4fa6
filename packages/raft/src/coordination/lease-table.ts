/**
 * The leases of a coordination machine, and which keys hang on them.
 *
 * Time is the log's own (lease-clock.ts). A lease gets `MAX_ADVANCE_MS` on top of its time, since
 * part of what the next command lets pass may have passed before the lease began.
 *
 * Invariant: how many leases and leased keys there are is known without looking, so what is written
 * while there are none costs nothing here. Cost: two or three small records for each change.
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
  SPACE,
} from './records.ts';

/** The longest lease: a day. */
export const MAX_TTL_MS = 86_400_000;

/** The most time that one command lets pass. */
export const MAX_ADVANCE_MS = 1_000;

/**
 * The most leases that end by one command. When all clients of a group die at once, their leases
 * end together: no member may stand still for that, or the group would lose its leader.
 */
export const MAX_ENDED = 1_000;

const NOTHING = new Uint8Array(0);

export interface LeaseLimits {
  readonly maxLeases: number;
  readonly maxLeasedKeys: number;
}

export interface LeaseTotals {
  /** The log's own time, in ms. */
  readonly now: number;
  readonly leases: number;
  /** Keys that hang on leases. */
  readonly keys: number;
}

export function decodeLeaseTotals(bytes: Uint8Array | undefined): LeaseTotals {
  const [now = 0, leases = 0, keys = 0] = decodeNumbers(bytes ?? NOTHING);
  return { now, leases, keys };
}

export class LeaseTable {
  readonly #limits: LeaseLimits;
  #totals: LeaseTotals | undefined;

  constructor(limits: LeaseLimits) {
    this.#limits = limits;
  }

  /** After changes that do not count: the store knows better. */
  forget(): void {
    this.#totals = undefined;
  }

  tally(transaction: Transaction): LeaseTotals {
    this.#totals ??= decodeLeaseTotals(transaction.get(LEASE_TOTALS_KEY));
    return this.#totals;
  }

  has(transaction: Transaction, lease: number): boolean {
    return transaction.get(numbered(SPACE.lease, lease)) !== undefined;
  }

  /** How many more keys can hang on leases. */
  room(transaction: Transaction): number {
    return this.#limits.maxLeasedKeys - this.tally(transaction).keys;
  }

  /** Returns whether there was room. */
  grant(transaction: Transaction, lease: number, ttlMs: number): boolean {
    const tally = this.tally(transaction);
    if (tally.leases >= this.#limits.maxLeases) return false;
    this.#count(transaction, { ...tally, leases: tally.leases + 1 });
    this.#begin(transaction, lease, Math.min(Math.max(ttlMs, 1), MAX_TTL_MS));
    return true;
  }

  /** Gives a lease its full time again, and returns that; nothing when there is no such lease. */
  keepAlive(transaction: Transaction, lease: number): number | undefined {
    const ttlMs = this.#stop(transaction, lease);
    if (ttlMs !== undefined) this.#begin(transaction, lease, ttlMs);
    return ttlMs;
  }

  /** Ends a lease. Returns the keys that hang on it; nothing when there is no such lease. */
  end(transaction: Transaction, lease: number): readonly Uint8Array[] | undefined {
    if (this.#stop(transaction, lease) === undefined) return undefined;
    transaction.delete(numbered(SPACE.lease, lease));
    const tally = this.tally(transaction);
    this.#count(transaction, { ...tally, leases: tally.leases - 1 });
    const attached = [...transaction.range(attachedTo(lease))];
    return attached.map(({ key }) => key.subarray(KEY_OVERHEAD_BYTES));
  }

  /** Lets time pass, and returns the leases that have to end now; the next call has the rest. */
  advance(transaction: Transaction, elapsedMs: number): readonly number[] {
    const tally = this.tally(transaction);
    const now = tally.now + Math.min(elapsedMs, MAX_ADVANCE_MS);
    this.#count(transaction, { ...tally, now });
    return [...transaction.range({ ...dueAt(now), limit: MAX_ENDED })].map(({ key }) =>
      leaseIn(key),
    );
  }

  /** The key goes with this lease from now on. */
  attach(transaction: Transaction, lease: number, key: Uint8Array): void {
    const tally = this.tally(transaction);
    transaction.put(attachment(lease, key), NOTHING);
    this.#count(transaction, { ...tally, keys: tally.keys + 1 });
  }

  detach(transaction: Transaction, lease: number, key: Uint8Array): void {
    const tally = this.tally(transaction);
    transaction.delete(attachment(lease, key));
    this.#count(transaction, { ...tally, keys: tally.keys - 1 });
  }

  #begin(transaction: Transaction, lease: number, ttlMs: number): void {
    const endsAt = this.tally(transaction).now + ttlMs + MAX_ADVANCE_MS;
    transaction.put(numbered(SPACE.lease, lease), encodeNumbers(ttlMs, endsAt));
    transaction.put(numbered(SPACE.expiry, endsAt, lease), NOTHING);
  }

  /** Takes a lease from those that end by themselves, and returns its time. */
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
