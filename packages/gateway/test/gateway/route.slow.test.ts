/** Coalesced requests with different priorities. */
import type { ServerResponse } from 'node:http';
import { MemoryNetwork } from '@ds/transport/memory';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { BackendClient } from '../../src/backends/backend.ts';
import { openEdgeCache } from '../../src/cache/edge-cache.ts';
import { Route } from '../../src/pipeline/route.ts';
import { Deployment, until } from '../support/deployment.ts';
import { steadyTime } from '../support/steady-time.ts';

let deployment: Deployment;
beforeEach(() => {
  deployment = new Deployment();
});
afterEach(() => deployment.close());

it('a high-priority request is served although it joined a low-priority load', async () => {
  const time = steadyTime();
  const waiting: ServerResponse[] = [];
  const { url } = await deployment.serve((_, response) => void waiting.push(response));
  const settings = { service: 'shop', cacheMs: 60_000, maxConcurrent: 1, timeoutMs: 60_000 };
  const cache = await openEdgeCache({
    self: 'g',
    transport: new MemoryNetwork().join('g'),
    settings: () => ({ gateways: { g: { listen: '127.0.0.1:0' } }, routes: { '/': settings } }),
    options: undefined,
    onProblem: () => {},
  });
  onTestFinished(() => cache.close());
  const route = new Route('/', settings, { client: new BackendClient(), cache });
  route.services[0]!.update([{ address: url }]);
  const { signal } = new AbortController();
  const ask = async (path: string, priority: 'high' | 'low') => {
    const headers = { 'x-request-id': 'r-1' };
    const question = { method: 'GET', path, headers, body: Buffer.alloc(0) };
    return route.ask(question, { priority, signal });
  };
  const busy = ask('/busy', 'high');
  await until(() => waiting.length === 1);
  const crawler = ask('/bread', 'low');
  const customer = ask('/bread', 'high');
  await expect(crawler).rejects.toMatchObject({ code: 'RATELIMIT_OVERLOADED' });
  // The customer now waits for the slot, and would be shed after 100 ms.
  time.speed = 0;
  waiting[0]!.end();
  expect((await busy).status).toBe(200);
  await until(() => waiting.length === 2);
  waiting[1]!.end('bread');
  expect(String((await customer).body)).toBe('bread');
});
