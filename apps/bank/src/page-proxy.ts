/**
 * Every member serves the status page, but the demo kills each of them. This gives the pages one
 * address that outlives any member, as a load balancer would.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { Members } from './members.ts';

export interface PageProxy {
  readonly url: string;
  close(): void;
}

export async function openPageProxy(members: Members, port: number): Promise<PageProxy> {
  const server = createServer((incoming, response) => {
    forward(members, incoming, response).catch((error: Error) => {
      response.writeHead(503, { 'content-type': 'text/plain; charset=utf-8', refresh: '1' });
      response.end(`Waiting for the cluster: ${error.message}. This page reloads itself.\n`);
    });
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close: () => server.close().closeAllConnections(),
  };
}

/** The response is buffered, so that a kill never leaves the browser with half a page. */
async function forward(
  members: Members,
  incoming: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const [member] = members.serving;
  if (member === undefined) throw new Error('no member is running yet');
  const { method, url: path, headers } = incoming;
  const reply = await new Promise<IncomingMessage>((resolve, reject) => {
    const target = { host: '127.0.0.1', port: member.admin, method, path, headers };
    incoming.pipe(request(target, resolve).on('error', reject));
  });
  const body = await buffer(reply);
  // A browser that shows an error has to keep reloading too.
  const reload = reply.statusCode === 503 && { refresh: '1' };
  response.writeHead(reply.statusCode!, { ...reply.headers, ...reload }).end(body);
}
