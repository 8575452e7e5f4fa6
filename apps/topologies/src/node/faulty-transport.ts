/**
 * Wraps a transport so that the demo can cut or slow down its links, and count their messages.
 *
 * Faults apply on receipt. The sockets stay open, so a sender learns of a partition only from
 * timeouts and gossip, as with a failed switch.
 */
import type { Channel, Transport } from '@ds/transport';

export interface LinkFaults {
  /** The node on the minority side of the partition. */
  readonly isolated?: string | undefined;
  /** The node whose messages are delayed, in both directions. */
  readonly slow?: string | undefined;
}

export const SLOW_DELAY_MS = 25;

export interface FaultyTransport extends Transport {
  /** Messages delivered so far, by sender. */
  readonly received: Readonly<Record<string, number>>;
}

export function faultyTransport(inner: Transport, faults: () => LinkFaults): FaultyTransport {
  const { self, maxMessageBytes } = inner;
  const received: Record<string, number> = {};

  function channel<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    const opened = inner.channel(name, decode);
    return {
      name,
      send: (to, message) => opened.send(to, message),
      onDrain: (listener) => opened.onDrain(listener),
      close: () => opened.close(),
      isClosed: () => opened.isClosed(),
      onMessage: (handle) =>
        opened.onMessage((from, message) => {
          if (from === self) return handle(from, message);
          const { isolated, slow } = faults();
          if (isolated === self || isolated === from) return;
          received[from] = (received[from] ?? 0) + 1;
          if (slow !== self && slow !== from) return handle(from, message);
          setTimeout(() => opened.isClosed() || handle(from, message), SLOW_DELAY_MS);
        }),
    };
  }

  return {
    self,
    maxMessageBytes,
    received,
    channel,
    peers: () => inner.peers(),
    onPeer: (listener) => inner.onPeer(listener),
    flush: () => inner.flush?.(),
    status: () => inner.status(),
    close: () => inner.close(),
  };
}
