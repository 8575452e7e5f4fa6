/**
 * Arithmetic modulo 2^64 without bigints, which would allocate on every operation.
 *
 * A number occupies two adjacent elements of a `Uint32Array`: the low word, then the high word.
 */

/** Multiplies the number at index `at` in place. */
export function multiply(numbers: Uint32Array, at: number, low: number, high: number): void {
  const ownLow = numbers[at]!;
  const ownHigh = numbers[at + 1]!;

  // The product of the low words exceeds 2^53, so it is built from their 16-bit halves.
  const a = ownLow & 0xffff;
  const b = ownLow >>> 16;
  const c = low & 0xffff;
  const d = low >>> 16;
  const ac = a * c;
  const ad = a * d;
  const bc = b * c;
  const middle = (ac >>> 16) + (ad & 0xffff) + (bc & 0xffff);

  numbers[at] = (middle << 16) | (ac & 0xffff);
  numbers[at + 1] =
    b * d +
    ((ad >>> 16) + (bc >>> 16) + (middle >>> 16)) +
    (Math.imul(ownLow, high) + Math.imul(ownHigh, low));
}

export function add(numbers: Uint32Array, at: number, low: number, high: number): void {
  const sum = numbers[at]! + low;
  numbers[at] = sum;
  numbers[at + 1]! += high + (sum > 0xffffffff ? 1 : 0);
}

/** Rotates to the left by 1 to 31 bits. */
export function rotate(numbers: Uint32Array, at: number, bits: number): void {
  const low = numbers[at]!;
  const high = numbers[at + 1]!;
  numbers[at] = (low << bits) | (high >>> (32 - bits));
  numbers[at + 1] = (high << bits) | (low >>> (32 - bits));
}

export function toBigInt(numbers: Uint32Array, at: number): bigint {
  return (BigInt(numbers[at + 1]!) << 32n) | BigInt(numbers[at]!);
}
