import type { Transport } from '@ds/transport';
import { openWebSocketTransport } from '@ds/transport-ws';

/** A process gets these as JSON in the variable `SHOP`. */
export interface Settings {
  /** A name that `peers` lacks is that of a web process or a command. */
  readonly self: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly founders: readonly string[];
  readonly bootstrap: boolean | 'ring';
  readonly httpPort: number;
  readonly providerUrl: string;
}

export const settings: Settings = JSON.parse(process.env.SHOP!);

export function openTransport(): Promise<Transport & AsyncDisposable> {
  const { self, peers } = settings;
  const address = peers[self];
  const listen = address && { host: '127.0.0.1', port: Number(new URL(address).port) };
  const key = Buffer.alloc(32, 1);
  return openWebSocketTransport({ self, key, peers, ...(listen && { listen }) });
}
