/** Sets of pages as bitmaps: page `id` is bit `id % 8` of byte `id / 8`. Bits beyond the end are 0. */

export function has(bits: Uint8Array, id: number): boolean {
  return id >> 3 < bits.length && (bits[id >> 3]! & (1 << (id & 7))) !== 0;
}

export function add(bits: Uint8Array, id: number): void {
  bits[id >> 3]! |= 1 << (id & 7);
}

export function clear(bits: Uint8Array, id: number): void {
  bits[id >> 3]! &= ~(1 << (id & 7));
}

export function* idsIn(bits: Uint8Array): Generator<number, void> {
  for (let at = 0; at < bits.length; at += 1) {
    for (let rest = bits[at]!; rest !== 0; rest &= rest - 1) {
      yield at * 8 + (31 - Math.clz32(rest & -rest));
    }
  }
}

export function union(bitmaps: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(Math.max(0, ...bitmaps.map(({ length }) => length)));
  for (const bits of bitmaps) {
    for (let at = 0; at < bits.length; at += 1) all[at]! |= bits[at]!;
  }
  return all;
}
