/**
 * Passes the pages' connections to the servers in turn, from the port that serves the page.
 *
 * Any server could take any connection. A page stays on its server while that runs only so that the
 * demo can show it, and because the requests of an HTTP fallback belong together.
 */
import { type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { PAGE, SOCKET_PATH } from './endpoints.ts';

const HOST = '127.0.0.1';
const MAX_PAGES = 10_000;

/** A server. Its port is undefined while it is down, and is another after a restart. */
interface Backend {
  readonly port: number | undefined;
}

export class LoadBalancer {
  readonly #backends: readonly Backend[];
  /** The port of each page's server, oldest first. */
  readonly #ports: Map<string, number> = new Map();
  readonly #sockets: Set<Duplex> = new Set();
  #turn = 0;

  constructor(server: Server, backends: readonly Backend[]) {
    this.#backends = backends;
    const others = server.listeners('request');
    server.removeAllListeners('request');
    server.on('request', (incoming, response) => {
      if (pageOf(incoming) !== undefined) this.#forward(incoming, response);
      else for (const listener of others) listener.call(server, incoming, response);
    });
    server.on('upgrade', (incoming, socket, head) => this.#tunnel(incoming, socket, head));
  }

  /** Returns the index of a page's server, if that is running. */
  serverOf(page: string): number | undefined {
    const own = this.#ports.get(page);
    const index = this.#backends.findIndex(({ port }) => port !== undefined && port === own);
    return index < 0 ? undefined : index;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
  }

  #portFor(page: string | undefined): number | undefined {
    if (page === undefined) return undefined;
    if (this.serverOf(page) !== undefined) return this.#ports.get(page);
    const running = this.#backends.filter(({ port }) => port !== undefined);
    const port = running[this.#turn++ % running.length]?.port;
    if (port !== undefined) this.#ports.set(page, port);
    if (this.#ports.size > MAX_PAGES) this.#ports.delete(this.#ports.keys().next().value as string);
    return port;
  }

  /** A WebSocket. If either side fails, both are closed, and the page dials again. */
  #tunnel(incoming: IncomingMessage, socket: Duplex, head: Buffer): void {
    const port = this.#portFor(pageOf(incoming));
    if (port === undefined) return void socket.destroy();
    const upstream = connect({ host: HOST, port, noDelay: true });
    const headers = incoming.rawHeaders.map((text, at) => text + (at % 2 === 0 ? ': ' : '\r\n'));
    upstream.write(`GET ${incoming.url} HTTP/1.1\r\n${headers.join('')}\r\n`, 'latin1');
    upstream.write(head);
    this.#sockets.add(socket);
    pipeline(socket, upstream, socket, () => {
      this.#sockets.delete(socket);
      socket.destroy();
      upstream.destroy();
    });
  }

  /** A request of server-sent events or long polling. */
  #forward(incoming: IncomingMessage, response: ServerResponse): void {
    const port = this.#portFor(pageOf(incoming));
    if (port === undefined) return void response.writeHead(503).end();
    const { method, url: path, headers } = incoming;
    const upstream = request(
      { host: HOST, port, method, path, headers, agent: false },
      (answer) => {
        // These two belong to one hop. A proxy that asks with HTTP/1.0 must get no chunks.
        const { connection: _, 'transfer-encoding': __, ...endToEnd } = answer.headers;
        response.writeHead(answer.statusCode ?? 502, endToEnd).flushHeaders();
        pipeline(answer, response, () => upstream.destroy());
      },
    );
    upstream.on('error', () => response.destroy());
    response.once('close', () => upstream.destroy());
    incoming.pipe(upstream);
  }
}

/** Returns the name of the page that asks for a connection, or undefined for any other request. */
function pageOf({ url = '' }: IncomingMessage): string | undefined {
  const [path, query] = url.split('?');
  return path === SOCKET_PATH
    ? (new URLSearchParams(query).get(PAGE) ?? '').slice(0, 64)
    : undefined;
}
