/**
 * Direct-mapped cache of decoded object keys. Keys repeat across messages, and a hit saves both
 * decoding the string and interning it as a property name.
 *
 * Invariants: a hit matches the bytes exactly; the cache holds at most `SLOTS` keys of up to 31
 * bytes, regardless of input. Cost: one comparison of the key's bytes.
 */

const SLOTS = 256;

interface Entry {
  readonly bytes: Uint8Array;
  readonly key: string;
}

export class KeyCache {
  readonly #slots: (Entry | undefined)[] = new Array<Entry | undefined>(SLOTS).fill(undefined);

  /** Returns the cached string for these bytes, if any. */
  find(source: Uint8Array, start: number, length: number): string | undefined {
    const entry = this.#slots[slotOf(source, start, length)];
    if (entry === undefined || entry.bytes.length !== length) return undefined;
    const { bytes } = entry;
    for (let i = 0; i < length; i += 1) if (bytes[i] !== source[start + i]) return undefined;
    return entry.key;
  }

  /** Caches `key` for these bytes, which must already be validated. */
  keep(source: Uint8Array, start: number, length: number, key: string): void {
    const bytes = Uint8Array.prototype.slice.call(source, start, start + length);
    this.#slots[slotOf(source, start, length)] = { bytes, key };
  }
}

function slotOf(source: Uint8Array, start: number, length: number): number {
  if (length === 0) return 0;
  const first = source[start]! * 31;
  const middle = source[start + (length >> 1)]! * 7;
  return (first + middle + source[start + length - 1]! * 3 + length) & (SLOTS - 1);
}
