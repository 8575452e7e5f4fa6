/**
 * Reads the data as of any position from the committed one to the last.
 *
 * The engine holds the latest state, or an earlier one while a batch is queued. The overlay holds
 * the versions of every key that an uncommitted or unsynced entry changes, and takes precedence.
 */
import { byteString, InFlightMap } from '@ds/internal';
import type { Reader } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { DATA, dataKey, keyOf } from './format.ts';

/** A data record, or undefined for an absent key. */
export type Image = Uint8Array | undefined;

export interface DirtyKey {
  readonly id: string;
  readonly key: Uint8Array;
  /** The image before the first of `writes`. */
  base: Image;
  readonly writes: { readonly position: number; readonly image: Image }[];
  /** The number of truncations of this key that the engine has not applied yet. */
  pins: number;
}

export interface Interval {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array | undefined;
  readonly reverse: boolean;
}

export class Overlay {
  readonly #store: Reader;
  readonly #keys = new InFlightMap<string, DirtyKey>();

  constructor(store: Reader) {
    this.#store = store;
  }

  get(position: number, key: Uint8Array): Image {
    const dirty = this.#keys.size > 0 && this.#keys.get(byteString(key));
    return dirty ? imageAt(dirty, position) : this.#store.get(dataKey(key));
  }

  /** Yields views that are valid until the next step. */
  *scan(position: number, interval: Interval): Generator<[key: Uint8Array, record: Uint8Array]> {
    const { gte, lt, reverse } = interval;
    const order = (a: Uint8Array, b: Uint8Array): number => compareBytes(a, b) * (reverse ? -1 : 1);
    const stack = this.#within(interval).sort((a, b) => order(b.key, a.key));
    const bounds = { gte: dataKey(gte), lt: lt ? dataKey(lt) : keyOf(DATA + 1), reverse };
    for (const stored of this.#store.range({ ...bounds, views: true })) {
      const key = stored.key.subarray(1);
      let isShadowed = false;
      while (stack.length > 0 && order(stack.at(-1)!.key, key) <= 0) {
        const dirty = stack.pop()!;
        const image = imageAt(dirty, position);
        isShadowed = order(dirty.key, key) === 0;
        if (image) yield [dirty.key, image];
      }
      if (!isShadowed) yield [key, stored.value];
    }
    for (const dirty of stack.reverse()) {
      const image = imageAt(dirty, position);
      if (image) yield [dirty.key, image];
    }
  }

  /** A copy that reads `snapshot`, a snapshot of the engine, and holds only `position`. */
  frozenAt(position: number, snapshot: Reader): Overlay {
    const copy = new Overlay(snapshot);
    for (const dirty of this.#keys.values()) copy.track(dirty.key, () => imageAt(dirty, position));
    return copy;
  }

  changesAfter(position: number, target: Uint8Array | Interval): boolean {
    const keys = 'gte' in target ? this.#within(target) : [this.#keys.get(byteString(target))];
    return keys.some((dirty) => (dirty?.writes.at(-1)?.position ?? 0) > position);
  }

  /** Returns the versions of a key, starting with `base()` if the overlay does not hold it yet. */
  track(key: Uint8Array, base: () => Image): DirtyKey {
    const id = byteString(key);
    let dirty = this.#keys.get(id);
    if (!dirty) {
      dirty = { id, key, base: base(), writes: [], pins: 0 };
      this.#keys.set(id, dirty);
    }
    return dirty;
  }

  /** Drops the oldest write of a key, which is now committed and synced. */
  retire(dirty: DirtyKey): void {
    dirty.base = dirty.writes.shift()!.image;
    this.#dropIfClean(dirty);
  }

  /** Reverts a key to `image` at `position`. Call the result once the engine has done the same. */
  undo(key: Uint8Array, position: number, image: Image): () => void {
    const dirty = this.track(key, () => image);
    while ((dirty.writes.at(-1)?.position ?? 0) > position) dirty.writes.pop();
    if (dirty.writes.length === 0) dirty.base = image;
    dirty.pins += 1;
    return () => {
      dirty.pins -= 1;
      this.#dropIfClean(dirty);
    };
  }

  clear(): void {
    this.#keys.clear();
  }

  #dropIfClean(dirty: DirtyKey): void {
    if (dirty.writes.length === 0 && dirty.pins === 0) this.#keys.delete(dirty.id);
  }

  #within({ gte, lt }: Interval): DirtyKey[] {
    return this.#keys
      .values()
      .filter(({ key }) => compareBytes(key, gte) >= 0 && (!lt || compareBytes(key, lt) < 0));
  }
}

export function imageAt({ base, writes }: DirtyKey, position: number): Image {
  let index = writes.length - 1;
  while (index >= 0 && writes[index]!.position > position) index -= 1;
  return index < 0 ? base : writes[index]!.image;
}
