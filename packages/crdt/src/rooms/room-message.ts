/**
 * What pages and the server of their rooms tell each other, over one channel for all rooms.
 *
 *     page                                                  server
 *       | join     what its copy says of where it is from     |
 *       |---------------------------------------------------->|  may this one come in?
 *       |   joined, with the access it has, and how many of   |
 *       |      its edits it is too late to take back          |
 *       |<----------------------------------------------------|
 *       |           messages of two replicators               |
 *       |<--------------------------------------------------->|
 *       |            saved: so much of that is on disk        |
 *       |<----------------------------------------------------|
 *
 * Any of these may be lost, doubled or late. A page says `join` again until it is answered, and
 * whoever hears from a page that is not in a room tells it so.
 */
import { validator as kindOf, type Validator } from '@ds/internal';
import { malformed } from '../errors.ts';
import { decodeSyncMessage, type SyncMessage } from '../sync/sync-message.ts';
import { decodeVersion } from '../sync/version-vector.ts';
import { decodePresenceMessage, type PresenceMessage } from './presence.ts';

/** What somebody may do in a room. */
export type Access = 'write' | 'read' | 'none';

/** Why a page is not in a room, or not heard there. */
export type RefusalReason =
  | 'no-access'
  | 'read-only'
  | 'not-joined'
  | 'another-document'
  | 'forgotten'
  | 'document-full'
  | 'too-much'
  | 'unavailable';

export type RoomMessage = { readonly room: string } & (
  | { readonly kind: 'join'; readonly origin: Uint8Array; readonly replica: number }
  | { readonly kind: 'joined'; readonly access: 'write' | 'read'; readonly settled: number }
  | { readonly kind: 'leave' }
  | { readonly kind: 'refused'; readonly reason: RefusalReason }
  | { readonly kind: 'saved'; readonly known: Uint8Array }
  | PresenceMessage
  | SyncMessage
);

/** A channel of `@ds/transport` is one. */
export interface RoomChannel {
  send(to: string, message: RoomMessage): unknown;
  onMessage(handle: (from: string, message: RoomMessage) => void): () => void;
  close(): void;
}

/** A `Transport` of `@ds/transport` is one. */
export interface RoomTransport {
  readonly self: string;
  channel(name: string, decode: (plain: unknown) => RoomMessage): RoomChannel;
  peers(): Iterable<string>;
  onPeer(
    listener: (event: { readonly kind: 'up' | 'down'; readonly peer: string }) => void,
  ): () => void;
}

export const CHANNEL = 'rooms';

const REASONS: readonly RefusalReason[] = [
  ...(['no-access', 'read-only', 'not-joined', 'another-document', 'forgotten'] as const),
  ...(['document-full', 'too-much', 'unavailable'] as const),
];
const MAX_NAME_LENGTH = 128;

/** What can be the name of a room. */
export const ROOM_NAME: Validator<string> = /* @__PURE__ */ kindOf(
  'a string of 1 to 128 characters, none of them a control character',
  (name) => {
    if (typeof name !== 'string' || name === '' || name.length > MAX_NAME_LENGTH) return false;
    return name.isWellFormed() && !/\p{Cc}/u.test(name);
  },
  'string',
);

/** Checks a message from anywhere. */
export function decodeRoomMessage(plain: unknown): RoomMessage {
  if (typeof plain !== 'object' || plain === null) throw malformed('message is not an object');
  const { kind, origin, replica, access, settled, reason, known, ...rest } = plain as Record<
    string,
    unknown
  >;
  const room = rest.room as string;
  if (!ROOM_NAME.accepts(room)) throw malformed('invalid room name');
  switch (kind) {
    case 'leave':
      return { room, kind };
    case 'join':
      if (!(origin instanceof Uint8Array)) throw malformed('a join without origin');
      return { room, kind, origin, replica: count(replica) };
    case 'joined':
      if (access !== 'write' && access !== 'read') throw malformed('invalid access');
      return { room, kind, access, settled: count(settled) };
    case 'refused':
      if (!REASONS.includes(reason as RefusalReason)) throw malformed('invalid reason');
      return { room, kind, reason: reason as RefusalReason };
    case 'saved':
      if (!(known instanceof Uint8Array)) throw malformed('invalid saved version');
      decodeVersion(known);
      return { room, kind, known };
    default:
      return { room, ...(decodePresenceMessage(plain) ?? decodeSyncMessage(plain)) };
  }
}

function count(value: unknown): number {
  if (!Number.isSafeInteger(value) || (value as number) < 0) throw malformed('invalid count');
  return value as number;
}
