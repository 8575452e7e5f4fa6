/** A node that serves limiters. Its parent sends it each new ring. */
import { HashRing } from '@ds/hashring';
import { openWebSocketTransport } from '@ds/transport-ws';
import { serveLimiters } from '../../src/distributed.ts';

const [self, port] = process.argv.slice(2);
const key = new Uint8Array(32).fill(7);
const transport = await openWebSocketTransport({
  self: self!,
  listen: { port: Number(port) },
  key,
});

let ring: HashRing | undefined;
serveLimiters({ transport, view: () => ring });
process.on('message', (options: { epoch: number; nodes: string[] }) => {
  ring = new HashRing(options);
  process.send!('ready');
});
process.on('disconnect', () => process.exit());
process.send!('ready');
