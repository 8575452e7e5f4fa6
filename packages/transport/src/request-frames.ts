/**
 * What {@link Requests} say to each other: small arrays, with their kind as a number in front.
 *
 *     [0, id, timeoutMs, body]   asks
 *     [1, id, body]              answers
 *     [2, id, code, message]     the handler threw
 *     [3, id]                    the asker is no longer waiting
 *     [4, id, why]               refused: nothing was run
 *     [5, id]                    run, but the answer was dropped: the asker reads too slowly
 */
import { TransportError } from './errors.ts';
import type { NodeId } from './transport.ts';

export const REQUEST = 0;
export const RESPONSE = 1;
export const ERROR = 2;
export const CANCEL = 3;
export const REFUSED = 4;
export const DROPPED = 5;

const MAX_ID_LENGTH = 32;
const MAX_ERROR_TEXT = 1_000;

/** The reason for refusing a request that cannot be decoded. Peers match it: never reword it. */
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

/** @throws {TypeError} for what is no frame. */
export function decodeFrame(plain: unknown): Frame {
  if (!Array.isArray(plain) || !isFrame(plain)) throw new TypeError('not a frame of requests');
  return plain as unknown as Frame;
}

/** The handlers check the bodies. */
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

/** The frame that tells an asker what its handler threw. */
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

/** The error that the asker gets for a frame without an answer. */
export function failureOf(from: NodeId, frame: FailureFrame): TransportError {
  switch (frame[0]) {
    case REFUSED:
      return new TransportError('REQUEST_REFUSED', `'${from}' refused: ${frame[2]}`, {
        remoteCode: frame[2] === MALFORMED ? 'REQUEST_MALFORMED' : undefined,
      });
    case DROPPED:
      return new TransportError(
        'REQUEST_INTERRUPTED',
        `'${from}' dropped its answer: this node does not read fast enough what it asks for`,
      );
    case ERROR: {
      const remoteCode = frame[2] === '' ? undefined : frame[2];
      return new TransportError('REQUEST_FAILED', `'${from}' failed: ${frame[3]}`, { remoteCode });
    }
  }
}
