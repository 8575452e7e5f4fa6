/** The options that `serveKv` and `connectKv` share. */

import type { Clock } from '@ds/clock';
import { CLOCK, callable, type Fields, name, required, TRANSPORT } from '@ds/internal';
import { CallChannel, type CallChannelOptions } from '@ds/internal/calls';
import { Requests, type Transport, TransportError } from '@ds/transport';
import { auxiliary, measurePlain, type RequestsOptions } from '@ds/transport/internal';
import {
  decodeFrame,
  decodeRequest,
  decodeResponse,
  type FramedCall,
  type FramedResult,
  MIN_MESSAGE_BYTES,
  type Request,
  type Response,
} from './protocol.ts';

export interface EndpointOptions {
  /** Stays open after `close`. Its `maxMessageBytes` must be at least 16 KiB. */
  readonly transport: Transport;
  /**
   * The name under which the store is served. It is the name of a channel of the transport, and
   * `NAME/calls` is a second one. Use one name per store, the same in `serveKv` and `connectKv`.
   *
   * @default 'kv'
   */
  readonly name?: string | undefined;
  /** Drives timeouts and backoff. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

export const ENDPOINT_FIELDS: Fields<EndpointOptions> = {
  transport: required(TRANSPORT),
  name,
  clock: CLOCK,
  random: callable,
};

/** The transport's message size, as an integer that can be sent. */
export function messageBytesOf(who: string, { maxMessageBytes }: Transport): number {
  if (maxMessageBytes >= MIN_MESSAGE_BYTES) return Math.min(Math.floor(maxMessageBytes), 2 ** 31);
  throw new RangeError(
    `${who}: the transport's maxMessageBytes must be at least ${MIN_MESSAGE_BYTES}, got ${maxMessageBytes}`,
  );
}

/** Opens the channel of a client or server. */
export function openRequests(
  options: Omit<RequestsOptions<Request, Response>, 'decodeRequest' | 'decodeResponse'>,
): Requests<Request, Response> {
  try {
    return new Requests({ ...options, decodeRequest, decodeResponse });
  } catch (cause) {
    if (!(cause instanceof TransportError) || cause.code !== 'TRANSPORT_CHANNEL_IN_USE')
      throw cause;
    const message =
      `${cause.message} on '${options.transport.self}'; reuse or close its client or server, or ` +
      'give each store its own name option, the same in serveKv and connectKv';
    throw new TransportError(cause.code, message, { cause });
  }
}

export function randomId(random: () => number): string {
  return Math.floor(random() * 2 ** 52).toString(36);
}

/** Opens the `CallChannel` beside the channel `name`, unless its name would be too long. */
export function openFrames(
  options: Omit<CallChannelOptions<FramedCall, FramedResult>, 'decode' | 'measure'>,
): CallChannel<FramedCall, FramedResult> | undefined {
  if (new TextEncoder().encode(options.name).length > 58) return undefined;
  return new CallChannel({
    ...options,
    name: `${options.name}/calls`,
    decode: auxiliary(decodeFrame),
    measure: measurePlain,
    // Client and server may have different limits on message size. Several calls are therefore
    // packed into one message only up to the size that every peer accepts.
    maxSharedBytes: MIN_MESSAGE_BYTES,
  });
}
