/**
 * Cursor over one data block (see block-builder.ts for the layout).
 *
 * The key is reconstructed in the cursor's own buffer; the value is not copied. The block's
 * checksum has already been verified, but every length is still bounds-checked, so a forged file
 * gives `STORAGE_CORRUPT` and never an out-of-bounds read.
 *
 * Cost: O(unshared key bytes) per forward step, up to 8 forward steps per backward step, and O(log
 * n) per seek.
 */
import { compareRanges, corrupt, getU32, NO_BYTES } from '@ds/storage/internal';
import type { BlockBytes } from './block-cache.ts';

export class BlockCursor {
  valid = false;
  keyBytes: Uint8Array = new Uint8Array(64);
  readonly keyStart = 0;
  keyEnd = 0;
  sequence = 0;
  isTombstone = false;
  valueBytes: Uint8Array = NO_BYTES;
  valueStart = 0;
  valueEnd = 0;
  /** Offsets in {@link valueBytes} of the block's start and of the end of its entries. */
  #start = 0;
  #entriesEnd = 0;
  #restartsAt = 0;
  #restartCount = 0;
  #entryAt = 0;
  /** Read position of the varint decoder. */
  #at = 0;
  /** Length of the prefix that the current key shares with the previous key. */
  #shared = 0;
  /** Length of the unshared suffix of the current key. */
  #unshared = 0;
  #path = '';
  /** File offset that corresponds to byte 0 of {@link valueBytes}. */
  #origin = 0;

  /** Positions the cursor before the first entry of the block at file offset `origin`. */
  protected enter({ bytes, start, length }: BlockBytes, path: string, origin: number): void {
    this.valueBytes = bytes;
    this.#path = path;
    this.#start = start;
    this.#origin = origin - start;
    this.valid = false;
    const end = start + length;
    const count = length < 8 ? 0 : getU32(bytes, end - 4);
    this.#restartsAt = end - 8 - count * 4;
    if (count === 0 || this.#restartsAt < start) throw this.#corruption(start, 'no restart points');
    this.#entriesEnd = start + getU32(bytes, end - 8);
    if (this.#entriesEnd > this.#restartsAt) {
      throw this.#corruption(start, 'the entries extend past the block');
    }
    this.#restartCount = count;
    this.valueEnd = start;
    this.keyEnd = 0;
  }

  protected blockFirst(): boolean {
    this.#restart(0);
    return this.blockNext();
  }

  protected blockLast(): boolean {
    this.#restart(this.#restartCount - 1);
    while (this.valueEnd < this.#entriesEnd) this.#step();
    return this.valid;
  }

  protected blockNext(): boolean {
    if (this.valueEnd >= this.#entriesEnd) this.valid = false;
    else this.#step();
    return this.valid;
  }

  protected blockPrevious(): boolean {
    const target = this.#entryAt;
    let restart = this.#restartCount - 1;
    while (restart > 0 && this.#restartOffset(restart) >= target) restart -= 1;
    if (this.#restartOffset(restart) >= target) {
      this.valid = false;
      return false;
    }
    this.#restart(restart);
    do this.#step();
    while (this.valueEnd < target);
    return true;
  }

  /**
   * Seeks to the newest version of the first key at or after `key`; returns false at the block's
   * end.
   */
  protected blockSeek(key: Uint8Array): boolean {
    let low = 0;
    let high = this.#restartCount - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#restartIsBefore(middle, key)) low = middle;
      else high = middle - 1;
    }
    this.#restart(low);
    return this.#skipTo(key);
  }

  /** Whether the full key stored at restart point `index` sorts before `key`. */
  #restartIsBefore(index: number, key: Uint8Array): boolean {
    this.#restart(index);
    this.#readHeader();
    const { valueStart } = this;
    const keyAt = valueStart - this.#unshared;
    return compareRanges(this.valueBytes, keyAt, valueStart, key, 0, key.length) < 0;
  }

  /**
   * Scans from a restart point to the first entry at or after `key`, without copying keys. If an
   * entry shares a longer prefix with its predecessor than the predecessor shares with `key`, it
   * also sorts before `key` and needs no comparison.
   */
  #skipTo(key: Uint8Array): boolean {
    const block = this.valueBytes;
    let matched = 0;
    for (; this.valueEnd < this.#entriesEnd; this.keyEnd = this.#shared + this.#unshared) {
      this.#readHeader();
      const shared = this.#shared;
      if (shared > matched) continue;
      if (shared === matched) {
        const keyEnd = shared + this.#unshared;
        // Byte i of the entry's key, if it is not shared, is byte `origin + i` of the block.
        const origin = this.valueStart - keyEnd;
        const limit = Math.min(keyEnd, key.length);
        while (matched < limit && block[origin + matched] === key[matched]) matched += 1;
        const isBefore =
          matched < key.length && (matched === keyEnd || block[origin + matched]! < key[matched]!);
        if (isBefore) continue;
      }
      // The entry's shared prefix equals the start of `key`, so copy it from there.
      if (shared > this.keyBytes.length) this.#growKey(shared);
      for (let i = 0; i < shared; i += 1) this.keyBytes[i] = key[i]!;
      this.#takeKey();
      return true;
    }
    this.valid = false;
    return false;
  }

  #restart(index: number): void {
    this.valueEnd = this.#restartOffset(index);
    this.keyEnd = 0;
  }

  #restartOffset(index: number): number {
    const offset = this.#start + getU32(this.valueBytes, this.#restartsAt + index * 4);
    if (offset >= this.#entriesEnd) {
      throw this.#corruption(this.#start, 'a restart point is out of bounds');
    }
    return offset;
  }

  /** Advances to the next entry. */
  #step(): void {
    this.#readHeader();
    this.#takeKey();
  }

  /** Decodes the next entry's header, without reconstructing its key. */
  #readHeader(): void {
    const block = this.valueBytes;
    const entryAt = this.valueEnd;
    this.#entryAt = entryAt;
    // Fast path: both key lengths nearly always fit in one byte each.
    let shared = block[entryAt]!;
    let unshared = block[entryAt + 1]!;
    this.#at = entryAt + 2;
    if ((shared | unshared) >= 0x80) {
      this.#at = entryAt;
      shared = this.#varint();
      unshared = this.#varint();
    }
    this.sequence = this.#varint();
    const lengthAndKind = this.#varint();
    const kind = lengthAndKind % 4;
    const valueStart = this.#at + unshared;
    const valueEnd = valueStart + (lengthAndKind - kind) / 4;
    if (shared > this.keyEnd || valueEnd > this.#entriesEnd || kind > 1) {
      throw this.#corruption(entryAt, 'an entry does not fit its block');
    }
    this.#shared = shared;
    this.#unshared = unshared;
    this.isTombstone = kind === 1;
    this.valueStart = valueStart;
    this.valueEnd = valueEnd;
  }

  /** Completes the current key by appending its unshared suffix. */
  #takeKey(): void {
    const block = this.valueBytes;
    const { valueStart } = this;
    const keyEnd = this.#shared + this.#unshared;
    if (keyEnd > this.keyBytes.length) this.#growKey(keyEnd);
    const { keyBytes } = this;
    for (let from = valueStart - this.#unshared, to = this.#shared; from < valueStart; from += 1) {
      keyBytes[to] = block[from]!;
      to += 1;
    }
    this.keyEnd = keyEnd;
    this.valid = true;
  }

  /**
   * Varints of up to four bytes use 32-bit arithmetic; longer ones fall through to the second loop.
   */
  #varint(): number {
    const block = this.valueBytes;
    let value = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = block[this.#at++]!;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    for (let scale = 2 ** 28; ; scale *= 128) {
      if (this.#at >= this.#entriesEnd) throw this.#corruption(this.#at, 'an entry is truncated');
      const byte = block[this.#at++]!;
      value += (byte & 0x7f) * scale;
      if (value >= 2 ** 53 || scale > 2 ** 49) {
        throw this.#corruption(this.#at, 'a number is too large');
      }
      if (byte < 0x80) return value;
    }
  }

  #growKey(length: number): void {
    const grown = new Uint8Array(length * 2);
    grown.set(this.keyBytes);
    this.keyBytes = grown;
  }

  #corruption(at: number, reason: string): Error {
    return corrupt(this.#path, this.#origin + at, reason);
  }
}
