/**
 * Lets clients use a node over any transport, as http-handler.ts does over HTTP: the same
 * operations, limits and errors, at a fraction of the cost per request.
 *
 * Invariants: a command is read to its end before it is proposed, so nothing that the machine
 * could not read gets into the log from here; what a client sends can make its own request fail
 * and no other. Cost: one promise and one message per request beside what the node does.
 */
import type { Clock } from '@ds/clock';
import { decodeCommand } from '@ds/raft/coordination';
import { Requests, type Transport } from '@ds/transport';
import { KvError } from '../errors.ts';
import type { KvNode } from '../kv-node.ts';
import type { ReadOptions } from '../kv-node-options.ts';
import {
  BINARY_CHANNEL,
  type BinaryRequest,
  decodeResponse,
  decodeRequest,
  encodeResponse,
  encodeFound,
  encodePage,
} from './protocol.ts';

export interface BinaryServerOptions {
  readonly node: KvNode;
  /** Whose peers are clients: `openClientDoor` of @ds/transport-ws. Stays open. */
  readonly transport: Transport;
  readonly clock: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /** Requests being answered at one time; more are refused. @default 4_096 */
  readonly maxInFlight?: number;
}

/** Serves clients until the result is called. */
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
    decodeResponse: decodeResponse,
    maxServing: maxInFlight,
    ...(random && { random }),
  });
  requests.serve((_from, request) =>
    perform(node, request as BinaryRequest).then(
      (result) => encodeResponse({ kind: 'result', result, leader: otherLeader(node) }),
      (error) => encodeResponse({ kind: 'error', error: toKvError(error) }),
    ),
  );
  return () => requests.close();
}

/** The leader, when it is another node. */
function otherLeader({ leader, self }: KvNode): string | undefined {
  return leader === self ? undefined : leader;
}

async function perform(node: KvNode, request: BinaryRequest): Promise<unknown> {
  switch (request.kind) {
    case 'get':
      return encodeFound(await node.get(request.key, readOptions(request)));
    case 'write':
      checkCommand(request.command);
      return node.write(request.command, { tag: request.tag });
    case 'session':
      return node.registerSession();
    case 'scan':
      return encodePage(await node.scan(request, readOptions(request)));
  }
}

function readOptions({ stale }: { readonly stale: boolean }): ReadOptions {
  return { consistency: stale ? 'stale' : 'linearizable' };
}

/** A client only writes: whoever could let time pass would end the leases of all others. */
function checkCommand(command: Uint8Array): void {
  if (decodeCommand(command)?.kind === 'batch') return;
  const text = 'the command is no batch that this node can read: is the client of another version?';
  throw new KvError('KV_BAD_REQUEST', text);
}

/** What is not a KvError is a defect; a client learns that there was one, the log learns which. */
function toKvError(error: unknown): KvError {
  if (error instanceof KvError) return error;
  console.error('a request failed in a way it should not:', error);
  return new KvError('KV_FAILED', 'the server failed; see its log');
}
