/**
 * The hash of what a command of `apply` has changed. It covers the net changes, in any order, so that code
 * which reaches the same state in another way is not taken for code that diverges: swapped statements,
 * a `push` in the place of a spread, or an assignment that changes nothing.
 */

import { crc32 } from '@ds/internal';
import { mix } from '../state-machine/murmur.ts';
import type { Patch } from '../state-machine/object-state.ts';

/** The hashes of the outcomes of a command without changes, and of one that was refused. */
export const NO_CHANGES = 0;
export const REFUSED_HASH = 1;
/** Among first runs, it marks an entry at which the checksum was restarted. */
export const RESTARTED_HASH = 2;

/** Adds JSON data to a hash. Serializing it first would cost more than a small command does. */
export function hashJson(hash: number, value: unknown): number {
  switch (typeof value) {
    case 'string': {
      let next = mix(hash, value.length);
      for (let at = 0; at < value.length; at += 1) {
        next = Math.imul(next ^ value.charCodeAt(at), 0x01000193);
      }
      return next;
    }

    case 'number':
      return (value | 0) === value ? mix(hash ^ 2, value) : hashJson(hash ^ 3, String(value));

    case 'object': {
      if (value === null) return mix(hash, -1);
      let next = hash ^ 4;
      if (Array.isArray(value)) {
        for (const item of value) next = hashJson(next, item);
      } else {
        for (const [key, field] of Object.entries(value)) {
          next = hashJson(hashJson(next ^ 5, key), field);
        }
      }
      return mix(next, -2);
    }

    default:
      return mix(hash, value ? -3 : -4);
  }
}

/** The last content of each place that a command has changed. Both are hashes. */
export class NetChanges {
  readonly #contents = new Map<number, number>();

  get hash(): number {
    let sum = NO_CHANGES;
    for (const [place, content] of this.#contents) sum = (sum + mix(mix(1, place), content)) | 0;
    return sum;
  }

  /** Adds a put of a store, or without `value` a delete. */
  write(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#contents.set(crc32(key), value === undefined ? REMOVED : crc32(value));
  }

  /** Adds a change of an object. `state` is as it was before the command. */
  patch(state: unknown, patch: Patch): void {
    let place = 0;
    let before = state;
    for (const key of patch[0]) {
      place = placeOf(place, key);
      before = fieldOf(before, key);
    }

    if (patch.length === 4) this.#splice(place, before, patch[1], patch[2], patch[3]);
    else this.#assign(placeOf(place, patch[1]), fieldOf(before, patch[1]), patch[2]);
  }

  #assign(place: number, before: unknown, after: unknown): void {
    const isSameKind =
      isContainer(before) && isContainer(after) && Array.isArray(before) === Array.isArray(after);
    if (before === after || isSameKind) this.#contents.delete(place);
    else this.#contents.set(place, after === undefined ? REMOVED : hashJson(0, after));
    if (!isSameKind) return;
    if (Array.isArray(after)) this.#replaceItems(place, before as unknown[], after);
    else {
      for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
        this.#assign(placeOf(place, key), fieldOf(before, key), fieldOf(after, key));
      }
    }
  }

  /** As the one splice that leaves the common beginning and end alone. */
  #replaceItems(place: number, before: readonly unknown[], after: readonly unknown[]): void {
    const isSame = (at: number): boolean =>
      hashJson(0, before.at(at)) === hashJson(0, after.at(at));
    const shorter = Math.min(before.length, after.length);
    let start = 0;
    let kept = 0;
    while (start < shorter && isSame(start)) start += 1;
    while (start + kept < shorter && isSame(-1 - kept)) kept += 1;
    const items = after.slice(start, after.length - kept);
    this.#splice(place, before, start, before.length - kept - start, items);
  }

  #splice(
    place: number,
    before: unknown,
    start: number,
    deleteCount: number,
    items: readonly unknown[],
  ): void {
    const earlier = this.#contents.get(place);
    if (earlier === undefined && items.length === deleteCount) {
      for (const [at, item] of items.entries()) {
        this.#assign(placeOf(place, start + at), fieldOf(before, start + at), item);
      }
    } else {
      // Once items have moved, the order of the splices matters.
      this.#contents.set(place, hashJson(mix(mix(earlier ?? 0, start), deleteCount), items));
    }
  }
}

const REMOVED = -1;

export function hashPatches(state: unknown, patches: readonly Patch[]): number {
  const changes = new NetChanges();
  for (const patch of patches) changes.patch(state, patch);
  return changes.hash;
}

function placeOf(parent: number, key: string | number): number {
  return hashJson(parent, String(key));
}

function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function fieldOf(value: unknown, key: string | number): unknown {
  return isContainer(value) && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined;
}
