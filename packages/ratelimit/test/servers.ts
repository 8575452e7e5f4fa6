/** Real servers on free ports, closed after each test. */
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach } from 'vitest';

/** Additional cleanup functions. */
export const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

/** @returns the server's URL */
export async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closing.push(() => new Promise((resolve) => server.close(resolve).closeAllConnections()));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Like the usual Fetch API adapters, turns a handler's exception into a 500. */
export function listenFetch(
  handler: (request: Request) => Response | Promise<Response>,
): Promise<string> {
  return listen(async (request, response) => {
    const headers = request.headers as Record<string, string>;
    const asked = new Request(`http://localhost${request.url}`, { headers });
    const failed = (): Response => new Response('failed', { status: 500 });
    const answer = await (async () => handler(asked))().catch(failed);
    response.writeHead(answer.status, Object.fromEntries(answer.headers));
    response.end(await answer.text());
  });
}
