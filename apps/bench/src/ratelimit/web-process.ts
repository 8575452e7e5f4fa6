/** A web process's `DistributedLimiter`. It owns no key, and reaches a node in another process over loopback. */
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { freePorts } from '@ds/demo';
import { HashRing } from '@ds/hashring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { openWebSocketTransport } from '@ds/transport-ws';
import { LIMIT, WINDOW_MS } from './load.ts';

export interface WebProcess {
  readonly limiter: DistributedLimiter;
  close(): Promise<void>;
}

export async function openWebProcess(): Promise<WebProcess> {
  const [port] = await freePorts(1);
  const key = randomBytes(32);
  // The build moves this module to a shared chunk, so its own URL does not lead to the program.
  const node = fork(join(dirname(process.argv[1]!), 'serving-node.js'), [
    String(port),
    key.toString('hex'),
  ]);
  await once(node, 'message');

  const transport = await openWebSocketTransport({
    self: 'web',
    peers: { node: `ws://127.0.0.1:${port}` },
    key,
  });
  const view = new HashRing({ epoch: 1, nodes: ['node'] });
  const limiter = new DistributedLimiter({
    name: 'api',
    limit: LIMIT,
    windowMs: WINDOW_MS,
    transport,
    view,
  });
  await limiter.decide('waits until the owner is active');

  const close = async (): Promise<void> => {
    await limiter.close();
    await transport.close();
    node.disconnect();
  };
  return { limiter, close };
}
