/** What replicators tell each other. */
import { malformed } from '../errors.ts';

/**
 * Plain data. What `bytes` holds depends on the kind:
 *
 * - `exchange`: a summary of what the sender knows (comparison.ts). Who knows something else, and
 *   no more changes than the sender, answers with sums of smaller parts, or with `entries`.
 * - `entries`: all that the sender knows in the parts that differ. It is answered by what the
 *   sender lacks, and by a `request` for what it has more.
 * - `request`: how much the sender knows of some replicas. It is answered by what comes after that.
 * - `update`: changes.
 * - `part`: a part of an update (parts.ts). It is answered by `next`, the wish for another.
 */
export interface SyncMessage {
  readonly kind: (typeof KINDS)[number];
  readonly bytes: Uint8Array;
}

const KINDS = ['exchange', 'entries', 'request', 'update', 'part', 'next'] as const;

/** Checks a message from anywhere: hand it to `transport.channel(name, decodeSyncMessage)`. */
export function decodeSyncMessage(plain: unknown): SyncMessage {
  if (typeof plain !== 'object' || plain === null) throw malformed('message is not an object');
  const { kind, bytes } = plain as Partial<SyncMessage>;
  if (kind === undefined || !KINDS.includes(kind)) throw malformed('unknown message kind');
  if (!(bytes instanceof Uint8Array)) throw malformed('a message without bytes');
  return { kind, bytes };
}
