/** The messages between room servers, as JSON records of one short stream (docs/format.md). */
import { malformed } from '../../errors.ts';
import { isPresence, type Presence } from '../presence.ts';
import { checkFormat } from './records.ts';
import type { RoomJournalRecord } from './room-journal.ts';

/** The users that one server has in a room, by connection name. */
export type People = readonly (readonly [id: string, presence: Presence])[];

export type Signal =
  | {
      /** Asks every server to call `access` again. */
      readonly type: 'recheck';
      /** Null for all rooms. */
      readonly room: string | null;
    }
  | {
      /** Replaces the sender's users in the listed rooms. */
      readonly type: 'presence';
      readonly rooms: readonly (readonly [room: string, people: People])[];
      /** How long they count as present if the sender says no more. */
      readonly ttlMs: number;
    };

/** Returns undefined for a type of a later release. */
export function decodeSignal({
  type,
  data,
}: Pick<RoomJournalRecord, 'type' | 'data'>): (Signal & { readonly server: string }) | undefined {
  if (type !== 'recheck' && type !== 'presence') return undefined;
  const { format, server, room, rooms, ttlMs } = (data ?? {}) as Record<string, unknown>;
  checkFormat(format);
  if (typeof server !== 'string') throw malformed('a signal without its sender');
  if (type === 'recheck' && (room === null || typeof room === 'string')) {
    return { type, server, room };
  }
  const isPeople = (value: unknown): value is People => isPairs(value, isPresence);
  if (type === 'presence' && typeof ttlMs === 'number' && isPairs(rooms, isPeople)) {
    return { type, server, rooms, ttlMs };
  }
  throw malformed(`invalid ${type} signal`);
}

function isPairs<Value>(
  pairs: unknown,
  isValue: (value: unknown) => value is Value,
): pairs is readonly (readonly [string, Value])[] {
  const isPair = (pair: unknown): boolean =>
    Array.isArray(pair) && typeof pair[0] === 'string' && isValue(pair[1]);
  return Array.isArray(pairs) && pairs.every(isPair);
}
