import { setTimeout as delay } from 'node:timers/promises';
import { type NetworkUnderTest, transportConformance } from '@ds/transport/conformance';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type NatsTransport, openNatsTransport } from '../../src/index.ts';
import { hasNats, NatsCluster } from '../nats-server.ts';
import { TcpProxy } from '../proxy.ts';

let clusters = 0;

/** Each node reaches its server through a proxy. A partition disconnects both nodes. */
function network(nats: NatsCluster): NetworkUnderTest {
  const cluster = `conformance-${clusters++}`;
  const proxies = new Map<string, TcpProxy>();
  const transports: NatsTransport[] = [];
  const handlerErrors: unknown[] = [];
  return {
    handlerErrors,
    async join(self) {
      const proxy = await TcpProxy.start(nats.servers[proxies.size % nats.servers.length]!.port);
      proxies.set(self, proxy);
      const transport = await openNatsTransport({
        self,
        cluster,
        key: new Uint8Array(16),
        servers: proxy.url,
        connect: { ignoreClusterUpdates: true, reconnectTimeWait: 10, reconnectJitter: 0 },
        heartbeatIntervalMs: 50,
        deadAfterMs: 60_000,
        onHandlerError: (error) => handlerErrors.push(error),
        onProblem: () => {},
      });
      transports.push(transport);
      return transport;
    },
    settle: () => delay(3),
    cut: (...ids) => {
      for (const id of ids) proxies.get(id)!.cut();
    },
    heal: (...ids) => {
      for (const id of ids) proxies.get(id)!.heal();
    },
    async close() {
      await Promise.all(transports.map((transport) => transport.close()));
      await Promise.all([...proxies.values()].map((proxy) => proxy.close()));
    },
  };
}

describe.skipIf(!hasNats).each([
  { title: 'one server', size: 1, config: '' },
  { title: 'three servers with a max_payload of 8 KiB', size: 3, config: 'max_payload: 8192' },
])('on $title', ({ size, config }) => {
  let nats: NatsCluster;
  beforeAll(async () => {
    nats = await NatsCluster.start(size, { config });
  });
  afterAll(() => nats.close());
  transportConformance({ describe, it, expect, create: () => network(nats) });
});
