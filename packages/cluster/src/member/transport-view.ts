/** A transport that shares the connections of another, and opens its channels in a way of its own. */
import type { Transport } from '@ds/transport';

export function view(transport: Transport, channel: Transport['channel']): Transport {
  return {
    self: transport.self,
    maxMessageBytes: transport.maxMessageBytes,
    channel,
    peers: () => transport.peers(),
    onPeer: (listener) => transport.onPeer(listener),
    problemWith: (peer) => transport.problemWith?.(peer),
    flush: () => transport.flush?.(),
    status: () => transport.status(),
    // Connections belong to the member, so the view also omits `setPeer` and `removePeer`.
    close: async () => {},
  };
}
