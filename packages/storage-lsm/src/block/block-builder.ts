/**
 * Builds a data block of sorted entries with prefix-compressed keys.
 *
 * Every 8th entry is a restart point and stores its full key, which allows binary search. Readers
 * accept any restart interval.
 *
 * ```
 * entries · zero padding · u32 offset of each restart point · u32 end of entries
 *        · u32 restart point count
 * entry: varint shared key bytes · varint unshared key bytes · varint sequence
 *        · varint value length * 4 + kind (0 put, 1 delete) · unshared key bytes · value
 * ```
 */
import { ByteWriter, type Cursor, RangeCopier, setVarint } from '@ds/storage/internal';

export const RESTART_INTERVAL = 8;
/** Four varints. */
const MAX_HEADER_BYTES = 32;

export class BlockBuilder {
  readonly out: ByteWriter = new ByteWriter(8192);
  readonly #restarts: number[] = [];
  #copier = new RangeCopier();
  #lastKey = new Uint8Array(64);
  #lastLength = 0;
  #sinceRestart = 0;

  get empty(): boolean {
    return this.#restarts.length === 0;
  }

  /** The size of the finished block, excluding padding. */
  get bytes(): number {
    return this.out.length + this.#restarts.length * 4 + 8;
  }

  /**
   * Appends the cursor's entry, which must sort after all earlier ones. Returns false if the block
   * would exceed `limit` bytes; an empty block accepts any entry.
   */
  add(entry: Cursor, limit: number): boolean {
    const { out } = this;
    const { keyBytes, keyStart, keyEnd, sequence, valueStart, valueEnd } = entry;
    const length = keyEnd - keyStart;

    const isRestart = this.empty || this.#sinceRestart === RESTART_INTERVAL;
    let shared = 0;
    if (!isRestart) {
      const last = this.#lastKey;
      const most = Math.min(length, this.#lastLength);
      while (shared < most && last[shared] === keyBytes[keyStart + shared]) shared += 1;
    }

    // The header's size is known only once it is written. It counts only when `out.length` moves.
    const valueLength = valueEnd - valueStart;
    const start = out.length;
    out.reserve(MAX_HEADER_BYTES + length + valueLength);
    const { bytes } = out;
    let at = setVarint(bytes, start, shared);
    at = setVarint(bytes, at, length - shared);
    at = setVarint(bytes, at, sequence);
    at = setVarint(bytes, at, valueLength * 4 + (entry.isTombstone ? 1 : 0));
    const added = at - start + length - shared + valueLength + (isRestart ? 4 : 0);
    if (!this.empty && this.bytes + added > limit) return false;

    if (isRestart) {
      this.#restarts.push(start);
      this.#sinceRestart = 0;
    }
    this.#sinceRestart += 1;

    if (length > this.#lastKey.length) this.#growLastKey(length);
    const last = this.#lastKey;
    for (let i = shared; i < length; i += 1, at += 1) {
      const byte = keyBytes[keyStart + i]!;
      bytes[at] = byte;
      last[i] = byte;
    }
    this.#lastLength = length;

    this.#copier.copy(entry.valueBytes, valueStart, valueEnd, bytes, at);
    out.length = at + valueLength;
    return true;
  }

  /** The last key added, also after `reset`. The view is valid until the next one is added. */
  lastKey(): Uint8Array {
    return this.#lastKey.subarray(0, this.#lastLength);
  }

  /** Lets go of the buffer that the last value came from. */
  releaseSource(): void {
    this.#copier = new RangeCopier();
  }

  /** Completes the block with `zeros` bytes of padding. The result is valid until `reset`. */
  finish(zeros: number): Uint8Array {
    const entriesEnd = this.out.length;
    this.out.reserve(zeros);
    this.out.bytes.fill(0, entriesEnd, entriesEnd + zeros);
    this.out.length += zeros;
    for (const restart of this.#restarts) this.out.u32(restart);
    this.out.u32(entriesEnd);
    this.out.u32(this.#restarts.length);
    return this.out.view();
  }

  reset(): void {
    this.out.clear();
    this.#restarts.length = 0;
    this.#sinceRestart = 0;
  }

  #growLastKey(length: number): void {
    const grown = new Uint8Array(length * 2);
    grown.set(this.#lastKey);
    this.#lastKey = grown;
  }
}
