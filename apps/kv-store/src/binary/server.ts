/**
 * Serves the binary protocol over any transport, with the same data operations, limits and errors
 * as http/routes.ts.
 *
 * Invariants: a command is fully decoded before it is proposed, so no malformed command enters the
 * log from here. Bad input fails only its own request. Cost: one promise and one message per
 * request, on top of the node's work.
 */
import type { Clock } from '@ds/clock';
import { decodeCommand } from '@ds/raft/internal';
import { Requests, type Transport } from '@ds/transport';
import { KvError } from '../errors.ts';
import type { KvNode } from '../node/kv-node.ts';
import type { ReadOptions } from '../node/kv-node-options.ts';
import {
  BINARY_CHANNEL,
  type BinaryRequest,
  decodeRequest,
  decodeResponse,
  encodeFound,
  encodePage,
  encodeResponse,
} from './protocol.ts';

export interface BinaryServerOptions {
  readonly node: KvNode;
  /** A transport whose peers are clients, such as `openClientListener`. The caller closes it. */
  readonly transport: Transport;
  readonly clock: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /** Maximum concurrent requests; further ones are rejected. @default 4_096 */
  readonly maxInFlight?: number;
}

/** Serves clients until the returned function is called. */
export function serveBinaryClients({
  node,
  transport,
  clock,
  random,
  maxInFlight = 4_096,
}: BinaryServerOptions): () => void {
  const requests = new Requests<unknown, unknown>({
    transport,
    clock,
    name: BINARY_CHANNEL,
    decodeRequest,
    decodeResponse,
    maxServing: maxInFlight,
    ...(random && { random }),
  });
  requests.serve(async (_from, request) => {
    try {
      const result = await perform(node, request as BinaryRequest);
      return encodeResponse({ kind: 'result', result, leader: otherLeader(node) });
    } catch (error) {
      return encodeResponse({ kind: 'error', error: toKvError(error) });
    }
  });
  return () => requests.close();
}

/** The leader, when it is another node. */
function otherLeader({ leader, self }: KvNode): string | undefined {
  return leader === self ? undefined : leader;
}

/** Not `async`: returning a promise from an async function costs two more microtasks. */
function perform(node: KvNode, request: BinaryRequest): Promise<unknown> {
  switch (request.kind) {
    case 'get':
      return node.get(request.key, readOptions(request)).then(encodeFound);
    case 'write':
      checkCommand(request.command);
      return node.write(request.command, { tag: request.tag });
    case 'session':
      return node.registerSession();
    case 'scan':
      return node.scan(request, readOptions(request)).then(encodePage);
  }
}

function readOptions({ stale }: { readonly stale: boolean }): ReadOptions {
  return { consistency: stale ? 'stale' : 'linearizable' };
}

/** Clients may only send batches: a command that advances time could expire every lease. */
function checkCommand(command: Uint8Array): void {
  if (decodeCommand(command)?.kind === 'batch') return;
  const text =
    'the command is not a valid batch: check that client and node run compatible versions';
  throw new KvError('KV_BAD_REQUEST', text);
}

/** Any other exception is a bug: log the details and send the client a generic error. */
function toKvError(error: unknown): KvError {
  if (error instanceof KvError) return error;
  console.error('unexpected error while serving a request:', error);
  return new KvError('KV_FAILED', "internal server error; see the node's log");
}
