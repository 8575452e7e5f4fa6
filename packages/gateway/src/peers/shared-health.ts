/**
 * Tells the other gateways when a backend's circuit opens, so that their callers need not discover
 * the failure again. A report is a hint: it may be lost, and each gateway closes its own circuit
 * after its own trial request. Gateways that do not know the channel drop its messages.
 */
import type { Channel, Transport } from '@ds/transport';

interface Report {
  readonly route: string;
  readonly address: string;
}

export function decodeReport(plain: unknown): Report {
  const { route, address } = Object(plain) as Partial<Report>;
  if (typeof route === 'string' && typeof address === 'string') return { route, address };
  throw new TypeError('a health report must have a route and an address');
}

export class SharedHealth {
  readonly #transport: Transport;
  readonly #channel: Channel<Report>;

  constructor(transport: Transport, onReport: (route: string, address: string) => void) {
    this.#transport = transport;
    this.#channel = transport.channel('gateway/health', decodeReport);
    this.#channel.onMessage((_, { route, address }) => onReport(route, address));
  }

  readonly report = (route: string, address: string): void => {
    if (this.#channel.isClosed()) return;
    for (const peer of this.#transport.peers()) this.#channel.send(peer, { route, address });
  };
}
