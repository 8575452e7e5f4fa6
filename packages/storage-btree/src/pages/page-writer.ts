/**
 * Writes new pages to the file, coalescing adjacent pages into one write call.
 *
 * A page is built in place in the buffer and checksummed when complete. Nothing is durable until a
 * checkpoint syncs the file. Cost: one CRC per page, and one write call per run of up to
 * `WRITE_BATCH_BYTES`.
 */

import { crc32, setU32 } from '@ds/storage/internal';
import type { SpaceMap } from '../persistence/space-map.ts';
import type { Pager } from './pager.ts';

const WRITE_BATCH_BYTES = 256 * 1024;

export class PageWriter {
  readonly space: SpaceMap;
  readonly pager: Pager;
  readonly pageBytes: number;
  readonly #buffer: Uint8Array;
  readonly #lastPage: Uint8Array;
  #firstId = 0;
  #gathered = 0;
  #written = 0;
  #others = 0;

  constructor(pager: Pager, space: SpaceMap) {
    this.pager = pager;
    this.space = space;
    this.pageBytes = pager.file.pageBytes;
    const pages = Math.max(1, Math.floor(WRITE_BATCH_BYTES / this.pageBytes));
    this.#buffer = new Uint8Array(pages * this.pageBytes);
    this.#lastPage = new Uint8Array(this.pageBytes);
  }

  /** Pages written since opening, including overflow pages. */
  get written(): number {
    return this.#written + this.#others;
  }

  /** Allocates a page and returns its zeroed buffer. Call `finish` before the next `begin`. */
  begin(): { id: number; bytes: Uint8Array } {
    const id = this.space.allocate();
    const { pageBytes } = this;
    const isNeighbour = id === this.#firstId + this.#gathered;
    if (!isNeighbour || (this.#gathered + 1) * pageBytes > this.#buffer.length) this.flush();
    if (this.#gathered === 0) this.#firstId = id;
    const start = this.#gathered * pageBytes;
    this.#gathered += 1;
    const bytes = this.#buffer.subarray(start, start + pageBytes);
    bytes.fill(0);
    setU32(bytes, 4, id);
    return { id, bytes };
  }

  /** Stores and returns the page's checksum. With `keep`, a copy is added to the cache. */
  finish(id: number, bytes: Uint8Array, keep: boolean): number {
    const checksum = crc32(bytes, 4, bytes.length, id);
    setU32(bytes, 0, checksum);
    this.#written += 1;
    this.pager.wrote(id, keep ? bytes : undefined);
    return checksum;
  }

  /** Writes a space map page and returns its checksum. */
  writeSpace(id: number, bytes: Uint8Array): number {
    setU32(bytes, 4, id);
    const checksum = crc32(bytes, 4, bytes.length, id);
    setU32(bytes, 0, checksum);
    this.pager.wrote(id, undefined);
    this.pager.file.write(id, bytes);
    this.#others += 1;
    return checksum;
  }

  /** Writes `bytes` to contiguous overflow pages and returns the first page id. */
  writeOverflow(bytes: Uint8Array): number {
    const pages = Math.ceil(bytes.length / this.pageBytes);
    const first = this.space.allocateRun(pages);
    for (let id = first; id < first + pages; id += 1) this.pager.wrote(id, undefined);

    // The last page is padded, or its rest would keep deleted data out of the reach of `purge`.
    const wholePages = Math.floor(bytes.length / this.pageBytes);
    const wholeBytes = wholePages * this.pageBytes;
    if (wholePages > 0) this.pager.file.write(first, bytes.subarray(0, wholeBytes));
    if (wholePages < pages) {
      this.#lastPage.set(bytes.subarray(wholeBytes));
      this.#lastPage.fill(0, bytes.length - wholeBytes);
      this.pager.file.write(first + wholePages, this.#lastPage);
    }
    this.#others += pages;
    return first;
  }

  /** Writes the buffered pages to the file. Must be called before any of them is read. */
  flush(): void {
    if (this.#gathered === 0) return;
    const bytes = this.#buffer.subarray(0, this.#gathered * this.pageBytes);
    this.pager.file.write(this.#firstId, bytes);
    this.#gathered = 0;
  }
}
