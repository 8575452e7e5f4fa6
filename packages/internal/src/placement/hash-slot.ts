/** Hash slots, as defined in the "Redis cluster specification". */

export const SLOTS = 16_384;

const encoder = /* @__PURE__ */ new TextEncoder();

/** CRC-16/XMODEM of the key's hash tag, or of the whole key if it has none, modulo `SLOTS`. */
export function hashSlot(name: string): number {
  const open = name.indexOf('{');
  const close = open < 0 ? -1 : name.indexOf('}', open);
  const hashed = close > open + 1 ? name.slice(open + 1, close) : name;

  // Most keys are ASCII, and encoding them would cost more than their checksum.
  let crc = 0;
  for (let at = 0; at < hashed.length; at += 1) {
    const code = hashed.charCodeAt(at);
    if (code > 0x7f) return encoder.encode(hashed).reduce(addByte, 0) % SLOTS;
    crc = addByte(crc, code);
  }
  return crc % SLOTS;
}

/** Eight steps of the division by x^16 + x^12 + x^5 + 1. */
function addByte(crc: number, byte: number): number {
  const top = (crc >> 8) ^ byte;
  const quotient = top ^ (top >> 4);
  return ((crc << 8) ^ (quotient << 12) ^ (quotient << 5) ^ quotient) & 0xffff;
}
