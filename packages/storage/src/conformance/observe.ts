/**
 * Test support for the suites: converts errors to codes and bytes to text, so that failures are
 * readable under any test runner, and generates seeded random numbers.
 */

/**
 * Returns the code of a `StorageError`, or a description of any other error. Matches by name rather
 * than by class, because a program may load two copies of this package.
 */
export function codeOf(error: unknown): string {
  if (error instanceof Error && error.name === 'StorageError' && 'code' in error) {
    return String(error.code);
  }
  return `not a StorageError: ${String(error)}`;
}

/** Returns the error that `run` throws, or `undefined`. */
export function thrownBy(run: () => unknown): unknown {
  try {
    run();
  } catch (error) {
    return error;
  }
  return undefined;
}

/** Returns the code of the error that `run` throws. */
export function thrownCode(run: () => unknown): string {
  let outcome = 'nothing was thrown';
  try {
    run();
  } catch (error) {
    outcome = codeOf(error);
  }
  return outcome;
}

/** Returns the code of the rejection of `start`. A synchronous throw is reported differently. */
export async function rejectedCode(start: () => Promise<unknown>): Promise<string> {
  let promise: Promise<unknown>;
  try {
    promise = start();
  } catch (error) {
    return `thrown, not rejected: ${codeOf(error)}`;
  }
  return promise.then(() => 'it resolved', codeOf);
}

/**
 * Suppresses the unhandled rejection of a promise that is awaited later, in case the test fails
 * first.
 */
export function later<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

/** Bytes as hexadecimal text, shortened in the middle; `absent` for `undefined`. */
export function hex(bytes: Uint8Array | undefined): string {
  if (bytes === undefined) return 'absent';
  if (bytes.length <= 40) return `<${bytes.toHex()}>`;
  return `<${bytes.subarray(0, 16).toHex()}..${bytes.subarray(-16).toHex()} ${bytes.length} bytes>`;
}

/** The bytes of a text of ASCII characters. */
export function ascii(text: string): Uint8Array {
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

/** Bytes that differ from their neighbours, so that a shift or a swap is seen. */
export function pattern(length: number, seed = 1): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i += 1) bytes[i] = (i * 31 + (i >>> 8) * 7 + seed * 101) & 0xff;
  return bytes;
}

/**
 * Returns a deterministic generator of integers in `[0, below)`. Source: Tommy Ettinger's
 * Mulberry32, a 32-bit counter passed through a mixing function.
 */
export function seeded(seed: number): (below: number) => number {
  let state = seed | 0;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return (((mixed ^ (mixed >>> 14)) >>> 0) % below) | 0;
  };
}
