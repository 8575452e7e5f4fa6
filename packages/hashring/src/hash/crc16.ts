/** CRC-16/XMODEM (polynomial 0x1021, initial value 0), which Redis Cluster uses for key slots. */
import { byteLength, bytesOf, type Key } from './key.ts';

/** The CRC-16 of Redis Cluster. Seed 0 gives the standard checksum. */
export function crc16(key: Key, seed = 0): number {
  const bytes = bytesOf(key, seed);
  let crc = seed & 0xffff;
  for (let i = 0; i < byteLength; i += 1) {
    // Performs eight division steps per iteration, which works because the polynomial is sparse.
    let top = (crc >> 8) ^ bytes[i]!;
    top ^= top >> 4;
    crc = ((crc << 8) ^ (top << 12) ^ (top << 5) ^ top) & 0xffff;
  }
  return crc;
}
