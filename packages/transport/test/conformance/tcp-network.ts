/** Presents the TCP example to the conformance suite. Each pair of nodes has a proxy that can be cut. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import type { Transport } from '@ds/transport';
import type { NetworkUnderTest } from '@ds/transport/conformance';
import { type Address, openTcpTransport } from '../../examples/tcp-transport.ts';

const host = '127.0.0.1';

export function tcpNetwork(): NetworkUnderTest {
  const handlerErrors: unknown[] = [];
  const nodes: (Transport & { port: number })[] = [];
  const proxies = new Map<string, TcpProxy>();
  const pair = (a: string, b: string): string => [a, b].sort().join();

  return {
    handlerErrors,
    async join(self) {
      const dial: Address[] = [];
      for (const earlier of nodes) {
        const proxy = await openProxy(earlier.port);
        proxies.set(pair(self, earlier.self), proxy);
        dial.push(proxy.address);
      }
      const node = await openTcpTransport({
        self,
        listen: { host, port: 0 },
        dial,
        // The suite breaks connections on purpose.
        onSocketError: () => {},
        onHandlerError: (error) => handlerErrors.push(error),
      });
      nodes.push(node);
      return node;
    },
    settle: () => setTimeout(4),
    cut: (a, b) => proxies.get(pair(a, b))!.cut(),
    heal: (a, b) => proxies.get(pair(a, b))!.heal(),
    async close() {
      await Promise.all([...nodes, ...proxies.values()].map((each) => each.close()));
    },
  };
}

interface TcpProxy {
  readonly address: Address;
  cut(): void;
  heal(): void;
  close(): Promise<void>;
}

async function openProxy(port: number): Promise<TcpProxy> {
  const sockets = new Set<Socket>();
  let isCut = false;
  const server = createServer({ noDelay: true }, (socket) => {
    if (isCut) return void socket.destroy();
    sockets.add(socket);
    pipeline(socket, connect({ host, port, noDelay: true }), socket, () => sockets.delete(socket));
  });
  await once(server.listen(0, host), 'listening');

  function cut(): void {
    isCut = true;
    for (const socket of sockets) socket.destroy();
  }
  return {
    address: { host, port: (server.address() as AddressInfo).port },
    cut,
    heal() {
      isCut = false;
    },
    async close() {
      cut();
      await once(server.close(), 'close');
    },
  };
}
