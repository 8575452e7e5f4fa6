/** The client protocol: requests and responses as plain data, validated field by field. */
import type { NodeId } from '@ds/transport';
import { isCount, type SessionTag } from '../log/entry.ts';

export type ClientRequest =
  | { readonly kind: 'register' }
  | { readonly kind: 'propose'; readonly command: Uint8Array; readonly tag: SessionTag }
  | { readonly kind: 'query'; readonly query: Uint8Array; readonly maxStalenessMs: number };

export type ClientResponse =
  | { readonly kind: 'session'; readonly session: number }
  | { readonly kind: 'result'; readonly result: Uint8Array }
  | { readonly kind: 'not-leader'; readonly leader: NodeId | undefined }
  /** The command may or may not have been applied. */
  | { readonly kind: 'uncertain' }
  | { readonly kind: 'overloaded' }
  | { readonly kind: 'expired' }
  /** A permanent failure: a retry would get the same response. */
  | { readonly kind: 'refused'; readonly reason: string }
  /** The request succeeded, but its result exceeds the message size limit. */
  | { readonly kind: 'too-large'; readonly reason: string }
  /** The request named another group id than this member's, and was not executed. */
  | { readonly kind: 'other-group' };

/**
 * A request or response with the group id that the client expects or the server has (0 if not known
 * yet). Node names are not enough: a cluster and its `forceNewCluster` successor share them.
 */
export interface Addressed<Body> {
  readonly group: number;
  readonly body: Body;
}

type Plain = readonly (number | string | null | Uint8Array)[];

const REGISTER = 0;
const PROPOSE = 1;
const QUERY = 2;

export function encodeRequest({ group, body: request }: Addressed<ClientRequest>): Plain {
  switch (request.kind) {
    case 'register':
      return [group, REGISTER];
    case 'propose': {
      const { session, sequence, acknowledged } = request.tag;
      return [group, PROPOSE, request.command, session, sequence, acknowledged];
    }
    case 'query':
      return [group, QUERY, request.query, request.maxStalenessMs];
  }
}

/** @throws {TypeError} for a malformed request. */
export function decodeRequest(plain: unknown): Addressed<ClientRequest> {
  const [group, kind, bytes, ...numbers] = Array.isArray(plain) ? (plain as unknown[]) : [];
  if (!isCount(group)) throw malformed();
  if (kind === REGISTER && bytes === undefined) return { group, body: { kind: 'register' } };
  if (!(bytes instanceof Uint8Array) || !numbers.every(isCount)) throw malformed();
  if (kind === PROPOSE && numbers.length === 3) {
    const [session, sequence, acknowledged] = numbers as [number, number, number];
    const tag = { session, sequence, acknowledged };
    return { group, body: { kind: 'propose', command: bytes, tag } };
  }
  if (kind === QUERY && numbers.length === 1) {
    return { group, body: { kind: 'query', query: bytes, maxStalenessMs: numbers[0] as number } };
  }
  throw malformed();
}

export function encodeResponse({ group, body: response }: Addressed<ClientResponse>): Plain {
  switch (response.kind) {
    case 'session':
      return [group, response.kind, response.session];
    case 'result':
      return [group, response.kind, response.result];
    case 'not-leader':
      return [group, response.kind, response.leader ?? null];
    case 'refused':
    case 'too-large':
      return [group, response.kind, response.reason];
    default:
      return [group, response.kind];
  }
}

/** @throws {TypeError} for a malformed response. */
export function decodeResponse(plain: unknown): Addressed<ClientResponse> {
  const [group, kind, value, more] = Array.isArray(plain) ? (plain as unknown[]) : [];
  if (!isCount(group) || more !== undefined) throw malformed();
  return { group, body: decodeResponseBody(kind, value) };
}

function decodeResponseBody(kind: unknown, value: unknown): ClientResponse {
  if (kind === 'session' && isCount(value)) return { kind, session: value };
  if (kind === 'result' && value instanceof Uint8Array) return { kind, result: value };
  if (kind === 'not-leader' && value === null) return { kind, leader: undefined };
  if (kind === 'not-leader' && typeof value === 'string') return { kind, leader: value };
  const isRefusal = kind === 'refused' || kind === 'too-large';
  if (isRefusal && typeof value === 'string') return { kind, reason: value };
  if (kind === 'uncertain' || kind === 'overloaded' || kind === 'expired') return { kind };
  if (kind === 'other-group') return { kind };
  throw malformed();
}

function malformed(): TypeError {
  return new TypeError('malformed client protocol message');
}
