/** Which streams of a journal belong to sagas. See docs/format.md. */

/** The category of the starts and signals that transactions have made. @private */
export const REQUESTS = 'saga-request';

const SAGA_STREAM =
  /^saga(?::|-(?:outline|program|index|event|schedule|idle|request|receipt|refused)(?:\/|$))/;

/** Whether `name` is that of a stream, a category or a checkpoint of sagas. @private */
export function isSagaStream(name: string): boolean {
  return SAGA_STREAM.test(name);
}

/** The streams of an id's inbox, in categories that the members of a cluster of 0.6.0 already grant. */
export function inboxStreamsOf(id: string): {
  messages: string;
  cursors: string;
  refusals: string;
} {
  return {
    messages: `saga-receipt/inbox/${id}`,
    cursors: `saga-receipt/cursor/${id}`,
    refusals: `saga-refused/signals/${id}`,
  };
}

/** The stream of the wake-ups for the sagas with this name. */
export function wakeUpStreamOf(saga: string): string {
  return `saga-receipt/wake/${saga}`;
}
