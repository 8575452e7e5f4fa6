/** Server side of the client protocol; see client.ts. */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  bytes as bytesKind,
  callable,
  checkOptions,
  type Fields,
  integer,
  name,
  object,
  required,
  validator,
} from '@ds/internal';
import { type NodeId, Requests, type Transport } from '@ds/transport';
import { MESSAGE_OVERHEAD_BYTES } from '../core/message.ts';
import { messageOf, RaftError } from '../errors.ts';
import type { RaftNode } from '../node/node.ts';
import { clock as clockKind, transport as transportKind } from '../validators.ts';
import {
  type Addressed,
  type ClientRequest,
  type ClientResponse,
  decodeRequest,
  decodeResponse,
  encodeResponse,
} from './client-protocol.ts';

/** Default transport channel of the client protocol. */
export const CLIENT_CHANNEL = 'raft-client';

const MAX_REASON_LENGTH = 1_000;

const RESULT = validator<Uint8Array>('a Uint8Array (an empty one for "not found")', (value) =>
  bytesKind.accepts(value),
);

export interface ServeClientsOptions {
  readonly node: RaftNode;
  readonly transport: Transport;
  /** @default systemClock */
  readonly clock?: Clock;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /**
   * Runs a client's query against the local state machine, after `readIndex` has resolved. The
   * result must fit in one transport message.
   */
  readonly query: (query: Uint8Array) => Uint8Array | Promise<Uint8Array>;
  /** @default 'raft-client' */
  readonly channelName?: string;
  /** Maximum concurrent requests; further ones are rejected. @default 4096 */
  readonly maxServing?: number;
}

const FIELDS: Fields<ServeClientsOptions> = {
  node: required(
    object<RaftNode>('a RaftNode', 'propose', 'readIndex', 'registerSession', 'status'),
  ),
  transport: required(transportKind),
  clock: clockKind,
  random: callable,
  query: required(callable),
  channelName: name,
  maxServing: integer(1),
};

/** Serves clients until the returned function is called. Every peer of the transport has access. */
export function serveClients(options: ServeClientsOptions): () => void {
  checkOptions('serveClients', options, FIELDS);
  const { node, transport, clock = systemClock, random, query, maxServing = 4096 } = options;
  const requests = new Requests<unknown, unknown>({
    transport,
    clock,
    name: options.channelName ?? CLIENT_CHANNEL,
    decodeRequest,
    decodeResponse,
    maxServing,
    ...(random && { random }),
  });
  serveOn(requests, { node, transport, query });
  return () => requests.close();
}

export interface ServeOnOptions extends Pick<ServeClientsOptions, 'node' | 'transport' | 'query'> {
  /** Forwards a request to the leader. @default the client gets a leader hint */
  readonly askLeader?: (
    leader: NodeId,
    request: ClientRequest,
    signal: AbortSignal,
  ) => Promise<ClientResponse>;
}

/** Serves requests on a channel that may also carry this node's outgoing requests. */
export function serveOn(
  requests: Requests<unknown, unknown>,
  { node, transport, query, askLeader }: ServeOnOptions,
): void {
  requests.serve(async (_from, request, { signal }) => {
    const { group: meant, body } = request as Addressed<ClientRequest>;
    const { group } = node.status().configuration;
    const isOther = meant > 0 && group > 0 && meant !== group;
    let response: ClientResponse = isOther
      ? { kind: 'other-group' }
      : await answer(node, query, body, signal);
    if (askLeader && response.kind === 'not-leader') {
      const { leader } = response;
      if (leader !== undefined) response = await askLeader(leader, body, signal);
      if (response.kind === 'not-leader') response = { kind: 'not-leader', leader: undefined };
    }
    return encodeResponse({ group, body: limitSize(response, transport.maxMessageBytes) });
  });
}

/** Replaces a result that exceeds the message size limit with a `too-large` response. */
function limitSize(response: ClientResponse, maxMessageBytes: number): ClientResponse {
  if (response.kind !== 'result') return response;
  const [bytes, limit] = [response.result.length, maxMessageBytes - MESSAGE_OVERHEAD_BYTES];
  if (bytes <= limit) return response;
  const reason = `a result of ${bytes} bytes exceeds the limit of ${limit} for one message`;
  return { kind: 'too-large', reason };
}

async function answer(
  node: RaftNode,
  query: ServeClientsOptions['query'],
  request: ClientRequest,
  signal: AbortSignal,
): Promise<ClientResponse> {
  try {
    switch (request.kind) {
      case 'register':
        return { kind: 'session', session: await node.registerSession({ signal }) };
      case 'propose': {
        const { command, tag } = request;
        return { kind: 'result', result: await node.propose(command, { tag, signal }) };
      }
      case 'query':
        await node.readIndex({ signal, maxStalenessMs: request.maxStalenessMs });
        return {
          kind: 'result',
          result: argument('query: the result', await query(request.query), RESULT),
        };
    }
  } catch (error) {
    // Other errors come from a bad request or from `query`, so a retry would not help.
    if (!(error instanceof RaftError)) return { kind: 'refused', reason: truncatedMessage(error) };
    const response = refusal(error);
    if (response === undefined) throw error;
    return response;
  }
}

function truncatedMessage(error: unknown): string {
  return messageOf(error).slice(0, MAX_REASON_LENGTH).toWellFormed();
}

function refusal(error: RaftError): ClientResponse | undefined {
  const { code, leaderHint } = error;
  switch (code) {
    case 'RAFT_NOT_LEADER':
      return { kind: 'not-leader', leader: leaderHint };
    case 'RAFT_UNCERTAIN':
      return { kind: 'uncertain' };
    case 'RAFT_OVERLOADED':
      return { kind: 'overloaded' };
    case 'RAFT_SESSION_EXPIRED':
    case 'RAFT_SESSION_STALE':
      return { kind: 'expired' };
    case 'RAFT_REFUSED':
      return { kind: 'refused', reason: truncatedMessage(error.cause ?? error) };
    default:
      return undefined;
  }
}
