/** `ds-broker ui`: serves the dashboard until the process is interrupted. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onInterrupt } from '@ds/internal/command';
import { isLoopback } from '@ds/internal/operator-pages';
import { dashboard } from '../dashboard/handler.ts';
import type { Broker } from '../index.ts';
import { print } from './output.ts';

interface Listening {
  readonly host: string;
  readonly port: number;
  readonly hosts: readonly string[];
}

export async function serveDashboard(
  broker: Broker<never>,
  { host, port, hosts }: Listening,
): Promise<void> {
  const token = process.env.DS_BROKER_TOKEN || undefined;
  const name = host.includes(':') ? `[${host}]` : host;
  if (token === undefined && ![name, ...hosts].every(isLoopback)) {
    throw new Error(
      'serving beyond loopback requires a token; set DS_BROKER_TOKEN to a secret of at least 16 characters',
    );
  }
  const server = createServer(
    dashboard({ broker, ...(token !== undefined && { token }), hosts: [name, ...hosts] }),
  );
  const stopped = new Promise(onInterrupt);
  await once(server.listen(port, host), 'listening');
  try {
    await print([`http://${name}:${(server.address() as AddressInfo).port}/`]);
    await stopped;
  } finally {
    server.close();
    server.closeAllConnections();
  }
}
