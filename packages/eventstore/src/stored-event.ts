/**
 * Converts between events and journal records, and upcasts old events.
 *
 * The record has the event's type, and the other fields as its data. Its metadata holds the schema
 * version ("shape"): the number of upcasters that the type had when it was written. Stored events
 * never change.
 */
import { frozenCopy, messageOf, requireSync, show } from '@ds/internal';
import type { JournalRecord, NewRecord } from '@ds/journal';
import { EventStoreError } from './errors.ts';

/** An event: a `type` and any other JSON fields. */
export interface DomainEvent {
  /** Names the kind of event, and selects its upcasters. */
  readonly type: string;
}

/**
 * Converts an event to the next schema version. Typed as a method, so that it may declare a
 * narrower parameter type.
 */
export type Upcaster = { upcast(event: unknown): DomainEvent }['upcast'];
export type Upcasters = ReadonlyMap<string, readonly Upcaster[]>;

/** The metadata field that holds the schema version; absent for the first version. */
export const SHAPE = '$shape';

/** Bounds upcasting, in case renames form a cycle. */
const MAX_STEPS = 1_000;

const NONE: readonly Upcaster[] = [];

export function recordOf(
  event: DomainEvent,
  upcasters: Upcasters,
  metadata: Readonly<Record<string, unknown>> | undefined,
  id: string | undefined,
): NewRecord {
  const { type, ...data } = event;
  const shape = upcasters.get(type)?.length ?? 0;
  return { type, data, id, metadata: shape === 0 ? metadata : { ...metadata, [SHAPE]: shape } };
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

function upcast(stored: DomainEvent, storedShape: number, upcasters: Upcasters): DomainEvent {
  let event = stored;
  let shape = storedShape;
  for (let step = 0; step < MAX_STEPS; step += 1) {
    const { type } = event;
    const chain = upcasters.get(type) ?? NONE;
    if (shape === chain.length) return event;
    if (shape > chain.length) {
      throw new TypeError(
        `a newer program wrote it with schema version ${shape}, but this one knows only up to ${chain.length}`,
      );
    }
    const who = `upcaster ${shape} of '${type}'`;
    const next = requireSync(who, chain[shape]!(event), 'an upcaster may depend only on the event');
    if (typeof next?.type !== 'string') {
      throw new TypeError(`${who} must return an event, got ${show(next)}`);
    }
    event = frozenCopy(who, next);
    shape = event.type === type ? shape + 1 : 0;
  }
  throw new TypeError('its upcasters rename it in a cycle');
}

export function unreadable(record: JournalRecord, cause: unknown): EventStoreError {
  const { stream, version, type } = record;
  const message = `event ${version} of '${stream}', '${type}', cannot be read: ${messageOf(cause)}`;
  return new EventStoreError('EVENTSTORE_UNREADABLE_EVENT', message, { cause, stream, version });
}
