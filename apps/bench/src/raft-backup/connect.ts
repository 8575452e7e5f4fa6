/** The module of `ds-raft backup --connect`, which the members and the client use too. */
import { randomUUID } from 'node:crypto';
import type { Transport } from '@ds/transport';
import { openWebSocketTransport } from '@ds/transport-ws';

export default async function connect(
  self: string = randomUUID(),
): Promise<{ members: string[]; transport: Transport }> {
  const { peers, secret } = JSON.parse(process.env.DS_BENCH_GROUP!);
  const listener = self in peers && { listen: { port: Number(new URL(peers[self]).port) } };
  const options = { self, peers, key: Buffer.from(secret), onProblem() {}, ...listener };
  return { members: Object.keys(peers), transport: await openWebSocketTransport(options) };
}
