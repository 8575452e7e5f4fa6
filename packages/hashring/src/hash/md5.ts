/** MD5 (RFC 1321), only for compatibility with Memcached clients. It is slow and insecure. */
import { byteLength, bytesOf, type Key } from './key.ts';

const SHIFTS = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21] as const;
const SINES: Int32Array = /* @__PURE__ */ Int32Array.from(
  { length: 64 },
  (_, i) => Math.abs(Math.sin(i + 1)) * 2 ** 32,
);

/** Returns the digest as four little-endian 32-bit words. */
export function md5(key: Key): Uint32Array {
  const bytes = bytesOf(key, 0);
  const length = byteLength;
  const blocks = new Uint8Array(((length + 72) >> 6) << 6);
  blocks.set(bytes.subarray(0, length));
  blocks[length] = 0x80;
  const view = new DataView(blocks.buffer);
  view.setUint32(blocks.length - 8, length << 3, true);
  view.setUint32(blocks.length - 4, length >>> 29, true);
  const digest = Uint32Array.of(0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476);
  for (let at = 0; at < blocks.length; at += 64) digestBlock(digest, view, at);
  return digest;
}

function digestBlock(digest: Uint32Array, view: DataView, at: number): void {
  let [a = 0, b = 0, c = 0, d = 0] = digest;
  for (let i = 0; i < 64; i += 1) {
    const turn = i >> 4;
    const chosen = [(b & c) | (~b & d), (d & b) | (~d & c), b ^ c ^ d, c ^ (b | ~d)][turn]!;
    const word = [i, 5 * i + 1, 3 * i + 5, 7 * i][turn]! & 15;
    const sum = (a + chosen + SINES[i]! + view.getInt32(at + 4 * word, true)) | 0;
    const bits = SHIFTS[4 * turn + (i & 3)]!;
    [a, b, c, d] = [d, (b + ((sum << bits) | (sum >>> (32 - bits)))) | 0, b, c];
  }
  digest[0]! += a;
  digest[1]! += b;
  digest[2]! += c;
  digest[3]! += d;
}
