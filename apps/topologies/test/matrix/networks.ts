/** The transports of the matrix, with their default settings. */
import { randomBytes, randomUUID } from 'node:crypto';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { type IpcChannel, openProcessTransport } from '@ds/transport/processes';
import { openThreadTransport, ThreadRelay } from '@ds/transport/threads';
import { openNatsTransport } from '@ds/transport-nats';
import { openWebSocketTransport, type WebSocketTransport } from '@ds/transport-ws';
import { NODES } from './protocol.ts';

/** Connects the nodes of one cluster. */
export interface Network {
  join(self: string, onProblem: (problem: unknown) => void): Promise<Transport>;
  leave(transport: Transport): Promise<void>;
}

export function memoryNetwork(): Network {
  const network = new MemoryNetwork();
  return { join: async (self) => network.join(self), leave: (transport) => transport.close() };
}

export function threadNetwork(): Network {
  const relay = new ThreadRelay();
  return {
    join: (self) => openThreadTransport({ self, port: relay.createPort() }),
    leave: (transport) => transport.close(),
  };
}

/** Every message travels to the process `relay` and back. */
export function processNetwork(relay: IpcChannel): Network {
  const settings = { relay, network: randomUUID(), joinTimeoutMs: 120_000 };
  return {
    join: (self) => openProcessTransport({ ...settings, self }),
    leave: (transport) => transport.close(),
  };
}

/** A restarted node gets a new port, since another process may have taken its old one. */
export function webSocketNetwork(): Network {
  const key = randomBytes(32);
  const nodes = new Map<string, WebSocketTransport>();
  return {
    async join(self, onProblem) {
      const transport = await openWebSocketTransport({ self, key, listen: { port: 0 }, onProblem });
      for (const other of nodes.values()) {
        transport.setPeer(other.self, `ws://127.0.0.1:${other.port}`);
        other.setPeer(self, `ws://127.0.0.1:${transport.port}`);
      }
      nodes.set(self, transport);
      return transport;
    },
    async leave(transport) {
      nodes.delete(transport.self);
      for (const other of nodes.values()) other.removePeer(transport.self);
      await transport.close();
    },
  };
}

/** Spreads the nodes over the servers: each tries them in order, starting with its own. */
export function natsNetwork(urls: readonly string[]): Network {
  const settings = { cluster: randomUUID(), key: randomBytes(32), connect: { noRandomize: true } };
  return {
    join(self, onProblem) {
      const first = NODES.indexOf(self) % urls.length;
      const servers = [...urls.slice(first), ...urls.slice(0, first)];
      return openNatsTransport({ ...settings, self, servers, onProblem });
    },
    leave: (transport) => transport.close(),
  };
}
