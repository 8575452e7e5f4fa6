/** The lines of an index that is a view in memory (journal-index.ts). Each is a sorted array per owner. */
import { byPosition, type Position } from '../core/rank.ts';
import {
  type Entry,
  type HeadsOptions,
  type LineHead,
  type LineOptions,
  positionOf,
} from './run-index.ts';

export class MemoryLines {
  /** By line, and then by owner. */
  readonly #lines = new Map<string, Map<string | undefined, Entry[]>>();
  /** The keys of `#lines`, in order. */
  #names: string[] = [];

  heads({ owners, after, before, limit }: HeadsOptions): LineHead[] {
    const found: LineHead[] = [];
    for (let at = this.#namesThrough(after); found.length < limit; at += 1) {
      const line = this.#names[at];
      if (line === undefined || line >= before) break;
      const ranks = this.#partsOf(line, owners).map(([first]) => first!.rank!.rankMs);
      if (ranks.length > 0) found.push({ line, rankMs: Math.min(...ranks) });
    }
    return found;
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
    if (parts.size === 0) this.#names.splice(this.#namesThrough(line), 0, line);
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
    if (parts.size > 0) return;
    this.#lines.delete(line);
    this.#names.splice(this.#namesThrough(line) - 1, 1);
  }

  clear(): void {
    this.#lines.clear();
    this.#names = [];
  }

  #namesThrough(line: string): number {
    return countWhile(this.#names, (name) => name <= line);
  }

  #partsOf(line: string, owners: readonly string[] | undefined): Entry[][] {
    const parts = [...(this.#lines.get(line) ?? [])];
    return parts.flatMap(([owner, entries]) =>
      owners?.includes(owner!) === false ? [] : [entries],
    );
  }
}

/** The number of entries up to and including a position. */
function countThrough(entries: readonly Entry[], position: Position): number {
  return countWhile(entries, (entry) => byPosition(positionOf(entry), position) <= 0);
}

/** A binary search for the end of the first items, which pass a test that no later one passes. */
function countWhile<Item>(items: readonly Item[], passes: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
