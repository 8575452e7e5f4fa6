/** The messages by which a snapshot of a store is taken. They are rare, and so are JSON. */
import { checked, list, natural, positive, record, text, within } from '@ds/internal/calls';
import { Decoder, textOf, utf8 } from './codec.ts';
import { type Config, checkConfig } from './config.ts';
import type { RequestKind } from './messages.ts';

/** The first release whose replicas keep snapshots. */
export const SNAPSHOT_RELEASE = 6;
export const MAX_LIFETIME_MS: number = 24 * 3_600_000;
/**
 * A replica releases its part of a snapshot if the process that opened the snapshot has neither
 * read nor renewed it for this long.
 */
export const PIN_LEASE_MS = 60_000;

/** The body of `'snapshot'` and `'pin'`. A repeated request has the same id. */
export interface SnapshotRequest {
  readonly id: string;
  readonly lifetimeMs: number;
}

/** The reply to `'pin'`: where one shard's part is kept. */
export interface Pin {
  readonly id: string;
  readonly member: string;
  readonly config: Config;
  /** The replica's clock, by which a key counts as expired in this part. */
  readonly timeMs: number;
}

/** The reply to `'snapshot'`. */
export interface SnapshotPins {
  /** By shard. */
  readonly pins: readonly Pick<Pin, 'id' | 'member'>[];
  readonly config: Config;
  readonly timeMs: number;
}

const isRequest = record({ id: text, lifetimeMs: within(1, MAX_LIFETIME_MS) });
const isPin = record({
  id: text,
  member: text,
  timeMs: natural,
  config: record({ epoch: positive }),
});

/** The id of a pin names its member, so that a relay can pass a client's request on to it. */
export function pinIdOf(requestId: string, member: string): string {
  return `${requestId}@${encodeURIComponent(member)}`;
}

/** The member that has the pin of a request. Undefined for other requests, and malformed ones. */
export function pinMemberOf(kind: RequestKind, body: Uint8Array): string | undefined {
  if (kind !== 'read-pinned' && kind !== 'unpin') return undefined;
  try {
    const id = kind === 'unpin' ? textOf(body) : new Decoder(body).key();
    const at = id.lastIndexOf('@');
    return at < 0 ? undefined : decodeURIComponent(id.slice(at + 1));
  } catch {
    // The shard's leader gets the request, and refuses it.
    return undefined;
  }
}

export function encodeJson(message: SnapshotRequest | Pin | SnapshotPins): Uint8Array {
  return utf8(JSON.stringify(message));
}

/** @throws {TypeError | RangeError | SyntaxError} for a malformed body */
export function decodeSnapshotRequest(body: Uint8Array): SnapshotRequest {
  if (body.length > 200) throw new RangeError('the id of a snapshot is too long');
  return checked('request for a snapshot', JSON.parse(textOf(body)), isRequest);
}

export function decodePin(body: Uint8Array): Pin {
  return checked('part of a snapshot', JSON.parse(textOf(body)), isPin);
}

export function decodePins(body: Uint8Array): SnapshotPins {
  const shape = record({ pins: list(record({ id: text, member: text })), timeMs: natural });
  const snapshot = checked<SnapshotPins>('snapshot', JSON.parse(textOf(body)), shape);
  checkConfig(snapshot.config);
  return snapshot;
}
