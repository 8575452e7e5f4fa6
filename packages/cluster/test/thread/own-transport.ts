/** A `thread.module` that opens the member's transport. The first member is `a`. */
import type { Transport } from '@ds/transport';
import { openWebSocketTransport } from '@ds/transport-ws';

export function openTransport(): Promise<Transport> {
  const peers: Record<string, string> = JSON.parse(process.env.DS_TEST_PEERS!);
  const listen = { host: '127.0.0.1', port: Number(new URL(peers.a!).port) };
  return openWebSocketTransport({
    self: 'a',
    peers,
    listen,
    key: new Uint8Array(32),
    onProblem() {},
  });
}
