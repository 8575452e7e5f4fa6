import { CodedError } from '@ds/internal';

/** What can go wrong with events, by code; the README has a heading for each. */
export type EventStoreErrorCode =
  | 'EVENTSTORE_UNREADABLE_EVENT'
  | 'EVENTSTORE_EVENTS_REMOVED'
  | 'EVENTSTORE_PROJECTION_FAILED'
  | 'EVENTSTORE_CONFLICT'
  | 'EVENTSTORE_CLOSED';

export interface EventStoreErrorOptions extends ErrorOptions {
  /** The stream of the aggregate, as in `'order/17'`. */
  readonly stream?: string | undefined;
  /** The version of the event that this is about. */
  readonly version?: number | undefined;
  readonly projection?: string | undefined;
}

/** The error of this package; match on `code`. */
export class EventStoreError extends CodedError<EventStoreErrorCode> {
  protected static override readonly codePrefix = 'EVENTSTORE_';
  override readonly name = 'EventStoreError';
  readonly stream: string | undefined;
  readonly version: number | undefined;
  readonly projection: string | undefined;

  constructor(code: EventStoreErrorCode, message: string, options: EventStoreErrorOptions = {}) {
    super(code, message, options);
    this.stream = options.stream;
    this.version = options.version;
    this.projection = options.projection;
  }
}

/** What an error of the user's code says, in a sentence of ours. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function closed(): EventStoreError {
  return new EventStoreError('EVENTSTORE_CLOSED', 'the event store is closed');
}
