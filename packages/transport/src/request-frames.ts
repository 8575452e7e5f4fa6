/**
 * Wire format of {@link Requests}. Each frame is an array that starts with a numeric type.
 *
 *     [0, id, timeoutMs, body]   request
 *     [1, id, body]              response
 *     [2, id, code, message]     the handler threw
 *     [3, id]                    cancellation
 *     [4, id, why]               rejected without being executed
 *     [5, id]                    executed, but the response was dropped (slow consumer)
 *     [1, 'trace', [id, context]]   the trace context of the request that follows
 *     [1, 'part', [id, body]]       a partial response, only to a request whose id ends in `+`
 *
 * The last two have the form of a response, because released peers ignore a response with an unknown id,
 * but reject unknown frame types and further elements.
 */
import type { TraceContext } from '@ds/internal';
import { TransportError } from './errors.ts';
import type { NodeId } from './transport.ts';

export const REQUEST = 0;
export const RESPONSE = 1;
export const ERROR = 2;
export const CANCEL = 3;
export const REFUSED = 4;
export const DROPPED = 5;

/** The id of a context frame. A request's id always contains a dot. */
export const CONTEXT_ID = 'trace';
/** The id of a partial response. */
export const PART_ID = 'part';
/** Ends the id of a request whose caller accepts partial responses. */
export const ACCEPTS_PARTS = '+';

export const MAX_ID_LENGTH = 32;
const MAX_ERROR_TEXT = 1_000;

/** Rejection reason for an undecodable request. Peers match this string, so it must not change. */
export const MALFORMED = 'the request is malformed';

export type RequestFrame = readonly [typeof REQUEST, id: string, timeoutMs: number, body: unknown];

export type FailureFrame =
  | readonly [typeof ERROR, id: string, code: string, message: string]
  | readonly [typeof REFUSED, id: string, why: string]
  | readonly [typeof DROPPED, id: string];

export type Frame =
  | RequestFrame
  | readonly [typeof RESPONSE, id: string, body: unknown]
  | readonly [typeof CANCEL, id: string]
  | FailureFrame;

/** @throws {TypeError} for an invalid frame. */
export function decodeFrame(plain: unknown): Frame {
  if (!Array.isArray(plain) || !isFrame(plain)) throw new TypeError('malformed RPC frame');
  return plain as unknown as Frame;
}

/** Checks the envelope only. `decodeRequest` and `decodeResponse` validate the bodies. */
function isFrame(plain: readonly unknown[]): boolean {
  const kind = plain[0];
  const id = plain[1];
  const third = plain[2];
  if (typeof id !== 'string' || id.length > MAX_ID_LENGTH) return false;
  switch (kind) {
    case REQUEST:
      return plain.length === 4 && typeof third === 'number' && third > 0;
    case RESPONSE:
      return plain.length === 3;
    case ERROR:
      return plain.length === 4 && typeof third === 'string' && typeof plain[3] === 'string';
    case REFUSED:
      return plain.length === 3 && typeof third === 'string';
    case CANCEL:
    case DROPPED:
      return plain.length === 2;
    default:
      return false;
  }
}

export function contextFrame(id: string, context: TraceContext): Frame {
  return [RESPONSE, CONTEXT_ID, [id, context]];
}

/** Encodes a handler's error for the caller, with its code and message truncated. */
export function errorFrame(id: string, error: unknown): Frame {
  const code = (error as { code?: unknown } | null)?.code;
  const message = error instanceof Error ? error.message : String(error);
  return [
    ERROR,
    id,
    typeof code === 'string' ? code.slice(0, 100).toWellFormed() : '',
    message.slice(0, MAX_ERROR_TEXT).toWellFormed(),
  ];
}

/** Converts a failure frame to the error that the caller receives. */
export function failureOf(from: NodeId, frame: FailureFrame): TransportError {
  switch (frame[0]) {
    case REFUSED:
      return new TransportError('REQUEST_REFUSED', `'${from}' refused: ${frame[2]}`, {
        remoteCode: frame[2] === MALFORMED ? 'REQUEST_MALFORMED' : undefined,
      });
    case DROPPED:
      return new TransportError(
        'REQUEST_INTERRUPTED',
        `'${from}' dropped its response because this node reads too slowly; send fewer concurrent requests`,
      );
    case ERROR: {
      const remoteCode = frame[2] === '' ? undefined : frame[2];
      return new TransportError('REQUEST_FAILED', `'${from}' failed: ${frame[3]}`, { remoteCode });
    }
  }
}
