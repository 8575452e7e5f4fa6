/**
 * The connection between a member and the client on its application's thread. It needs no address
 * and no token. Each end adds it to the transport that it has for the other members or clients.
 */
import type { MessagePort } from 'node:worker_threads';
import { ChannelTable, copyPlain, type Transport } from '@ds/transport';
import { Pipe } from './pipe.ts';

/** As for WebSockets, because the guarantees of a client's `kv` follow from it. */
const MAX_MESSAGE_BYTES = 2 ** 20;

/** A transport whose only peer is at the other end of `port`, connected until either end closes. */
export function openLink(port: MessagePort, self: string, peer: string): Transport {
  let isUp = true;
  const table: ChannelTable = new ChannelTable({
    maxMessageBytes: MAX_MESSAGE_BYTES,
    submit: (to, channel, message, bytes) => {
      if (to !== peer || !isUp) return 'unreachable';
      if (pipe.isFull) return 'saturated';
      pipe.send([channel, copyPlain(message)], bytes);
      return 'queued';
    },
  });
  const pipe = new Pipe<readonly [channel: string, message: unknown]>(port, {
    onFrame: ([channel, message]) => table.deliver(peer, channel, message),
    onDrain: () => table.drain(peer),
    onClose: () => {
      isUp = false;
      table.peerChanged({ kind: 'down', peer, incarnation: 0 });
    },
  });
  const peers = (): string[] => (isUp ? [peer] : []);
  return {
    self,
    maxMessageBytes: MAX_MESSAGE_BYTES,
    channel: (name, decode) => table.open(name, decode),
    peers,
    onPeer: (listener) => table.onPeer(listener),
    flush: () => pipe.flush(),
    status: () => ({ self, peers: peers(), ...table.counts() }),
    close: async () => {
      table.close();
      pipe.close();
    },
  };
}

/** Reaches `peer` over `link`, and all others over `network`. Closing it closes both. */
export function withLink(network: Transport | undefined, link: Transport, peer: string): Transport {
  if (network === undefined) return link;
  const peers = (): string[] => [...link.peers(), ...network.peers()];
  return {
    self: link.self,
    maxMessageBytes: link.maxMessageBytes,
    channel: (name, decode) => {
      const [near, far] = [link.channel(name, decode), network.channel(name, decode)];
      return {
        name,
        send: (to, message) => (to === peer ? near : far).send(to, message),
        onMessage: (handle) => both(near.onMessage(handle), far.onMessage(handle)),
        onDrain: (listener) => both(near.onDrain(listener), far.onDrain(listener)),
        isClosed: () => near.isClosed(),
        close: both(near.close, far.close),
      };
    },
    peers,
    onPeer: (listener) => both(link.onPeer(listener), network.onPeer(listener)),
    problemWith: (node) => (node === peer ? undefined : network.problemWith?.(node)),
    flush: () => {
      link.flush?.();
      network.flush?.();
    },
    status: () => ({ ...network.status(), peers: peers() }),
    close: () => link.close().then(() => network.close()),
  };
}

function both(first: () => void, second: () => void): () => void {
  return () => {
    first();
    second();
  };
}
