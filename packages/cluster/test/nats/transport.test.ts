/** `openCluster` on `@ds/transport-nats`, with a real server. */
import { randomUUID } from 'node:crypto';
import { openNatsTransport } from '@ds/transport-nats';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
// @boundaries-ignore the transport's tests know how to start a server
import { hasNats, NatsServer } from '../../../transport-nats/test/nats-server.ts';
import { type Join, setUp, transportScenarios } from '../transport-scenarios.ts';

describe.skipIf(!hasNats)('on NATS', () => {
  let server: NatsServer;
  beforeAll(async () => {
    server = await NatsServer.start();
  });
  afterAll(() => server?.close());

  function newNetwork(): Join {
    const shared = { cluster: randomUUID(), key: randomUUID(), servers: [server.url] };
    return (self) => openNatsTransport({ ...shared, self, onProblem: () => {} });
  }

  transportScenarios(newNetwork);

  it('a write issued while the server is down completes after its restart', async () => {
    const { open } = setUp(newNetwork());
    const [a, b] = await Promise.all([open('a'), open('b'), open('c')]);
    await a.put('before', 1);
    await server.kill();
    const writing = a.put('during', 2);
    await server.restart();
    await writing;
    expect([await b.get('before'), await b.get('during')]).toEqual([1, 2]);
  });
});
