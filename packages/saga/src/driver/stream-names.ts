/** Which streams of a journal belong to sagas. See docs/format.md. */

/** The category of the starts and signals that transactions have made. @private */
export const REQUESTS = 'saga-request';

const SAGA_STREAM =
  /^saga(?::|-(?:outline|program|index|event|schedule|idle|request|receipt|refused)(?:\/|$))/;

/** Whether `name` is that of a stream, a category or a checkpoint of sagas. @private */
export function isSagaStream(name: string): boolean {
  return SAGA_STREAM.test(name);
}
