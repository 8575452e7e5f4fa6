/** The node that owns all keys of the web process in web-process.ts. */
import { HashRing } from '@ds/hashring';
import { serveLimiters } from '@ds/ratelimit/distributed';
import { openWebSocketTransport } from '@ds/transport-ws';

const [port, key] = process.argv.slice(2) as [string, string];
const transport = await openWebSocketTransport({
  self: 'node',
  listen: { port: Number(port) },
  key: Buffer.from(key, 'hex'),
});
serveLimiters({ transport, view: new HashRing({ epoch: 1, nodes: ['node'] }) });
process.on('disconnect', () => process.exit());
process.send!('ready');
