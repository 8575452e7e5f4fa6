import type { CrdtError } from '../errors.ts';

/**
 * Returns a handler for rejected messages that warns on the console about the first one that could
 * not be decoded. Without it, a peer with another encoding would silently never converge.
 */
export function undecodableWarning(): (from: string, error: CrdtError) => void {
  let hasWarned = false;
  return (from, { code, message }) => {
    if (hasWarned || (code !== 'CRDT_MALFORMED' && code !== 'CRDT_FORMAT')) return;
    hasWarned = true;
    console.warn(
      `@ds/crdt: cannot decode a message from ${JSON.stringify(from)} (${message}): ` +
        'check that both run compatible versions',
    );
  };
}
