/**
 * Translates a user's key to its placement key, under which the shard stores the record.
 *
 * With hash partitioning, the placement key starts with the key's slot. The map, ownership keys and
 * moves deal only in ranges of placement keys, so the same code serves range and hash partitioning.
 *
 * The package's own records have system keys: 0x00 and then a tag below 0xff. They sort below
 * {@link DATA_START}.
 */
import { Slots } from '@ds/hashring';
import type { Input } from '@ds/kv';
import { concat, EMPTY, type Span, showKey, startsWith, toBytes } from './keys.ts';

/** The second byte of each kind of system key. */
export const TAG = {
  identity: 1,
  ownership: 2,
  map: 3,
  index: 4,
  marker: 5,
  move: 6,
  load: 7,
  witness: 8,
  setAside: 9,
  loss: 10,
  pinned: 16,
  removal: 17,
  transactions: 18,
} as const;
/** The smallest placement key, and the start of the first range of every map. */
export const DATA_START: Uint8Array = /* @__PURE__ */ Uint8Array.of(0, 0xff);
/** A placement key is at most this much longer than the user's key. */
export const KEY_OVERHEAD_BYTES = 2;
export const MAX_SLOTS = 16_384;

export function systemKey(tag: keyof typeof TAG, ...parts: readonly Uint8Array[]): Uint8Array {
  return concat(Uint8Array.of(0, TAG[tag]), ...parts);
}

/** The smallest placement key of a slot, and the prefix of all its keys. */
export function slotStart(slot: number): Uint8Array {
  return Uint8Array.of(1 + (slot >> 8), slot & 0xff);
}

/** The slot of a placement key or boundary of a hash layout. */
export function slotOf(placed: Uint8Array): number {
  return placed[0] === 0 ? 0 : ((placed[0]! - 1) << 8) | placed[1]!;
}

export interface LayoutOptions {
  readonly by: 'range' | 'hash';
  /** 1 by range. */
  readonly slots: number;
  readonly partitionKey?: ((key: Uint8Array) => Input) | undefined;
}

export class Layout {
  readonly by: 'range' | 'hash';
  readonly slots: number;
  readonly #partitionKey: LayoutOptions['partitionKey'];
  readonly #hash: Slots | undefined;

  constructor({ by, slots, partitionKey }: LayoutOptions) {
    this.by = by;
    this.slots = slots;
    this.#partitionKey = partitionKey;
    this.#hash = by === 'hash' ? new Slots({ epoch: 0, nodes: ['all'], slots }) : undefined;
  }

  /** The placement key of a user's key. May return `key` itself. */
  place(key: Uint8Array): Uint8Array {
    if (!this.#hash) return key[0] === 0 ? concat(DATA_START, key) : key;
    const slot = this.#hash.positionOf(this.#partition(key));
    const placed = new Uint8Array(key.length + 2);
    placed[0] = 1 + (slot >> 8);
    placed[1] = slot;
    placed.set(key, 2);
    return placed;
  }

  /** The user's key of a placement key. May return `placed` itself. */
  userKey(placed: Uint8Array): Uint8Array {
    return this.#hash || placed[0] === 0 ? placed.slice(2) : placed;
  }

  /** The greatest boundary at or below a placement key that divides no partition key. */
  boundary(placed: Uint8Array): Uint8Array {
    if (!this.#partitionKey || placed.length === 0) return placed;
    // With hash partitioning, the keys of one partition share a slot but need not be adjacent in
    // it. Only a boundary between two slots is sure not to divide a partition.
    if (this.#hash) return slotOf(placed) === 0 ? DATA_START : slotStart(slotOf(placed));
    const key = this.userKey(placed);
    const prefix = key.length === 0 ? key : this.#partition(key);
    if (startsWith(key, prefix)) return prefix.length === 0 ? DATA_START : this.place(prefix);
    throw new RangeError(
      `partitionKey must return a prefix of ${showKey(key)}, got ${showKey(prefix)}; or shard by hash`,
    );
  }

  /**
   * The spans of stored keys that hold the user's keys from `gte` up to `lt`. There is one span
   * with range partitioning, and one per slot with hash partitioning.
   */
  spans(gte: Uint8Array = EMPTY, lt?: Uint8Array): Span[] {
    if (!this.#hash) {
      return [
        { start: gte.length === 0 ? DATA_START : this.place(gte), end: lt && this.place(lt) },
      ];
    }
    return Array.from({ length: this.slots }, (_, slot) => ({
      start: concat(slotStart(slot), gte),
      end: lt ? concat(slotStart(slot), lt) : slotStart(slot + 1),
    }));
  }

  /** The placement keys of the slots from `first` to `last`, inclusive. */
  slotSpan(first: number, last: number): Span {
    const end = last + 1 < this.slots ? slotStart(last + 1) : undefined;
    return { start: first === 0 ? DATA_START : slotStart(first), end };
  }

  #partition(key: Uint8Array): Uint8Array {
    if (!this.#partitionKey) return key;
    return toBytes('the result of partitionKey', this.#partitionKey(key.slice()));
  }
}
