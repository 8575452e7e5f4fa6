/** The lines of an index that is a view in memory (journal-index.ts). Each is a sorted array per owner. */
import { byPosition, type Position } from '../core/rank.ts';
import { type Entry, type LineOptions, positionOf } from './run-index.ts';

export class MemoryLines {
  /** By line, and then by owner. */
  readonly #lines = new Map<string, Map<string | undefined, Entry[]>>();

  names(owners: readonly string[] | undefined): string[] {
    return [...this.#lines.keys()].filter((line) => this.#partsOf(line, owners).length > 0);
  }

  read({ line, owners, after, limit }: LineOptions): Entry[] {
    const fronts = this.#partsOf(line, owners).flatMap((entries) => {
      const from = after ? countThrough(entries, after) : 0;
      return entries.slice(from, from + limit);
    });
    return fronts.sort((a, b) => byPosition(positionOf(a), positionOf(b))).slice(0, limit);
  }

  has(line: string, entry: Entry): boolean {
    const entries = this.#lines.get(line)?.get(entry.owner) ?? [];
    return entries[countThrough(entries, positionOf(entry)) - 1] === entry;
  }

  add(line: string, entry: Entry): void {
    const parts = this.#lines.get(line) ?? new Map<string | undefined, Entry[]>();
    const entries = parts.get(entry.owner) ?? [];
    this.#lines.set(line, parts.set(entry.owner, entries));
    entries.splice(countThrough(entries, positionOf(entry)), 0, entry);
  }

  /** Does nothing unless the entry is in that line. */
  remove(line: string, entry: Entry): void {
    if (!this.has(line, entry)) return;
    const parts = this.#lines.get(line)!;
    const entries = parts.get(entry.owner)!;
    entries.splice(countThrough(entries, positionOf(entry)) - 1, 1);
    if (entries.length === 0) parts.delete(entry.owner);
    if (parts.size === 0) this.#lines.delete(line);
  }

  clear(): void {
    this.#lines.clear();
  }

  #partsOf(line: string, owners: readonly string[] | undefined): Entry[][] {
    const parts = [...(this.#lines.get(line) ?? [])];
    return parts.flatMap(([owner, entries]) =>
      owners?.includes(owner!) === false ? [] : [entries],
    );
  }
}

/** The number of entries up to and including a position, by binary search. */
function countThrough(entries: readonly Entry[], position: Position): number {
  let [low, high] = [0, entries.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (byPosition(positionOf(entries[middle]!), position) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
