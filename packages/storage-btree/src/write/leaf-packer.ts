/**
 * Packs appended entries into full leaves, straight from the change list.
 *
 * This is the fast path of a sequential load. Past the last key of the tree there are no old cells
 * to merge or rebalance, so an entry needs no segment: only its offsets are noted, until the page is
 * full and the prefix of its keys is known.
 *
 * Invariant: it encodes the same page as `encodePage` would for the same cells.
 */
import { RangeCopier } from '@ds/storage/internal';
import { PAGE_HEADER_BYTES, pageLimits, SLOT_BYTES, tagBytes } from '../pages/page.ts';
import { putHeader, putPrefix, putTag, setSlot } from '../pages/page-encoder.ts';
import { type Segment, sharedBytes, single } from '../pages/segment.ts';
import type { ChangeCursor } from './changes.ts';

export class LeafPacker {
  readonly #cursor: ChangeCursor;
  readonly #capacity: number;
  readonly #maxCellBytes: number;
  readonly #copier = new RangeCopier();
  /** The key's start, the value's start and the value's end of each gathered entry. */
  readonly #offsets: Int32Array;
  count = 0;

  constructor(cursor: ChangeCursor, pageBytes: number) {
    this.#cursor = cursor;
    this.#capacity = pageBytes - PAGE_HEADER_BYTES;
    this.#maxCellBytes = pageLimits(pageBytes).maxCellBytes;
    // A cell takes at least a slot and a tag.
    this.#offsets = new Int32Array(3 * Math.floor(this.#capacity / (SLOT_BYTES + 1)));
  }

  /**
   * Takes the puts for one page from the cursor. Returns `true` if the page is full, and `false` if
   * the changes ended first or the next value needs overflow pages.
   */
  gather(): boolean {
    const cursor = this.#cursor;
    const offsets = this.#offsets;
    let wholeBytes = 0;
    for (this.count = 0; cursor.valid; cursor.next()) {
      if (cursor.isTombstone) continue;
      const { keyStart, keyEnd, valueEnd } = cursor;
      const cellBytes = tagBytes(valueEnd - keyEnd) + valueEnd - keyStart;
      if (cellBytes > this.#maxCellBytes) return false;
      wholeBytes += cellBytes + SLOT_BYTES;
      // Keys are compared only once the page relies on storing their prefix a single time.
      const excess = wholeBytes - this.#capacity;
      if (excess > 0 && excess > this.count * this.#sharedWithFirst(keyStart, keyEnd)) return true;
      const at = 3 * this.count;
      offsets[at] = keyStart;
      offsets[at + 1] = keyEnd;
      offsets[at + 2] = valueEnd;
      this.count += 1;
    }
    return false;
  }

  /** Encodes the gathered entries into `page`, which must be zeroed except for the page id. */
  encode(page: Uint8Array): void {
    const { bytes } = this.#cursor;
    const offsets = this.#offsets;
    const { count } = this;
    const prefixLength = this.#sharedWithFirst(offsets[3 * count - 3]!, offsets[3 * count - 2]!);
    let at = putPrefix(page, bytes, offsets[0]!, prefixLength);
    for (let index = 0; index < count; index += 1) {
      const start = offsets[3 * index]! + prefixLength;
      const end = offsets[3 * index + 2]!;
      setSlot(page, index, at);
      at = putTag(page, at, end - offsets[3 * index + 1]!);
      this.#copier.copy(bytes, start, end, page, at);
      at += end - start;
    }
    putHeader(page, 0, count, at, { entries: count, hasOverflow: false });
  }

  /** A gathered entry as a segment. */
  cell(index: number): Segment {
    const { bytes } = this.#cursor;
    const keyStart = this.#offsets[3 * index]!;
    const keyEnd = this.#offsets[3 * index + 1]!;
    const valueEnd = this.#offsets[3 * index + 2]!;
    return single(bytes, keyStart, keyEnd, valueEnd - keyEnd, bytes, keyEnd, valueEnd);
  }

  #sharedWithFirst(keyStart: number, keyEnd: number): number {
    const { bytes } = this.#cursor;
    return sharedBytes(bytes, this.#offsets[0]!, this.#offsets[1]!, bytes, keyStart, keyEnd);
  }
}
