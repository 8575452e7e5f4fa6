/**
 * The messages of the `LeaderChannel` `kv`, on which a follower forwards writes to the leader.
 *
 * A command is sent in its log encoding, so the leader need not re-encode it. `NOT_LEADER` is the
 * only response that the follower retries, because it guarantees that nothing was appended.
 * Requests and responses are short arrays tagged by their first element.
 *
 * Decoding validates every field: a peer may run another version or be hostile.
 */

import { among, bytes, checked, either, natural, optional, tuple } from '@ds/internal/calls';
import { RaftError, type SessionTag } from '@ds/raft';
import { isKvErrorCode, KvError, type KvErrorCode } from '../errors.ts';

export const WRITE = 1;
export const REGISTER = 2;

/** A command with an optional {@link SessionTag}, or a session registration. */
export type ForwardRequest =
  | readonly [kind: typeof WRITE, command: Uint8Array]
  | readonly [
      kind: typeof WRITE,
      command: Uint8Array,
      session: number,
      sequence: number,
      acknowledged: number,
    ]
  | readonly [kind: typeof REGISTER];

export const DONE = 0;
export const NOT_LEADER = 1;
export const FAILED = 2;

/** The encoded result, a session id, or a failure. */
export type ForwardResponse =
  | readonly [kind: typeof DONE, result: Uint8Array | number]
  | readonly [kind: typeof NOT_LEADER]
  | ForwardFailure;

export type ForwardFailure = readonly [
  kind: typeof FAILED,
  code: KvErrorCode,
  retryAfterMs: number | null,
];

export function writeRequest(command: Uint8Array, tag: SessionTag | undefined): ForwardRequest {
  if (tag === undefined) return [WRITE, command];
  return [WRITE, command, tag.session, tag.sequence, tag.acknowledged];
}

/** Extracts the tag that was passed to {@link writeRequest}. */
export function tagOf(request: ForwardRequest): SessionTag | undefined {
  if (request.length !== 5) return undefined;
  const [, , session, sequence, acknowledged] = request;
  return { session, sequence, acknowledged };
}

/** The largest number that the Raft log can encode. */
const MAX_TAG_NUMBER = 2 ** 49;

/** @throws {KvError} `KV_BAD_REQUEST` if a number is out of range. */
export function checkTag({ session, sequence, acknowledged }: SessionTag): void {
  if (Math.max(session, sequence, acknowledged) <= MAX_TAG_NUMBER) return;
  throw new KvError('KV_BAD_REQUEST', 'session and sequence numbers must be at most 2 ** 49');
}

export function failure({ code, retryAfterMs }: KvError): ForwardFailure {
  return [FAILED, code, retryAfterMs ?? null];
}

/** Reconstructs the error that was passed to {@link failure}. */
export function failureOf([, code, retryAfterMs]: ForwardFailure): KvError {
  return new KvError(code, `the leader returned ${code}`, {
    retryAfterMs: retryAfterMs ?? undefined,
  });
}

const REQUEST = either(
  tuple(among(WRITE), bytes, natural, natural, natural),
  tuple(among(WRITE), bytes),
  tuple(among(REGISTER)),
);

const RESPONSE = either(
  tuple(among(DONE), either(bytes, natural)),
  tuple(among(NOT_LEADER)),
  tuple(among(FAILED), isKvErrorCode, optional(natural)),
);

/** @throws {TypeError} if the request is malformed. */
export function decodeRequest(plain: unknown): ForwardRequest {
  return checked('request', plain, REQUEST);
}

/** @throws {TypeError} if the response is malformed. */
export function decodeResponse(plain: unknown): ForwardResponse {
  return checked('response', plain, RESPONSE);
}

/** The state machine's encoded result, or throws the failure that the leader reports. */
export function writeResultOf(response: ForwardResponse, leader: string): Uint8Array {
  const result = resultOf(response, leader);
  if (result instanceof Uint8Array) return result;
  throw unexpectedResponse(leader);
}

export function sessionOf(response: ForwardResponse, leader: string): number {
  const result = resultOf(response, leader);
  if (typeof result === 'number') return result;
  throw unexpectedResponse(leader);
}

function resultOf(response: ForwardResponse, leader: string): Uint8Array | number {
  if (response[0] === DONE) return response[1];
  if (response[0] === FAILED) throw failureOf(response);
  throw new RaftError('RAFT_NOT_LEADER', `'${leader}' is not the leader`);
}

function unexpectedResponse(leader: string): KvError {
  return new KvError('KV_UNCERTAIN', `unexpected response from leader '${leader}'`);
}
