/** A copy of the most recently processed key, in a reusable buffer. */
import type { Cursor } from './cursor.ts';

type Key = Pick<Cursor, 'keyBytes' | 'keyStart' | 'keyEnd'>;

export class LastKey {
  bytes: Uint8Array = new Uint8Array(64);
  /** -1 until a key is set. */
  length = -1;
  #view: Uint8Array = this.bytes;

  /**
   * Returns a view of the key. The view is reused while the length is unchanged, to avoid
   * allocation.
   */
  view(): Uint8Array {
    if (this.#view.length !== this.length || this.#view.buffer !== this.bytes.buffer) {
      this.#view = this.bytes.subarray(0, this.length);
    }
    return this.#view;
  }

  copy(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }

  is({ keyBytes, keyStart, keyEnd }: Key): boolean {
    const { bytes, length } = this;
    if (keyEnd - keyStart !== length) return false;
    // Compare from the end, where neighbouring keys usually differ.
    for (let i = length - 1; i >= 0; i -= 1) if (bytes[i] !== keyBytes[keyStart + i]) return false;
    return true;
  }

  set({ keyBytes, keyStart, keyEnd }: Key): void {
    const length = keyEnd - keyStart;
    if (length > this.bytes.length) this.bytes = new Uint8Array(length * 2);
    const { bytes } = this;
    for (let i = 0; i < length; i += 1) bytes[i] = keyBytes[keyStart + i]!;
    this.length = length;
  }
}
