/**
 * Converts between events and journal records.
 *
 * The record has the event's type, and the other fields as its data. Its metadata holds the schema
 * version ("shape"): the number of upcasters that the type had when it was written. Stored events
 * never change.
 */
import { messageOf, show } from '@ds/internal';
import type { JournalRecord, NewRecord } from '@ds/journal';
import { EventStoreError } from './errors.ts';
import { type Upcasters, upcast } from './upcasting.ts';

/** An event: a `type` and any other JSON fields. */
export interface DomainEvent {
  /** Names the kind of event, and selects its upcasters. */
  readonly type: string;
}

/** The metadata field that holds the schema version; absent for the first version. */
export const SHAPE = '$shape';

export function recordOf(
  event: DomainEvent,
  upcasters: Upcasters,
  metadata: Readonly<Record<string, unknown>> | undefined,
  id: string | undefined,
): NewRecord {
  const { type, ...data } = event;
  const shape = upcasters.get(type)?.length ?? 0;
  const facts = shape === 0 ? metadata : { ...metadata, [SHAPE]: shape };
  return id === undefined ? { type, data, metadata: facts } : { type, data, metadata: facts, id };
}

/** Returns the metadata that was passed to `execute`. */
export function metadataOf({ metadata }: JournalRecord): JournalRecord['metadata'] {
  if (metadata?.[SHAPE] === undefined) return metadata;
  const { [SHAPE]: _, ...own } = metadata;
  return Object.keys(own).length === 0 ? undefined : own;
}

/** @throws {EventStoreError} `EVENTSTORE_UNREADABLE_EVENT`, also when an upcaster throws */
export function readEvent(record: JournalRecord, upcasters: Upcasters): DomainEvent {
  const { type, data, metadata } = record;
  if (data !== null && (typeof data !== 'object' || data instanceof Uint8Array)) {
    throw unreadable(record, new TypeError(`its data must be an object, got ${show(data)}`));
  }
  const event: DomainEvent = { ...data, type };
  if (upcasters.size === 0 && metadata?.[SHAPE] === undefined) return event;
  try {
    return upcast(event, (metadata?.[SHAPE] as number | undefined) ?? 0, upcasters);
  } catch (error) {
    throw unreadable(record, error);
  }
}

export function unreadable(record: JournalRecord, cause: unknown): EventStoreError {
  const { stream, version, type } = record;
  const message = `event ${version} of '${stream}', '${type}', cannot be read: ${messageOf(cause)}`;
  return new EventStoreError('EVENTSTORE_UNREADABLE_EVENT', message, { cause, stream, version });
}
