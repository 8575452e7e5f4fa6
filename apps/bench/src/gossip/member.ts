/** One gossip node that prints each change: `member.js ID PORT SEED_PORT KEY`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { openGossip } from '@ds/gossip';
import { openWebSocketTransport } from '@ds/transport-ws';

const [self, port, seedPort, key] = process.argv.slice(2) as [string, string, string, string];
const transport = await openWebSocketTransport({
  self,
  key: Buffer.from(key),
  listen: { host: '127.0.0.1', port: Number(port) },
  // Failed dials to the killed process are expected.
  onProblem: () => {},
});
// Serf starts its probe timer at a random phase of the period.
await sleep(Math.random() * 1_000);
const gossip = await openGossip({
  cluster: 'bench',
  transport,
  address: `ws://127.0.0.1:${port}`,
  seeds: { n0: `ws://127.0.0.1:${seedPort}` },
  // With five nodes this gives 4 transmissions of each rumor, as in Serf's lan profile.
  retransmitMultiplier: 2,
});
gossip.onChange(({ member }) => console.log(member.id, member.state));
console.log('listening');
