/** What the operator pages share: their token, response headers and request bodies. */
import type { Validator } from './arguments/check.ts';
import { validator } from './arguments/validators.ts';

export const MAX_BODY_BYTES: number = 2 ** 20;

/**
 * Must be valid in a header. A token read from a file with a trailing newline would never match.
 */
export const secret: Validator<string> = validator(
  'a secret of at least 16 ASCII characters, without surrounding spaces or line breaks',
  (value) => typeof value === 'string' && /^[!-~][ -~]{14,}[!-~]$/.test(value),
);

export const PAGE_HEADERS: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-store',
  // Forbids external resources and framing.
  'Content-Security-Policy':
    "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; " +
    "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; " +
    "frame-ancestors 'none'",
  'X-Content-Type-Options': 'nosniff',
};

/** Constant-time comparison. */
export function isSameSecret(guess: string, secret: string): boolean {
  let difference = guess.length ^ secret.length;
  for (let i = 0; i < secret.length; i += 1)
    difference |= guess.charCodeAt(i) ^ secret.charCodeAt(i);
  return difference === 0;
}

/** Returns `undefined` if the body is too large. */
export async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string | undefined> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: false });
  let text = '';
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    // Drains the rest of the body, because otherwise the response cannot be delivered.
    if (bytes <= MAX_BODY_BYTES) text += decoder.decode(chunk, { stream: true });
  }
  return bytes > MAX_BODY_BYTES ? undefined : text + decoder.decode();
}
