/** What an app shows of a room: whether it is connected and saved, and what is wrong. */
import type { Other, Presence } from './presence.ts';
import type { Access, RefusalReason } from './room-message.ts';

/** How a page and its room stand; a new object at each change. */
export interface RoomStatus<P extends Presence = Presence> {
  /** Whether changes go to and fro now. */
  readonly isConnected: boolean;
  /** Whether everything that is here is on the server's disk. */
  readonly isSaved: boolean;
  /** What one may do there; undefined until the server has said so. */
  readonly access: Access | undefined;
  /** Why something is not taken by the server, for as long as that is so. */
  readonly problem: RoomProblem | undefined;
  /** Who else is there, for pages that were given a `presence`. `id` is their connection's name. */
  readonly others: readonly Other<P>[];
}

export interface RoomProblem {
  readonly reason: RefusalReason | 'replica-taken';
  /** A sentence. */
  readonly message: string;
}

const MESSAGES: { readonly [reason in RoomProblem['reason']]: string } = {
  'no-access': 'access to this room was denied',
  'read-only': 'this document is read-only: your changes stay local',
  'not-joined': 'the room must be joined first',
  'another-document': 'the server has another document under this name: your changes stay local',
  forgotten: 'the server pruned history that this client lacks: your changes stay local',
  'document-full': 'the document is full: your latest changes stay local',
  'too-much': 'a server limit was exceeded: retrying',
  unavailable: 'the server cannot load or store this document: retrying',
  'replica-taken': 'another writer uses this replica id: reopen the document',
};

export function problemOf(reason: RoomProblem['reason']): RoomProblem {
  return { reason, message: MESSAGES[reason] };
}
