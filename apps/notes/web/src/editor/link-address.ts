/** Validates link addresses, which come from typing, pasting and other users' edits. */

const SAFE_PROTOCOLS = ['http:', 'https:', 'mailto:'];

/** Returns the normalized address, or undefined if it is invalid or could run code. */
export function safeAddress(address: unknown): string | undefined {
  if (typeof address !== 'string' || !URL.canParse(address)) return undefined;
  const { protocol, href } = new URL(address);
  return SAFE_PROTOCOLS.includes(protocol) ? href : undefined;
}
