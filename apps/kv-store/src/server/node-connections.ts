/**
 * Opens the peer transport and reports missing connections in the log and in `/status`.
 *
 * Peer addresses are part of the replicated membership; `--peer` only provides seeds. A removed
 * node is no longer dialled once it becomes unreachable.
 */
import { randomBytes } from 'node:crypto';
import type { RaftTransport } from '@ds/raft';
import { MemoryNetwork } from '@ds/transport/memory';
import {
  openWebSocketTransport,
  type WebSocketTransport,
  type WebSocketTransportError,
} from '@ds/transport-ws';
import { listen as listenOn } from '../http/listener.ts';
import type { Certificate } from './certificate.ts';
import type { NodeLog } from './node-log.ts';
import type { Address, ServerOptions } from './server-options.ts';

export interface NodeConnections {
  readonly transport: RaftTransport;
  /** This node's advertised address; `undefined` for a standalone node. */
  readonly address: string | undefined;
  /** Call it after closing the transport. */
  close(): void;
  /** One message for each disconnected peer, with the cause. */
  problems(): string[];
}

/** `members` returns the membership that this node currently knows. */
export async function openNodeConnections(
  { id, listen, address, peers, key }: ServerOptions,
  members: () => readonly string[],
  log: NodeLog,
  certificate: Certificate | undefined,
): Promise<NodeConnections> {
  // A standalone node opens no peer port.
  if (listen === undefined) {
    return {
      transport: new MemoryNetwork().join(id),
      address: undefined,
      close: () => {},
      problems: () => [],
    };
  }
  const wasRemoved = (peer: string): boolean => members().length > 0 && !members().includes(peer);
  const explain = ({ message, reason }: WebSocketTransportError): string =>
    reason === 'wrong-key' ? `${message}; this node's key is in ${key?.file}` : message;
  const server = certificate?.createServer({ asks: true });
  if (server !== undefined) await listenOn(server, listen.port, listen.host);
  const transport: WebSocketTransport = await openWebSocketTransport({
    self: id,
    listen: server === undefined ? listen : { server },
    peers,
    ...(certificate && { tls: () => certificate.pem }),
    key: key?.bytes ?? randomBytes(32),
    // Any node with the key may connect; the Raft log decides membership.
    accept: () => true,
    onProblem: (problem) => {
      const { peer, reason } = problem;
      if (peer !== undefined && reason === undefined && wasRemoved(peer))
        transport.removePeer(peer);
      else log.say(reason === undefined ? 'connection' : 'refused', explain(problem));
    },
  });
  return {
    transport,
    address: address ?? `${certificate ? 'wss' : 'ws'}://${shownAddress(listen, transport.port)}`,
    close: () => void server?.close(),
    problems: () =>
      Object.entries(transport.status().links).flatMap(([peer, { state, failures }]) => {
        if (state === 'up' || failures === 0 || wasRemoved(peer)) return [];
        const problem = transport.problemWith(peer) as WebSocketTransportError | undefined;
        return problem === undefined ? [] : [explain(problem)];
      }),
  };
}

export function shownAddress({ host, port }: Address, bound: number = port): string {
  return `${host.includes(':') ? `[${host}]` : host}:${bound}`;
}
