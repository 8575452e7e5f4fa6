/** The messages of the sync protocol. */

import { problemReporter } from '@ds/internal';
import type { CrdtError } from '../errors.ts';
import { malformed } from '../errors.ts';

/**
 * Plain data. The content of `bytes` depends on `kind`:
 *
 * - `exchange`: a digest of the sender's version (set-reconciliation.ts). A receiver whose version
 *   differs, and which has no more changes than the sender, responds with finer hashes or
 *   `entries`.
 * - `entries`: the sender's version vector entries in the differing buckets. The receiver responds
 *   with an `update`, and with a `request` for the changes that it lacks itself.
 * - `request`: the sender's counts for some replicas. The response is an `update` with later
 *   changes.
 * - `update`: changes.
 * - `part`: a chunk of an update (chunking.ts). The response is `next`, which requests the next
 *   chunk.
 */
export interface SyncMessage {
  /** The protocol step. */
  readonly kind: (typeof KINDS)[number];
  /** The encoded payload of that step. */
  readonly bytes: Uint8Array;
}

const KINDS = ['exchange', 'entries', 'request', 'update', 'part', 'next'] as const;

/** Validates an untrusted message. Use it as in `transport.channel(name, decodeSyncMessage)`. */
export function decodeSyncMessage(plain: unknown): SyncMessage {
  if (typeof plain !== 'object' || plain === null) throw malformed('a message must be an object');
  const { kind, bytes } = plain as Partial<SyncMessage>;
  if (kind === undefined || !KINDS.includes(kind)) throw malformed('unknown message kind');
  if (!(bytes instanceof Uint8Array)) throw malformed('a message without bytes');
  return { kind, bytes };
}

/**
 * Returns a handler for rejected messages that reports the first one that could not be
 * decoded. Without it, a peer with another encoding would silently never converge, and neither would a
 * document that a corrupt save has closed.
 */
export function undecodableWarning(
  onProblem?: (problem: string) => void,
): (from: string, error: CrdtError) => void {
  const report = problemReporter('@ds/crdt', onProblem);
  let hasWarned = false;
  return (from, { code, message }) => {
    const isClosed = code === 'CRDT_CLOSED';
    if (hasWarned || !(isClosed || code === 'CRDT_MALFORMED' || code === 'CRDT_FORMAT')) return;
    hasWarned = true;
    const remedy = isClosed ? 'open the document again' : 'check that both run compatible versions';
    const action = isClosed ? 'sync with' : 'decode a message from';
    report(`cannot ${action} ${JSON.stringify(from)} (${message}): ${remedy}`);
  };
}
