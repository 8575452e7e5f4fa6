/**
 * The demo's backend services, one per process: `node shop.js prices`.
 *
 * Each process has limited concurrency and queues further requests, like a real service.
 */
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Bulkhead } from '@ds/resilience';

const GOODS = ['bread', 'butter', 'cheese', 'coffee', 'honey', 'lemons', 'olives', 'tea'];

interface Work {
  readonly takesMs: number;
  readonly concurrency: number;
  answer(request: IncomingMessage): unknown;
}

const lastPart = (url = ''): string => decodeURIComponent(url.split(/[/=]/).at(-1)!);

const SERVICES: Readonly<Record<string, Work>> = {
  prices: {
    takesMs: 10,
    concurrency: 50,
    answer: ({ url }) => ({ of: lastPart(url), cents: 100 + Math.floor(Math.random() * 900) }),
  },
  search: {
    takesMs: 40,
    concurrency: 4,
    answer: ({ url }) => GOODS.filter((each) => each.includes(lastPart(url))),
  },
  orders: { takesMs: 5, concurrency: 50, answer: () => ({ ordered: new Date().toISOString() }) },
};

const { takesMs, concurrency, answer } = SERVICES[process.argv[2]!]!;
const places = new Bulkhead({ maxConcurrent: concurrency, maxQueue: 10_000 });

const server = createServer(async (request, response) => {
  if (request.url !== '/ready') await places.run(() => sleep(takesMs));
  response.setHeader('Content-Type', 'application/json');
  response.end(JSON.stringify(request.url === '/ready' ? 'ready' : answer(request)));
});
server.listen(0, '127.0.0.1', () => process.send!((server.address() as AddressInfo).port));
process.once('disconnect', () => process.exit());
