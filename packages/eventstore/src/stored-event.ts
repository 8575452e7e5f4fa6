/**
 * An event as a record of the journal, and back.
 *
 * The record's type is the event's, its data are the other fields. When the events of a type have
 * changed their shape, the record says by a number which shape it has: how many upcasters there
 * were when it was written. What was written stays as it is for ever.
 */
import { frozenCopy, requireSync, show } from '@ds/internal';
import type { JournalRecord, NewRecord } from '@ds/journal';
import { EventStoreError, messageOf } from './errors.ts';

/** An event: a `type` and any other JSON fields. */
export interface DomainEvent {
  readonly type: string;
}

/**
 * Takes an event of an older shape, and returns the next one. (A method's type, so that it may say
 * what it takes.)
 */
export type Upcaster = { upcast(event: unknown): DomainEvent }['upcast'];
export type Upcasters = ReadonlyMap<string, readonly Upcaster[]>;

/** The field of a record's metadata that tells the shape; absent for the first one. */
export const SHAPE = '$shape';

/** Renaming in a circle would never end. */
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

/** What the command was executed with. */
export function metadataOf({ metadata }: JournalRecord): JournalRecord['metadata'] {
  if (metadata?.[SHAPE] === undefined) return metadata;
  const { [SHAPE]: _, ...own } = metadata;
  return Object.keys(own).length === 0 ? undefined : own;
}

/** @throws {EventStoreError} `EVENTSTORE_UNREADABLE_EVENT`, also when an upcaster throws */
export function readEvent(record: JournalRecord, upcasters: Upcasters): DomainEvent {
  const { type, data, metadata } = record;
  if (data !== null && (typeof data !== 'object' || data instanceof Uint8Array)) {
    throw unreadable(record, new TypeError(`its data are ${show(data)}, and no fields`));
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
        `a newer program wrote it, in shape ${shape}; this one knows ${chain.length}`,
      );
    }
    const who = `the upcaster ${shape} of '${type}'`;
    const next = requireSync(who, chain[shape]!(event), 'it can only use the event');
    if (typeof next?.type !== 'string') {
      throw new TypeError(`${who} has to return an event, got ${show(next)}`);
    }
    event = frozenCopy(who, next);
    shape = event.type === type ? shape + 1 : 0;
  }
  throw new TypeError('its upcasters rename it in a circle');
}

export function unreadable(record: JournalRecord, cause: unknown): EventStoreError {
  const { stream, version, type } = record;
  const message = `event ${version} of '${stream}', '${type}', cannot be read: ${messageOf(cause)}`;
  return new EventStoreError('EVENTSTORE_UNREADABLE_EVENT', message, { cause, stream, version });
}
