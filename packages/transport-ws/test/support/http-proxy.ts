/** A loopback HTTP proxy that does not pass WebSockets, with fault injection. */
import { createServer, type IncomingMessage, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';

export interface HttpProxyOptions {
  /** Leaves upgrade requests unanswered instead of rejecting them. */
  readonly ignoresUpgrades?: boolean;
  /** Forwards a response only when it is complete. */
  readonly buffers?: boolean;
  /** Whether to drop the response to a request, given its `ds-request` header. */
  readonly losesResponse?: (command: string) => boolean;
  /** Whether to answer a request with `limitStatus`, given its `ds-request` header. */
  readonly limits?: (command: string) => boolean;
  /** @default 429 */
  readonly limitStatus?: number;
}

export interface HttpProxy {
  readonly url: string;
  /** The targets of all requests. */
  readonly targets: string[];
  close(): Promise<void>;
}

export async function openHttpProxy(port: number, options: HttpProxyOptions): Promise<HttpProxy> {
  const targets: string[] = [];
  const upgrades: Duplex[] = [];
  const server = createServer((request, response) => {
    const { method, url: path, headers } = request;
    if (options.limits?.(String(headers['ds-request']))) {
      response.writeHead(options.limitStatus ?? 429).end('slow down');
      return;
    }
    const drop = (): void => void response.destroy();
    const relay = async (answer: IncomingMessage): Promise<void> => {
      if (options.losesResponse?.(String(headers['ds-request']))) return drop();
      const chunks = options.buffers ? await answer.toArray() : answer;
      response.writeHead(answer.statusCode!, answer.headers);
      for await (const chunk of chunks) response.write(chunk);
      response.end();
    };
    targets.push(path!);
    const onward = send({ host: '127.0.0.1', port, method, path, headers, agent: false });
    onward.on('error', drop).on('response', (answer) => relay(answer).catch(drop));
    response.once('close', () => onward.destroy());
    request.pipe(onward);
  });
  server.on('upgrade', (_request, tcp) => {
    upgrades.push(tcp.on('error', () => tcp.destroy()));
    if (!options.ignoresUpgrades) tcp.end('HTTP/1.1 403 Forbidden\r\n\r\n');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`,
    targets,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
        for (const tcp of upgrades) tcp.destroy();
      }),
  };
}
