/** What clients and members say to each other, as plain data, checked field by field. */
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
  /** Whether the command is applied is not known. */
  | { readonly kind: 'uncertain' }
  | { readonly kind: 'overloaded' }
  | { readonly kind: 'expired' }
  /** Trying again would change nothing. */
  | { readonly kind: 'refused'; readonly reason: string }
  /** It was done, and the answer is larger than a message. */
  | { readonly kind: 'too-large'; readonly reason: string }
  /** This member is of another group than the one that was meant. Nothing was done. */
  | { readonly kind: 'other-group' };

/**
 * What travels: also which group a client means, and which one answers; 0 where it is not known
 * yet. Names alone do not tell: a group and one that went on without it use the same.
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

/** @throws {TypeError} for what no client asks. */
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

/** @throws {TypeError} for what no member answers. */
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
  return new TypeError('not a message between client and member');
}
