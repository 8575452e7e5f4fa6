/** Decimals as Parquet and Avro store them: an unscaled integer and a scale. */

/** `unscaled` / 10^`scale`, with all `scale` digits of its fraction. */
export function decimalText(unscaled: bigint, scale: number): string {
  if (unscaled < 0n) return `-${decimalText(-unscaled, scale)}`;
  const digits = String(unscaled).padStart(scale + 1, '0');
  return scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** The integer that `bytes` hold in big-endian two's complement. */
export function signedBigEndian(bytes: Uint8Array): bigint {
  if (bytes.length > 32) {
    // Shifting once per byte would take quadratic time.
    return BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toHex()}`));
  }
  let value = 0n;
  for (const byte of bytes) value = (value << 8n) | BigInt(byte);
  return BigInt.asIntN(8 * bytes.length, value);
}

/** A quotient, rounded towards negative infinity. */
export interface Floor {
  readonly value: bigint;
  readonly isExact: boolean;
}

export function floorOf(dividend: bigint, divisor: bigint): Floor {
  const remainder = ((dividend % divisor) + divisor) % divisor;
  return { value: (dividend - remainder) / divisor, isExact: remainder === 0n };
}

/** The unscaled integer of a text such as `-1.5` or `2e-7`. Undefined for other text. */
export function parseDecimal(text: string, scale: number): Floor | undefined {
  const parts = /^([+-]?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,3}))?$/i.exec(text);
  if (parts === null) return undefined;
  const [, whole, fraction = '', exponent = '0'] = parts;
  const digits = BigInt(whole + fraction);
  const shift = scale + Number(exponent) - fraction.length;
  if (shift >= 0) return { value: digits * 10n ** BigInt(shift), isExact: true };
  return floorOf(digits, 10n ** BigInt(-shift));
}
