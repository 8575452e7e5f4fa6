/** Encodes safe integers as big-endian u64, as all of this package's formats do. */

/** Big-endian, so that keys sort in numeric order. */
export function writeU64(bytes: Uint8Array, at: number, value: number): void {
  writeU32(bytes, at, Math.floor(value / 2 ** 32));
  writeU32(bytes, at + 4, value >>> 0);
}

/** Avoids a `DataView`, whose allocation costs more than the write. */
function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

export function readU64(bytes: Uint8Array, at: number): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const high = view.getUint32(at);
  const low = view.getUint32(at + 4);
  // V8 keeps the result of the multiplication as a heap double even when it is small.
  return high === 0 ? low : high * 2 ** 32 + low;
}
