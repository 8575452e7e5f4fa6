import { openWebSocketTransport } from '@ds/transport-ws';

export const peers = {
  a: 'ws://127.0.0.1:7101',
  b: 'ws://127.0.0.1:7102',
  c: 'ws://127.0.0.1:7103',
};
const key = Buffer.from(process.env.CLUSTER_KEY ?? '', 'hex');

export const openTransport = (self: string, listen?: { port: number }) =>
  openWebSocketTransport({ self, key, peers, ...(listen && { listen }) });
