/**
 * A page of a store that is sharded by hash: the first entries of all slots, merged.
 *
 *  1. Sample a few entries, to estimate how many fit a page.
 *  2. Read each slot's expected share of the page, plus one standard deviation.
 *  3. Read again each slot whose share ended before the page does, up to the end of the page.
 *
 * Invariant: the entries of one slot come from one read, so a page never shows half of a batch
 * within a slot. That is why step 3 starts over instead of continuing.
 *
 * Cost: the first entry of every slot must be read to find the page's first. A page of large values
 * therefore grows beyond the usual 1 MiB, to two entries per slot, which bounds a scan at about two
 * to three reads per returned entry.
 */
import { type Entry, MAX_PAGE_BYTES, type Page, type PageRequest } from '@ds/kv';
import { compare, concat, type Span, successor } from '../format/keys.ts';

/** The slots that are read concurrently. Bounds the memory of a range. */
const CONCURRENT_SLOTS = 64;
const SAMPLED_SLOTS = 4;
const LARGEST_PAGE_BYTES = 16 * MAX_PAGE_BYTES;

type ReadSlot = (span: Span, limit: number) => Promise<Page>;

export class SlotMerge {
  readonly #spans: readonly Span[];
  readonly #request: PageRequest;
  readonly #read: ReadSlot;
  /** The page so far, from the slots that are done. */
  #entries: Entry[] = [];
  /**
   * The key at which the page must end, because the entries after it have not been read or do not
   * fit. Undefined while no such limit is known.
   */
  #horizon: { readonly key: Uint8Array; readonly isIncluded: boolean } | undefined;

  constructor(spans: readonly Span[], request: PageRequest, read: ReadSlot) {
    this.#spans = spans;
    this.#request = request;
    this.#read = read;
  }

  async page(): Promise<Page> {
    const share = await this.#share();
    for (let first = 0; first < this.#spans.length; first += CONCURRENT_SLOTS) {
      await this.#mergeGroup(this.#spans.slice(first, first + CONCURRENT_SLOTS), share);
    }
    if (this.#entries.length === 0 && this.#horizon !== undefined) {
      // Everything before the horizon was deleted between two reads.
      this.#horizon = undefined;
      return this.page();
    }
    return { entries: this.#entries, more: this.#horizon !== undefined };
  }

  /** Steps 1 and 2: how many entries to ask of each slot. */
  async #share(): Promise<number> {
    const { limit } = this.#request;
    const shareOf = (entries: number): number => {
      const mean = entries / this.#spans.length;
      return Math.min(limit, Math.ceil(mean + Math.sqrt(mean)));
    };
    if (shareOf(limit) <= 2) return shareOf(limit);
    const sampled = this.#spans.slice(0, SAMPLED_SLOTS).map((span) => this.#read(span, 1));
    const sample = (await Promise.all(sampled)).flatMap((page) => page.entries);
    if (sample.length === 0) return shareOf(limit);
    const meanBytes = sample.reduce((sum, entry) => sum + sizeOf(entry), 0) / sample.length;
    const fitting = Math.max(MAX_PAGE_BYTES / meanBytes, this.#leastEntries);
    return shareOf(Math.min(limit, fitting, LARGEST_PAGE_BYTES / meanBytes));
  }

  get #leastEntries(): number {
    return 2 * Math.min(this.#spans.length, CONCURRENT_SLOTS);
  }

  async #mergeGroup(group: readonly Span[], share: number): Promise<void> {
    const pages: Page[] = [];
    let unread = group.map((_, slot) => slot);
    for (let limit = share; ; limit = Math.min(4 * limit, this.#request.limit)) {
      const read = async (slot: number): Promise<void> => {
        pages[slot] = await this.#read(this.#upToHorizon(group[slot]!), limit);
      };
      await Promise.all(unread.map(read));
      const merged = [...this.#entries, ...pages.flatMap((page) => page.entries)];
      const entries = this.#cut(merged.sort((a, b) => this.#order(a.key, b.key)));
      // Step 3. A slot that ended early for another reason than `limit` ends the page.
      const isShort = ({ more, entries }: Page): boolean =>
        more && this.#isOpen(entries.at(-1)!.key);
      const mayGrow = (page: Page): boolean =>
        page.entries.length === limit && limit < this.#request.limit;
      for (const slot of unread) {
        const page = pages[slot]!;
        if (isShort(page) && !mayGrow(page)) this.#endAt(page.entries.at(-1)!.key, true);
      }
      unread = unread.filter((slot) => isShort(pages[slot]!) && mayGrow(pages[slot]!));
      if (unread.length > 0) continue;
      this.#entries = entries.filter(({ key }) => this.#isInPage(key));
      return;
    }
  }

  /**
   * Returns the leading entries that fit into a page. If one does not fit, its key becomes the
   * `#horizon`, at which the page ends.
   */
  #cut(sorted: readonly Entry[]): Entry[] {
    const entries: Entry[] = [];
    let bytes = 0;
    for (const entry of sorted) {
      if (!this.#isInPage(entry.key)) break;
      const maxBytes = entries.length < this.#leastEntries ? LARGEST_PAGE_BYTES : MAX_PAGE_BYTES;
      if (entries.length === this.#request.limit || bytes >= maxBytes) {
        this.#endAt(entry.key, false);
        break;
      }
      entries.push(entry);
      bytes += sizeOf(entry);
    }
    return entries;
  }

  /** The horizon only moves closer. */
  #endAt(key: Uint8Array, isIncluded: boolean): void {
    if (this.#isInPage(key)) this.#horizon = { key, isIncluded };
  }

  #isInPage(key: Uint8Array): boolean {
    const order = this.#horizon ? this.#order(key, this.#horizon.key) : -1;
    return order < 0 || (order === 0 && this.#horizon!.isIncluded);
  }

  /** Whether keys that follow `key` may still belong to the page. */
  #isOpen(key: Uint8Array): boolean {
    return this.#horizon === undefined || this.#order(key, this.#horizon.key) < 0;
  }

  /** The part of a slot's span that the page can still use. */
  #upToHorizon(span: Span): Span {
    if (this.#horizon === undefined) return span;
    const placed = concat(span.start.subarray(0, 2), this.#horizon.key);
    return this.#request.reverse
      ? { start: placed, end: span.end }
      : { start: span.start, end: successor(placed) };
  }

  #order(a: Uint8Array, b: Uint8Array): number {
    return this.#request.reverse ? compare(b, a) : compare(a, b);
  }
}

function sizeOf({ key, value }: Entry): number {
  return key.length + value.length;
}
