/** Hash slots, as defined in the "Redis cluster specification". */

export const SLOTS = 16_384;

const encoder = new TextEncoder();

/** CRC-16/XMODEM of the key's hash tag, or of the whole key if it has none, modulo `SLOTS`. */
export function hashSlot(name: string): number {
  const open = name.indexOf('{');
  const close = open < 0 ? -1 : name.indexOf('}', open);
  let crc = 0;
  for (const byte of encoder.encode(close > open + 1 ? name.slice(open + 1, close) : name)) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit += 1) crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return crc % SLOTS;
}
