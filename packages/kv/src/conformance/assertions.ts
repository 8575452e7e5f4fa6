/** Assertions of the suite, which depends on no assertion library. */
import type { Input } from '../index.ts';

const encoder = new TextEncoder();

export function toBytes(input: Input): Uint8Array {
  return typeof input === 'string' ? encoder.encode(input) : input;
}

/** Formats bytes as ASCII with percent escapes. Distinct inputs give distinct strings. */
export function show(input: Input): string {
  return Array.from(toBytes(input), (byte) =>
    byte >= 0x20 && byte < 0x7f && byte !== 0x25
      ? String.fromCharCode(byte)
      : `%${byte.toString(16).padStart(2, '0')}`,
  ).join('');
}

export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}

/** Compares JSON data. */
export function assertEqual(actual: unknown, expected: unknown, subject: string): void {
  const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  assert(got === wanted, `${subject}: expected ${wanted}, got ${got}`);
}

/** The `KV_` code of an error, otherwise its name. */
export function codeOf(error: unknown): string {
  const { code, name } = Object(error) as { code?: unknown; name?: unknown };
  return typeof code === 'string' && code.startsWith('KV_') ? code : String(name);
}

/** Resolves to `'ok'` or the code of the rejection. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(() => 'ok', codeOf);
}

/** Returns the error of a call that must reject with one of `codes`. */
export async function assertRejects(
  call: Promise<unknown>,
  codes: string | readonly string[],
  subject: string,
): Promise<Record<string, unknown>> {
  const allowed = [codes].flat();
  const expected = `${subject}: expected ${allowed.join(' or ')}`;
  try {
    await call;
  } catch (cause) {
    if (allowed.includes(codeOf(cause))) return cause as Record<string, unknown>;
    throw new Error(`${expected}, got ${codeOf(cause)} (${String(cause)})`, { cause });
  }
  throw new Error(`${expected}, but the call succeeded`);
}
