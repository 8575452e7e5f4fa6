/** One of several processes that share a limit over their own transport. */
import { writeSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { openWebSocketTransport } from '@ds/transport-ws';
import { DistributedLimiter } from '../../src/distributed.ts';

const [self, limit, ...ports] = process.argv.slice(2);
const names = ['a', 'b', 'c', 'd'];
const urls = ports.map((port, i) => [names[i]!, `ws://127.0.0.1:${port}`] as const);
const transport = await openWebSocketTransport({
  self: self!,
  listen: { port: Number(ports[names.indexOf(self!)]) },
  peers: Object.fromEntries(urls.filter(([name]) => name !== self)),
  key: new Uint8Array(32).fill(7),
});
const limiter = new DistributedLimiter({
  name: 'api',
  limit: Number(limit),
  per: 'second',
  transport,
  ownerOf: () => ({ node: 'a', epoch: 1 }),
  newOwner: 'empty',
  whenUnavailable: 'deny',
});

for (;;) {
  // While the owner is unavailable, every request is denied.
  const decision = await Promise.resolve(limiter.decide('everybody')).catch(() => undefined);
  if (decision?.allowed) writeSync(1, '.');
  await setTimeout(1);
}
