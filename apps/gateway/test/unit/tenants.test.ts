/** The demo's plans and routes, in a gateway in this process. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openGateway } from '@ds/gateway';
import { expect, it, onTestFinished } from 'vitest';
import { PLANS, PROCESSES, ROUTES, TENANTS } from '../../src/demo/tenants.ts';

it("each tenant's paths lead to the service that they name, and need its key", async () => {
  const services: Record<string, string[]> = {};
  for (const service of new Set(PROCESSES.map((id) => id.split('-')[0]!))) {
    const server = createServer((_, response) => response.end(service));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close().closeAllConnections());
    services[service] = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  }
  const callers = Object.fromEntries(
    Object.entries(TENANTS).map(([name, { plan }]) => {
      return [name, { plan, keyHash: createHash('sha256').update(name).digest('hex') }];
    }),
  );
  const gateways = { edge: { listen: '127.0.0.1:0' } };
  const settings = { gateways, services, callers, plans: PLANS, routes: ROUTES };
  const gateway = await openGateway({ settings });
  onTestFinished(() => gateway.close());

  for (const [name, { paths }] of Object.entries(TENANTS)) {
    for (const path of paths) {
      const answer = await fetch(gateway.url + path, { headers: { 'x-api-key': name } });
      expect(await answer.text()).toBe(path.split(/[/?]/)[1]);
    }
  }
  expect((await fetch(`${gateway.url}/prices/bread`)).status).toBe(401);
});
