/** The keys of a forest: each tree has a two-byte id as its prefix, and id 0 maps names to ids. */
import { Prefix } from './prefixed.ts';

export const CATALOG: Prefix = /* @__PURE__ */ prefixOf(0);
const MAX_NAME_BYTES = 128;

/** The id in a catalog entry's value, or at the start of a tree's key. */
export function numberIn(value: Uint8Array | undefined): number | undefined {
  return value && value[0]! * 256 + value[1]!;
}

export function prefixOf(number: number): Prefix {
  return new Prefix(Uint8Array.of(number >> 8, number & 0xff));
}

export function catalogKey(name: string): Uint8Array {
  const bytes = new TextEncoder().encode(name);
  if (bytes.length === 0 || bytes.length > MAX_NAME_BYTES) {
    throw new RangeError(`a tree's name must be 1 to ${MAX_NAME_BYTES} bytes, got ${bytes.length}`);
  }
  return CATALOG.before(bytes);
}
