/**
 * Who else is in a room, and what they tell of themselves: names, colours, cursors. It is no part
 * of the document, and gone when they are.
 *
 * The server numbers what it tells. A page that has missed something sees that the next number does
 * not follow, or hears so when it says again that it is here; then it is told everything.
 */
import { malformed } from '../errors.ts';

/** What somebody tells of themselves: a few short fields. */
export interface Presence {
  readonly [name: string]: string | number | boolean;
}

/** Somebody who has gone has no presence. */
export interface Person {
  readonly id: string;
  readonly presence: Presence | null;
}

export type PresenceMessage =
  | { readonly kind: 'here'; readonly presence: Presence; readonly seen: number }
  | {
      readonly kind: 'people';
      readonly people: readonly Person[];
      readonly number: number;
      readonly isAll: boolean;
    };

/** The same fields, whatever is in them. */
export type PresenceOf<P extends Presence> = {
  readonly [Name in keyof P]: P[Name] extends string
    ? string
    : P[Name] extends number
      ? number
      : boolean;
};

/** Somebody else, as an app shows them. */
export type Other<P extends Presence> = PresenceOf<P> & { readonly id: string };

const MAX_FIELDS = 32;
const MAX_LENGTH = 1000;
/** Changes of so long are told together. */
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

/** Checks a message from anywhere; undefined for one of another kind. */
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
