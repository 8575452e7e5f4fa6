/**
 * The CPU time that a middleware adds to a request: the difference between two Express apps, which
 * take turns. The requests have no socket, whose cost would hide that difference in its noise.
 */
import { realpathSync } from 'node:fs';
import { IncomingMessage, type RequestListener, ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { type Measurements, peerFile } from '../contender.ts';
import { cpuUsSince } from '../timing.ts';

interface App extends RequestListener {
  use(middleware: unknown): void;
}

const CLIENTS = Array.from({ length: 1_000 }, (_, i) => `10.0.${i >> 8}.${i & 255}`);
/** Precedes an IPv4 client's address on a dual-stack listener, such as that of `app.listen(3000)`. */
export const IPV4_MAPPED = '::ffff:';
/** Within the limit of 100 for each client. */
const TURNS = 20;

// Express is installed as the peer dependency of express-rate-limit.
const requirePeer = createRequire(realpathSync(peerFile('express-rate-limit/package.json')));

/** Returns a function that serves each client once, and resolves to the CPU microseconds. */
function serverWith(clients: readonly string[], middleware?: unknown): () => Promise<number> {
  const app: App = requirePeer('express')();
  let onServed: () => void;
  if (middleware) app.use(middleware);
  app.use((_: IncomingMessage, response: ServerResponse) => {
    response.end('served');
    onServed();
  });

  return async () => {
    const start = process.cpuUsage();
    for (const remoteAddress of clients) {
      const request = new IncomingMessage({ remoteAddress } as Socket);
      request.method = 'GET';
      request.url = '/';
      const response = new ServerResponse(request);
      await new Promise<void>((resolve) => {
        onServed = resolve;
        app(request, response);
      });
      if (response.hasHeader('RateLimit-Policy') !== Boolean(middleware)) {
        throw new Error('the response has the wrong headers');
      }
    }
    return cpuUsSince(start);
  };
}

export function addedToRequest(makeMiddleware: () => unknown, prefix = ''): Measurements[string] {
  const clients = CLIENTS.map((address) => prefix + address);
  return async () => {
    const limited = serverWith(clients, makeMiddleware());
    const bare = serverWith(clients);
    let addedUs = 0;
    for (let turn = 0; turn < TURNS; turn += 1) addedUs += (await limited()) - (await bare());
    return addedUs / TURNS / CLIENTS.length;
  };
}
