/** The client's room status, for display in an application. */
import type { Other, Presence } from './presence.ts';
import type { Access, RefusalReason } from './room-message.ts';

/** The state of a client's room. The object is replaced on each change. */
export interface RoomStatus<P extends Presence = Presence> {
  /** Whether the client has joined the room and is syncing. */
  readonly isConnected: boolean;
  /**
   * Whether the local replica has received everything that the room held when the client joined. It
   * stays true after a disconnect.
   */
  readonly isLoaded: boolean;
  /**
   * Whether the local replica is loaded, or was received from a server on an earlier visit. While it
   * is false, an empty document says nothing about the room's content.
   */
  readonly hasSynced: boolean;
  /** Whether every change in the local replica is durable on the server. */
  readonly isSaved: boolean;
  /** The granted access level. Undefined until the server responds. */
  readonly access: Access | undefined;
  /** Why the server is rejecting this client or its changes. Cleared on recovery. */
  readonly problem: RoomProblem | undefined;
  /** The other users, if `presence` was given. `id` is the name of each user's connection. */
  readonly others: readonly Other<P>[];
}

/** Why a client cannot sync. docs/errors.md explains each reason. */
export interface RoomProblem {
  /** The cause, for the program to match on. */
  readonly reason: RefusalReason | 'replica-taken' | 'corrupt-save';
  /** A description to show to the user. */
  readonly message: string;
}

const MESSAGES: { readonly [reason in RoomProblem['reason']]: string } = {
  'no-access': 'access to this room was denied',
  'read-only': 'this document is read-only: your changes stay local',
  'not-joined': 'the room must be joined first',
  'another-document': 'the server has another document under this name: your changes stay local',
  forgotten: 'the server pruned history that this client lacks: your changes stay local',
  'document-full': 'the document is full: your latest changes stay local',
  'too-much': 'this connection is sending too much data: retrying',
  unavailable: 'the server cannot load or store this document: retrying',
  'replica-taken': 'another writer uses this replica id: reopen the document',
  'corrupt-save': 'the document came from a corrupt save: reopen the document',
};

const TOO_MANY_ROOMS = 'too many rooms are open on this connection: leave one to open this one';

export function problemOf(reason: RoomProblem['reason'], limit?: 'rooms'): RoomProblem {
  return { reason, message: limit ? TOO_MANY_ROOMS : MESSAGES[reason] };
}
