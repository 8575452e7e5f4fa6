/**
 * The default store of a backlog's index: sorted keys and values in memory, but outside the heap.
 *
 * A `MemoryStore` has several heap objects per key, and a waiting job has three keys. With a million
 * jobs, the garbage collector would pause the process for over 100 ms. Here the entries are packed
 * into pages of bytes, so the collector sees a few objects per page. In exchange there are no
 * snapshots: the store must not change during a range read.
 *
 * Invariants: keys ascend within a page and from page to page. No page is empty. The bytes of an
 * entry are never overwritten, so reads return views instead of copies.
 *
 * Cost: O(log n) comparisons per key. A write may also copy its page, and a split shifts the list
 * of pages.
 */
import { type Bounds, type Entry, type Operation, type Reader, StorageError } from '@ds/storage';
import { halfOpen, withinBounds } from '@ds/storage/internal';

/** As in a `MemoryStore`. */
const MAX_BYTES = 2 ** 30;
const PAGE_ENTRIES = 512;
/** A page that is larger is split, unless it has only one entry. */
const PAGE_BYTES = 2 ** 16;
/** An entry is the lengths of its key and value, as 32-bit integers, and then their bytes. */
const HEADER_BYTES = 8;

/** Entries are appended to a buffer. Removed ones leave gaps, until the page is repacked. */
class Page {
  /** The size of the entries, without the gaps. */
  usedBytes = 0;
  /** Where each entry starts, in the order of the keys. */
  #offsets: number[] = [];
  #bytes = new Uint8Array(0);
  #view = new DataView(this.#bytes.buffer);
  #end = 0;

  get length(): number {
    return this.#offsets.length;
  }

  /** Compares the key of entry `index` with `key`, as `compareBytes` does, without allocating. */
  compare(index: number, key: Uint8Array): number {
    const bytes = this.#bytes;
    const offset = this.#offsets[index]!;
    const length = this.#view.getUint32(offset);
    const shared = Math.min(length, key.length);
    for (let i = 0; i < shared; i += 1) {
      const difference = bytes[offset + HEADER_BYTES + i]! - key[i]!;
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** The index of the first entry whose key is at or above `key`. */
  lowerBound(key: Uint8Array): number {
    let [low, high] = [0, this.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.compare(middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  hasAt(index: number, key: Uint8Array): boolean {
    return index < this.length && this.compare(index, key) === 0;
  }

  entry(index: number): Entry {
    const offset = this.#offsets[index]!;
    const valueStart = offset + HEADER_BYTES + this.#view.getUint32(offset);
    return {
      key: this.#bytes.subarray(offset + HEADER_BYTES, valueStart),
      value: this.#bytes.subarray(valueStart, offset + this.#sizeAt(offset)),
    };
  }

  insert(index: number, key: Uint8Array, value: Uint8Array): void {
    const size = HEADER_BYTES + key.length + value.length;
    if (this.#end + size > this.#bytes.length) this.#pack(this, this.usedBytes + size);
    const offset = this.#end;
    this.#view.setUint32(offset, key.length);
    this.#view.setUint32(offset + 4, value.length);
    this.#bytes.set(key, offset + HEADER_BYTES);
    this.#bytes.set(value, offset + HEADER_BYTES + key.length);
    if (index === this.length) this.#offsets.push(offset);
    else this.#offsets.splice(index, 0, offset);
    this.#end += size;
    this.usedBytes += size;
  }

  remove(index: number): void {
    this.usedBytes -= this.#sizeAt(this.#offsets[index]!);
    this.#offsets.splice(index, 1);
    if (4 * this.usedBytes < this.#bytes.length) this.#pack(this, 0);
  }

  /** Moves the upper half of the entries to a new page. */
  split(): Page {
    const upper = new Page();
    upper.#offsets = this.#offsets.splice(this.length >>> 1);
    for (const offset of upper.#offsets) upper.usedBytes += this.#sizeAt(offset);
    this.usedBytes -= upper.usedBytes;
    // Most keys arrive in ascending order, so only the upper page is likely to grow.
    upper.#pack(this, upper.usedBytes);
    this.#pack(this, 0);
    return upper;
  }

  #sizeAt(offset: number): number {
    return HEADER_BYTES + this.#view.getUint32(offset) + this.#view.getUint32(offset + 4);
  }

  /** Copies this page's entries from the buffer of `source` to a new one, without gaps. */
  #pack(source: Page, spareBytes: number): void {
    const bytes = new Uint8Array(this.usedBytes + spareBytes);
    const offsets = this.#offsets;
    let end = 0;
    for (let index = 0; index < offsets.length;) {
      // Entries that are adjacent in the source are copied together.
      const start = offsets[index]!;
      let length = 0;
      for (; offsets[index] === start + length; index += 1) {
        offsets[index] = end + length;
        length += source.#sizeAt(start + length);
      }
      bytes.set(source.#bytes.subarray(start, start + length), end);
      end += length;
    }
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer);
    this.#end = end;
  }
}

export class PackedStore implements Reader {
  readonly #maxBytes: number;
  #pages: Page[] = [];
  /** The size of all keys and values. */
  #bytes = 0;

  constructor(maxBytes: number = MAX_BYTES) {
    this.#maxBytes = maxBytes;
  }

  /** The result must not be modified. */
  get(key: Uint8Array): Uint8Array | undefined {
    const page = this.#pages[this.#pageOf(key)];
    if (page === undefined) return undefined;
    const index = page.lowerBound(key);
    return page.hasAt(index, key) ? page.entry(index).value : undefined;
  }

  /** Reads in ascending order, and without a limit: the caller ends its loop. */
  *range(bounds: Omit<Bounds, 'reverse' | 'limit'> = {}): Iterable<Entry> {
    const { lower = new Uint8Array(0) } = halfOpen(bounds);
    for (let at = this.#pageOf(lower); at < this.#pages.length; at += 1) {
      const page = this.#pages[at]!;
      for (let index = page.lowerBound(lower); index < page.length; index += 1) {
        const entry = page.entry(index);
        if (!withinBounds(entry.key, bounds)) return;
        yield entry;
      }
    }
  }

  /**
   * Rejects with `STORAGE_FULL` if the batch has grown the store beyond its limit. The batch is
   * applied even then, because the backlog is discarded after any failure of its store.
   */
  async write(batch: readonly Exclude<Operation, { type: 'deleteRange' }>[]): Promise<void> {
    for (const operation of batch) {
      this.#set(operation.key, operation.type === 'put' ? operation.value : undefined);
    }
    if (this.#bytes <= this.#maxBytes) return;
    throw new StorageError(
      'STORAGE_FULL',
      `the index of the backlog has grown to ${this.#bytes} bytes, above its limit of ${this.#maxBytes} in memory; give the broker a store on disk`,
    );
  }

  /** Removes all keys in constant time. */
  async clear(): Promise<void> {
    this.#pages = [];
    this.#bytes = 0;
  }

  #set(key: Uint8Array, value: Uint8Array | undefined): void {
    const at = this.#pageOf(key);
    const page = (this.#pages[at] ??= new Page());
    const index = page.lowerBound(key);
    this.#bytes -= contentBytes(page);
    if (page.hasAt(index, key)) page.remove(index);
    if (value !== undefined) page.insert(index, key, value);
    this.#bytes += contentBytes(page);
    if (page.length === 0) this.#pages.splice(at, 1);
    else if (page.length > PAGE_ENTRIES || (page.length > 1 && page.usedBytes > PAGE_BYTES)) {
      this.#pages.splice(at + 1, 0, page.split());
    }
  }

  /** The index of the last page that starts at or below `key`, or else 0. */
  #pageOf(key: Uint8Array): number {
    let [low, high] = [1, this.#pages.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#pages[middle]!.compare(0, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}

const contentBytes = (page: Page): number => page.usedBytes - HEADER_BYTES * page.length;
