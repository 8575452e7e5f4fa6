/**
 * The presence protocol: ephemeral per-user data such as names, colours and cursors. It is not part
 * of the document, and disappears when the user leaves.
 *
 * The server numbers its broadcasts. A lost one is detected by the client from a gap, or by the
 * server from the client's next heartbeat. The server then sends the full list.
 *
 * A client may not notice that its server has restarted. So the server sends the full list to each user
 * that is new to it, and a client accepts one with any number. If that list was lost or merely delayed,
 * the client's next heartbeat has the wrong number, because each server begins at a random one.
 */
import { malformed } from '../errors.ts';

/** The presence data of one user: a few short fields. */
export interface Presence {
  readonly [name: string]: string | number | boolean;
}

/** One user in a broadcast. `presence` is null if the user has left. */
export interface Person {
  readonly id: string;
  readonly presence: Presence | null;
}

export type PresenceMessage =
  | {
      readonly kind: 'here';
      /** The sender's current fields. */
      readonly presence: Presence;
      /** The number of the last broadcast that the sender received. */
      readonly seen: number;
    }
  | {
      readonly kind: 'people';
      /** The users that changed or left, or all users if `isAll` is set. */
      readonly people: readonly Person[];
      /** Numbers the broadcasts, so that a lost one is detected. */
      readonly number: number;
      /** Whether `people` replaces the receiver's list. */
      readonly isAll: boolean;
    };

/** The fields of `P`, with literal types widened. */
export type PresenceOf<P extends Presence> = {
  readonly [Name in keyof P]: P[Name] extends string
    ? string
    : P[Name] extends number
      ? number
      : boolean;
};

/** A remote user's presence and connection id. */
export type Other<P extends Presence> = PresenceOf<P> & {
  /** The name of the user's connection. */
  readonly id: string;
};

const MAX_FIELDS = 32;
const MAX_LENGTH = 1000;
/** Presence changes within this window are sent together. */
export const BATCH_MS = 50;

export function isPresence(value: unknown): value is Presence {
  if (Object.prototype.toString.call(value) !== '[object Object]') return false;
  const fields = Object.entries(value as object);
  if (fields.length > MAX_FIELDS || !fields.every(([, field]) => isShort(field))) return false;
  return JSON.stringify(value).length <= MAX_LENGTH;
}

function isShort(field: unknown): boolean {
  return typeof field === 'string' || typeof field === 'boolean' || Number.isFinite(field);
}

/** Validates an untrusted presence message. Returns undefined for other kinds of message. */
export function decodePresenceMessage(plain: object): PresenceMessage | undefined {
  const { kind, presence, seen, people, number, isAll } = plain as Record<string, unknown>;
  if (kind === 'here') {
    if (!isPresence(presence) || typeof seen !== 'number') throw malformed('invalid presence');
    return { kind, presence, seen };
  }
  if (kind !== 'people') return undefined;
  const isRight = Array.isArray(people) && people.every(isPerson) && typeof number === 'number';
  if (!isRight || typeof isAll !== 'boolean') throw malformed('invalid presence list');
  return { kind, people, number, isAll };
}

function isPerson(value: unknown): value is Person {
  const { id, presence } = (value ?? {}) as Partial<Person>;
  return typeof id === 'string' && (presence === null || isPresence(presence));
}
