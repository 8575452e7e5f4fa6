/**
 * The entries of a cache: a map that never holds more than it may.
 *
 * Each entry has a slot. What belongs to it lies at the slot's place in columns, and columns that a
 * cache does not need (times, weights) do not exist. The policy says who goes.
 *
 * Invariants: `index` has exactly the entries; entries and weight are within bounds after each
 * call; whoever listens for removals is told only when the entries are consistent again.
 */
import { show } from '@ds/internal';
import { KeyIndex } from './key-index.ts';
import { createPolicy, type PolicyName } from './policies/create.ts';
import { grown } from './policies/lists.ts';
import type { Policy } from './policies/policy.ts';
import { Tags } from './tags.ts';

/** Why an entry went. */
export type RemovalCause = 'evicted' | 'expired' | 'deleted' | 'replaced';

export type RemovalListener<K, V> = (value: V, key: K, cause: RemovalCause) => void;

export interface EntriesOptions<K, V> {
  readonly maxEntries: number;
  readonly maxWeight: number;
  readonly policy: PolicyName;
  readonly random: () => number;
  readonly onRemove?: RemovalListener<K, V> | undefined;
}

/** The time of an entry that does not expire. */
const NEVER = Number.POSITIVE_INFINITY;

export class Entries<K, V> {
  readonly index: KeyIndex<K> = new KeyIndex();
  readonly tags: Tags = new Tags();
  size = 0;
  weight = 0;
  /** Apart from the others, since a full cache counts one for nearly each write. */
  #evicted = 0;
  #replaced = 0;
  readonly #otherRemovals = { expired: 0, deleted: 0 };
  #values: (V | undefined)[] = [];
  #hasRoom = true;
  readonly #free: number[] = [];
  readonly #policy: Policy<K>;
  readonly #maxEntries: number;
  readonly #maxWeight: number;
  readonly #onRemove: RemovalListener<K, V> | undefined;
  #untold: [V, K, RemovalCause][] = [];
  #expiresAt: Float64Array | undefined;
  #weights: Float64Array | undefined;

  constructor({ maxEntries, maxWeight, policy, random, onRemove }: EntriesOptions<K, V>) {
    this.#maxEntries = maxEntries;
    this.#maxWeight = maxWeight;
    this.#onRemove = onRemove;
    if (maxWeight < Number.POSITIVE_INFINITY) this.#weights = new Float64Array(64);
    const capacity = (): number =>
      maxEntries < Number.POSITIVE_INFINITY ? maxEntries : Math.max(1, this.size);
    const hashOf = (key: unknown): number => this.index.hashOf(key as K);
    this.#policy = createPolicy(policy, { capacity, hashOf, random });
  }

  /** Whether any entry has a time. */
  get timed(): boolean {
    return this.#expiresAt !== undefined;
  }

  /** How many entries went for each cause. */
  get removals(): Record<RemovalCause, number> {
    return { evicted: this.#evicted, replaced: this.#replaced, ...this.#otherRemovals };
  }

  valueAt(slot: number): V {
    return this.#values[slot] as V;
  }

  expiresAt(slot: number): number {
    return this.#expiresAt === undefined ? NEVER : this.#expiresAt[slot]!;
  }

  touch(slot: number): void {
    this.#policy.hit(slot);
  }

  /** Gives each entry a place for its time; until then none has one. */
  keepTimes(): void {
    this.#expiresAt ??= new Float64Array(Math.max(64, this.index.places)).fill(NEVER);
  }

  setExpiry(slot: number, atMs: number): void {
    if (slot >= this.#expiresAt!.length) this.#expiresAt = grown(this.#expiresAt!, slot * 2);
    this.#expiresAt![slot] = atMs;
  }

  /** Puts an entry in, or another value into it; returns its slot. */
  put(key: K, value: V): number {
    const slot = this.index.findAgain(key);
    if (slot < 0) return this.#add(key, value);
    if (this.#values[slot] !== value) this.#note(slot, 'replaced');
    this.#values[slot] = value;
    this.#policy.hit(slot);
    return slot;
  }

  /** As {@link put}; returns -1 when it does not fit, or when the policy keeps others instead. */
  putWeighed(key: K, value: V, weigh: (value: V, key: K) => number): number {
    let weight = NEVER;
    try {
      weight = checkWeight(weigh(value, key));
    } finally {
      // The old value goes also when the new one cannot be weighed, since it is outdated.
      if (weight > this.#maxWeight) this.#removeKey(key);
    }
    if (weight > this.#maxWeight) return -1;
    const slot = this.put(key, value);
    return this.#makeRoom(slot, weight) ? slot : -1;
  }

  #removeKey(key: K): void {
    const slot = this.index.find(key);
    if (slot >= 0) this.remove(slot, 'replaced');
  }

  remove(slot: number, cause: RemovalCause): void {
    this.#policy.remove(slot, this.index.keyAt(slot), cause === 'evicted');
    this.#leave(slot, cause);
    this.index.remove(slot);
    this.size -= 1;
    this.#values[slot] = undefined;
    if (this.#expiresAt !== undefined) this.#expiresAt[slot] = NEVER;
    this.#free.push(slot);
  }

  /**
   * Tells the listener of all removals since the last call. What it throws is an unhandled
   * rejection, as it is when the listener is async: the caller's own work has been done.
   */
  tell(): void {
    if (this.#untold.length === 0) return;
    const untold = this.#untold;
    this.#untold = [];
    for (const [value, key, cause] of untold) {
      try {
        this.#onRemove!(value, key, cause);
      } catch (error) {
        void Promise.reject(error);
      }
    }
  }

  #add(key: K, value: V): number {
    if (this.size >= this.#maxEntries) return this.#replaceVictim(key, value);
    const slot = this.#free.pop() ?? this.index.places;
    this.index.add(key, slot);
    this.#values[slot] = value;
    if (this.#hasRoom && this.index.places === this.#maxEntries) this.#giveRoomBack();
    this.size += 1;
    this.#policy.add(slot, key);
    return slot;
  }

  /** In a full cache, which is most of the time, a newcomer gets the slot of whoever goes. */
  #replaceVictim(key: K, value: V): number {
    const slot = this.#policy.victim(key);
    const victim = this.index.keyAt(slot);
    this.#leave(slot, 'evicted');
    this.index.remove(slot);
    this.index.add(key, slot);
    this.#values[slot] = value;
    this.#policy.replace(slot, victim, key);
    return slot;
  }

  /** A list that has grown has room for half as many again; a copy has none. */
  #giveRoomBack(): void {
    this.#hasRoom = false;
    this.index.giveRoomBack();
    this.#values = this.#values.slice();
  }

  /** What an entry leaves behind when it goes. */
  #leave(slot: number, cause: RemovalCause): void {
    this.#note(slot, cause);
    if (this.tags.size > 0) this.tags.delete(slot);
    if (this.#weights === undefined) return;
    this.weight -= this.#weights[slot]!;
    this.#weights[slot] = 0;
  }

  /** Notes the weight of `slot`, and lets others go until all fit. Returns whether it stayed. */
  #makeRoom(slot: number, weight: number): boolean {
    if (slot >= this.#weights!.length) this.#weights = grown(this.#weights!, slot * 2);
    this.weight += weight - this.#weights![slot]!;
    this.#weights![slot] = weight;
    const key = this.index.keyAt(slot);
    while (this.weight > this.#maxWeight) {
      const victim = this.#policy.victim(key);
      this.remove(victim, 'evicted');
      if (victim === slot) return false;
    }
    return true;
  }

  #note(slot: number, cause: RemovalCause): void {
    if (cause === 'evicted') this.#evicted += 1;
    else if (cause === 'replaced') this.#replaced += 1;
    else this.#otherRemovals[cause] += 1;
    if (this.#onRemove === undefined) return;
    this.#untold.push([this.#values[slot] as V, this.index.keyAt(slot), cause]);
  }
}

function checkWeight(weight: unknown): number {
  if (typeof weight === 'number' && weight >= 0 && weight < NEVER) return weight;
  throw new RangeError(
    `Cache: weigh has to return a finite number of at least 0, got ${show(weight)}`,
  );
}
