/**
 * Keeps the keys of a segment's pages in memory (fence pointers). With them, a query fetches a page
 * by one point read, for which the engine's Bloom filters skip most files. Without them it needs a
 * range read, which must seek in every level of the engine.
 *
 * A directory is loaded a few keys per lookup, so neither opening nor any one query pays for it. It
 * also keeps the pages that it read last, which covers all of a small segment.
 *
 * Invariant: a directory lists the first pages of a committed segment that no merge reads or
 * writes. Such a segment never changes and its id is never reused, so no update invalidates it.
 */
import type { Entry, Reader } from '@ds/storage';
import type { Keys } from '../encoding.ts';
import { corrupt } from '../errors.ts';
import { type Manifest, type Position, TEXT } from './manifest.ts';
import { endsBefore, listRuns } from './page-search.ts';

/**
 * Larger segments get no directory. That bounds a directory to about 4,000 keys (50,000 with
 * partitions), and an index has only a few segments of this size.
 */
const MAX_SEGMENT_BYTES = 16_000_000;
/**
 * Loading a directory starts only after this many lookups for each partition. It would not pay off
 * for a small segment that is soon merged, or in a process that soon ends.
 */
const COLD_LOOKUPS = 8;
const KEYS_PER_LOOKUP = 16;
/** About 1 MB per segment. */
const CACHED_PAGES = 256;
/** A page is larger only if a word occurs thousands of times in one document. */
const MAX_CACHED_PAGE_BYTES = 8_000;

export interface ListedPage extends Entry {
  /** The offsets of its runs, once it has been found twice. */
  runs: readonly number[] | undefined;
}

export class PageDirectory {
  readonly #store: Reader;
  readonly #keys: Keys;
  readonly #prefix: Uint8Array;
  readonly #pageKeys: Uint8Array[] = [];
  /** By the ordinal of their key, oldest first. */
  readonly #cache = new Map<number, ListedPage>();
  #coldLookups: number;
  #isComplete = false;

  constructor(store: Reader, keys: Keys, segment: number, partitions: number) {
    this.#coldLookups = COLD_LOOKUPS * partitions;
    this.#store = store;
    this.#keys = keys;
    this.#prefix = keys.of(TEXT.page, segment);
  }

  /** The first page that reaches `target`, or undefined if no listed page does. */
  find(target: Position): ListedPage | undefined {
    if (!this.#isComplete && --this.#coldLookups < 0) this.#extend();
    let low = 0;
    for (let high = this.#pageKeys.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (endsBefore(this.#keys, this.#pageKeys[middle]!, target)) low = middle + 1;
      else high = middle;
    }
    if (low === this.#pageKeys.length) return undefined;
    const cached = this.#cache.get(low);
    if (cached === undefined) return this.#read(low);
    // Index the runs of a page only when it is used again. Building that index takes as long as two
    // scans of the page, so it would not pay off for a single use.
    cached.runs ??= listRuns(cached.value);
    return cached;
  }

  #read(ordinal: number): ListedPage {
    const key = this.#pageKeys[ordinal]!;
    const value = this.#store.get(key);
    if (value === undefined) throw corrupt('a page of postings is missing');
    const page: ListedPage = { key, value, runs: undefined };
    if (value.length > MAX_CACHED_PAGE_BYTES) return page;
    if (this.#cache.size === CACHED_PAGES) this.#cache.delete(this.#cache.keys().next().value!);
    this.#cache.set(ordinal, page);
    return page;
  }

  #extend(): void {
    const known = this.#pageKeys.length;
    const gt = this.#pageKeys.at(-1);
    const bounds = { prefix: this.#prefix, gt, limit: KEYS_PER_LOOKUP, views: true };
    for (const { key } of this.#store.range(bounds)) this.#pageKeys.push(new Uint8Array(key));
    this.#isComplete = this.#pageKeys.length < known + KEYS_PER_LOOKUP;
  }
}

/** By segment id. */
export type PageDirectories = ReadonlyMap<number, PageDirectory>;

/** The directories for a committed manifest. Those in `former` are kept while their segment is. */
export function directoriesOf(
  store: Reader,
  keys: Keys,
  { segments }: Manifest,
  former: PageDirectories,
  partitions: number,
): PageDirectories {
  const directories = new Map<number, PageDirectory>();
  for (const { id, bytes, merge } of segments) {
    if (merge !== undefined || bytes > MAX_SEGMENT_BYTES) continue;
    directories.set(id, former.get(id) ?? new PageDirectory(store, keys, id, partitions));
  }
  return directories;
}
