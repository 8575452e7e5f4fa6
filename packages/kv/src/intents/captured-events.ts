/**
 * Removes the internal writes of `@ds/txn` from a stream of all writes, so that only committed
 * values remain.
 *
 * A transaction first writes an intent, which holds a key's old and new value. Every intent is
 * later replaced by a plain write of the decided value, so dropping the intents loses nothing. If a
 * listing of existing keys meets an intent, it yields the old value.
 */
import { argument, arrayOf, object } from '@ds/internal';
import { isReservedKey, peekStored } from './format.ts';

interface KeyValue {
  /** The key that was listed or written. */
  readonly key: Uint8Array;
  /** Its stored value; undefined for a delete. */
  readonly value?: Uint8Array | undefined;
}

/** An event of change capture: a commit has `changes`, and an entry of a listing has `key`. */
export type CapturedEvent = {
  /** The kind of event, which is passed through. */
  readonly type: string;
} & Partial<KeyValue> & {
    /** The writes of a commit. */
    readonly changes?: readonly KeyValue[];
  };

/**
 * Removes the intents and reserved keys of `@ds/txn` from a page of change capture, leaving
 * committed values of the user's keys. The result may be empty.
 */
export function committedEvents<Event extends CapturedEvent>(events: readonly Event[]): Event[] {
  argument('committedEvents: the events', events, arrayOf(object('an event')));
  return events.flatMap((event): Event[] => {
    if (event.changes) {
      const changes = event.changes.flatMap(committedChange);
      return changes.length === 0 && event.changes.length > 0 ? [] : [{ ...event, changes }];
    }
    if (!event.key || !event.value) return [event];
    if (isReservedKey(event.key)) return [];
    const stored = peekStored(event.key, event.value);
    if (stored.type === 'value') return [{ ...event, value: stored.value }];
    return stored.type === 'intent' && stored.before ? [{ ...event, value: stored.before }] : [];
  });
}

function committedChange(change: KeyValue): KeyValue[] {
  if (isReservedKey(change.key)) return [];
  if (!change.value) return [change];
  const stored = peekStored(change.key, change.value);
  if (stored.type === 'intent') return [];
  return [{ ...change, value: stored.type === 'value' ? stored.value : undefined }];
}
