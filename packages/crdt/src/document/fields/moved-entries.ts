/**
 * Refuses an assignment that moves a map entry with a counter.
 *
 * A document cannot move a map entry, so it would have to create another, and set the counter to its
 * count. If two users both did that, the later one would discard what the other has added since.
 *
 * Only an object's identity shows a move: the object of a removed entry is assigned to another key. A copy
 * cannot be told from a new entry, and is accepted (new-items.ts).
 */
import { show } from '@ds/internal';
import type { MapEntry } from './schema.ts';

export class MovedEntries {
  readonly #removed: MapEntry[] = [];
  readonly #assigned: MapEntry[] = [];

  addRemoved(entry: MapEntry): void {
    this.#removed.push(entry);
  }

  addAssigned(entry: MapEntry): void {
    this.#assigned.push(entry);
  }

  /** @throws {TypeError} if an assigned entry is or contains a removed one that has a counter. */
  check(): void {
    const removed = new Set(countedIn(this.#removed).map(({ value }) => value));
    if (removed.size === 0) return;
    const moved = countedIn(this.#assigned).find(({ value }) => removed.has(value));
    if (moved === undefined) return;
    throw new TypeError(
      `cannot move a map entry with a counter to the key ${show(moved.key)}, because concurrent additions would be lost; keep entries that move in a list with ids`,
    );
  }
}

/** Returns the entries with a counter among these, and inside them. A bare count has no identity. */
function countedIn(entries: readonly MapEntry[]): MapEntry[] {
  return entries.flatMap((entry) => {
    const { field, value } = entry;
    if (typeof value !== 'object' || !field.hasCounter?.(value)) return [];
    return [entry, ...countedIn(field.entriesIn?.(value) ?? [])];
  });
}
