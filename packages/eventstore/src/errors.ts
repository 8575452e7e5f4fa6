import { CodedError, messageOf } from '@ds/internal';

/** Error codes of this package. Each is described in docs/errors.md. */
export type EventStoreErrorCode =
  | 'EVENTSTORE_UNREADABLE_EVENT'
  | 'EVENTSTORE_EVENTS_REMOVED'
  | 'EVENTSTORE_PROJECTION_FAILED'
  | 'EVENTSTORE_CONFLICT'
  | 'EVENTSTORE_CLOSED';

/** The facts that an {@link EventStoreError} carries beside its `cause`. */
export interface EventStoreErrorOptions extends ErrorOptions {
  /** The aggregate's stream, such as `'order/17'`. */
  readonly stream?: string | undefined;
  /** The version of the offending event. */
  readonly version?: number | undefined;
  /** The name of the projection that failed. */
  readonly projection?: string | undefined;
}

/** The error class of this package. Match on `code`. */
export class EventStoreError extends CodedError<EventStoreErrorCode> {
  protected static override readonly codePrefix = 'EVENTSTORE_';
  override readonly name = 'EventStoreError';
  /** The stream of the aggregate concerned, such as `'order/17'`. */
  readonly stream: string | undefined;
  /** The version of the offending event. */
  readonly version: number | undefined;
  /** The name of the projection that failed. */
  readonly projection: string | undefined;
  /** After an aborted `close`: the number of writes that may or may not have been stored. */
  declare readonly unconfirmed?: number;

  constructor(code: EventStoreErrorCode, message: string, options: EventStoreErrorOptions = {}) {
    super(code, message, options);
    this.stream = options.stream;
    this.version = options.version;
    this.projection = options.projection;
  }
}

export function closed(
  message = 'the event store is closed',
  options?: ErrorOptions,
): EventStoreError {
  return new EventStoreError('EVENTSTORE_CLOSED', message, options);
}

/** The error of a projection without `forget` that meets the deletion of one of its aggregates. */
export function cannotForget(projection: string, stream: string): EventStoreError {
  const message = `projection '${projection}' would keep the data of the deleted aggregate '${stream}'; give it a forget function`;
  return new EventStoreError('EVENTSTORE_PROJECTION_FAILED', message, { stream, projection });
}

/** The default `onProblem`. */
export function warn(problem: unknown): void {
  console.warn(`@ds/eventstore: ${messageOf(problem)}`);
}
