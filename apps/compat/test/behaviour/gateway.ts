/** Probes of the gateway with default settings: what its backends see, and what a caller gets. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, request as requestHttp } from 'node:http';
import { type RequestOptions, request as requestHttps } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { openGateway, type Settings } from '@ds/gateway';
// @boundaries-ignore the gateway's tests have certificates
import * as pem from '../../../../packages/gateway/test/support/certificate.ts';
import type { Probes } from './observe.ts';

/** Long enough for several hedges. It is counted in steps, so a stall cannot skip one. */
const SLOW_STEPS = 70;
/** Their values differ from run to run. */
const VARYING = /^(date|x-request-id|traceparent|x-request-timeout-ms)$/;

type Request = RequestOptions & { readonly body?: string };

const REQUESTS: Readonly<Record<string, Request>> = {
  'a GET': { path: '/api/bread?a=1&b=%20' },
  'a HEAD': { path: '/api/bread', method: 'HEAD' },
  'a POST': { path: '/api/bread', method: 'POST', body: 'rye' },
  'a path with dot segments': { path: '/api/a/../b//c' },
  'a path with an encoded slash': { path: '/api/a%2Fb' },
  'a path without a route': { path: '/nowhere' },
  'a request without a key': { path: '/private' },
  'a request with credentials': { path: '/api', headers: { authorization: 'x', cookie: 'a=1' } },
  'a request with hop-by-hop headers': {
    path: '/api',
    headers: { connection: 'x-hop', 'x-hop': '1', te: 'gzip' },
  },
  'a request that claims to be forwarded': {
    path: '/api',
    headers: { 'x-forwarded-for': '192.0.2.1', 'x-forwarded-host': 'other.test' },
  },
  'a preflight': {
    path: '/api',
    method: 'OPTIONS',
    headers: { origin: 'https://shop.test', 'access-control-request-method': 'PUT' },
  },
};

/** Requests whose number of attempts matters. Each gets its own gateway, with a full budget. */
const TROUBLE: Readonly<Record<string, Request>> = {
  'a slow GET': { path: '/api/slow' },
  'a slow POST': { path: '/api/slow', method: 'POST', body: 'rye' },
  'a GET that gets 500': { path: '/api/500' },
  'a GET that gets 503': { path: '/api/503' },
  'a POST that gets 503': { path: '/api/503', method: 'POST', body: 'rye' },
  'a GET whose connection breaks': { path: '/api/broken' },
  'a POST whose connection breaks': { path: '/api/broken', method: 'POST', body: 'rye' },
};

export async function probeGateway(probes: Probes): Promise<void> {
  const trouble = Object.entries(TROUBLE).map(async ([name, request]) => {
    const site = await openSite();
    const { statusCode } = await site.send(request);
    await probes.result(`the status of ${name}`, () => statusCode);
    await probes.result(`the attempts of ${name}`, () => site.seen.length);
  });
  await Promise.all([...trouble, probeRequests(probes), probeHosts(probes)]);
}

async function probeRequests(probes: Probes): Promise<void> {
  const { gateway, settings, seen, send } = await openSite();
  for (const [name, request] of Object.entries(REQUESTS)) {
    const response = await send(request);
    await probes.result(`the status of ${name}`, () => response.statusCode);
    await probes.result(`the response headers of ${name}`, () => headersOf(response));
    await probes.result(`what the backends see of ${name}`, () => seen.splice(0));
  }
  await probes.values('a route', ['timeoutMs', 'attempts', 'preserveHost'], (given: object) =>
    gateway.reload({ ...settings, routes: { '/': { service: 'shop', public: true, ...given } } }),
  );
  const gateways = { edge: { listen: new URL(gateway.url).host } };
  await probes.call('a port in use', () => openGateway({ settings: { ...settings, gateways } }));
  await probes.call('an unknown service', () => gateway.reload({ ...settings, services: {} }));
  await gateway.close();
  await probes.call('reload after close', () => gateway.reload(settings));
}

async function probeHosts(probes: Probes): Promise<void> {
  for (const [name, content] of Object.entries(pem)) writeFileSync(name, content);
  const certificates = [{ certFile: 'OTHER_CERTIFICATE', keyFile: 'OTHER_KEY' }];
  const { send } = await openSite({
    tls: { certFile: 'CERTIFICATE', keyFile: 'CERTIFICATE_KEY', certificates },
  });
  for (const servername of ['localhost', '']) {
    for (const host of ['localhost', 'shop.test', 'without-certificate.test']) {
      await probes.result(`the host ${host} with the TLS server name '${servername}'`, async () => {
        const request = { path: '/api', servername, headers: { host }, rejectUnauthorized: false };
        return (await send(request)).statusCode;
      });
    }
  }
}

/** A gateway with three backends. They stay open until the program exits. */
async function openSite(listener: object = {}) {
  const seen: string[] = [];
  const backends = await Promise.all([1, 2, 3].map(() => openBackend(seen)));
  const settings: Settings = {
    gateways: { edge: { listen: '127.0.0.1:0', ...listener } },
    services: { shop: backends },
    routes: {
      '/api': { service: 'shop', public: true, rewrite: '/v2' },
      '/private': { service: 'shop' },
    },
    plans: { free: { limit: 10, per: 'minute' } },
    callers: { ada: { plan: 'free', keyHash: '0'.repeat(64) } },
  };
  const gateway = await openGateway({ settings, onProblem: () => {} });
  async function send({ body, ...options }: Request): Promise<IncomingMessage> {
    const request = gateway.url.startsWith('https:') ? requestHttps : requestHttp;
    const [response] = await once(request(gateway.url, options).end(body), 'response');
    await text(response);
    return response;
  }
  return { gateway, settings, seen, send };
}

async function openBackend(seen: string[]): Promise<string> {
  const server = createServer(async (request, response) => {
    const { method, url = '' } = request;
    // Anything else is a health check, whose number depends on time.
    if (!url.startsWith('/v2')) return void response.end();
    seen.push(`${method} ${url} | ${headersOf(request)} | ${await text(request)}`);
    const behaviour = url.slice('/v2/'.length);
    if (behaviour === 'broken') return void request.socket.destroy();
    if (behaviour === 'slow') for (let step = 0; step < SLOW_STEPS; step += 1) await sleep(100);
    response.writeHead(Number(behaviour) || 200, { 'content-length': 2 }).end('ok');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function headersOf({ headers }: IncomingMessage): string {
  const lines = Object.entries(headers).map(([name, value]) =>
    VARYING.test(name) ? name : `${name}: ${value}`.replaceAll(/(127\.0\.0\.1):\d+/g, '$1'),
  );
  return lines.sort().join(', ');
}
