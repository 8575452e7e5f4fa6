/** Keys that are denied until a given time, regardless of their limit. */
import { grown } from '@ds/internal';
import { NO_SLOT, Slots, type Usage } from './key-table.ts';
import type { Decision } from './limiter.ts';

class Ends implements Usage {
  #ends = new Float64Array(0);

  resize(slots: number): void {
    this.#ends = grown(this.#ends, slots);
  }

  clear(slot: number): void {
    this.#ends[slot] = 0;
  }

  /** Remaining block time of the slot's key. */
  used(slot: number, now: number): number {
    return Math.max(0, this.#ends[slot]! - now);
  }

  set(slot: number, end: number): void {
    this.#ends[slot] = end;
  }
}

export class Blocklist {
  /** Every decision reads this, so it is kept up to date instead of computed. */
  isEmpty = true;
  readonly slots: Slots;
  readonly #ends = new Ends();

  constructor(maxKeys: number) {
    this.slots = new Slots(this.#ends, maxKeys);
  }

  /** Remaining block time in ticks, or 0. Skips the lookup while no key is blocked. */
  left(key: string, now: number): number {
    return this.isEmpty ? 0 : this.#ends.used(this.slots.find(key), now);
  }

  block(key: string, now: number, ticks: number): void {
    this.#ends.set(this.slots.claim(key, now), now + ticks);
    this.isEmpty = false;
  }

  unblock(key: string): void {
    if (this.isEmpty) return;
    const slot = this.slots.find(key);
    if (slot !== NO_SLOT) this.slots.release(slot);
    this.isEmpty = this.slots.keys === 0;
  }
}

interface Group {
  count: number;
  end: number;
}

/** Counts the open reservations of each key; see reservations.ts. */
export class OpenReservations {
  /** Holds the time at which each key's last group expires, and bounds the number of keys. */
  readonly #slots: Slots;
  readonly #ends = new Ends();
  readonly #groups: (Map<number, Group> | undefined)[] = [];

  constructor(maxKeys: number) {
    this.#slots = new Slots(this.#ends, maxKeys);
  }

  has(key: string, now: number): boolean {
    return this.#ends.used(this.#slots.find(key), now) > 0;
  }

  add(key: string, group: number, now: number, ticks: number): void {
    const slot = this.#slots.claim(key, now);
    const groups = this.#ends.used(slot, now) > 0 ? this.#groups[slot]! : new Map<number, Group>();
    for (const [label, { end }] of groups) if (end <= now) groups.delete(label);
    groups.set(group, { count: (groups.get(group)?.count ?? 0) + 1, end: now + ticks });
    this.#groups[slot] = groups;
    this.#ends.set(slot, now + ticks);
  }

  release(key: string, group: number): void {
    const slot = this.#slots.find(key);
    const groups = this.#groups[slot];
    const open = groups?.get(group);
    if (groups === undefined || open === undefined || --open.count > 0) return;
    groups.delete(group);
    if (groups.size > 0) {
      this.#ends.set(slot, Math.max(...Array.from(groups.values(), ({ end }) => end)));
    } else {
      this.#groups[slot] = undefined;
      this.#slots.release(slot);
    }
  }
}

/** Turns the algorithm's decision into the denial of a key that is blocked for `leftMs`. */
export function blockedDecision(decision: Decision, leftMs: number): Decision {
  return {
    allowed: false,
    remaining: 0,
    retryAfterMs: Math.max(Math.ceil(leftMs), decision.retryAfterMs),
    resetAfterMs: Math.max(Math.ceil(leftMs), decision.resetAfterMs),
  };
}
