/** An unused loopback address. */
import { once } from 'node:events';
import { createServer } from 'node:net';

export async function freeAddress(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  server.close();
  await once(server, 'close');
  return `ws://127.0.0.1:${port}`;
}
