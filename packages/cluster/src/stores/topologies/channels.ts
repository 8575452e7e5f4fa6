/** Views of a transport that give each store and shard channels of its own. */
import type { Channel, Transport } from '@ds/transport';
import { view } from '../../member/transport-view.ts';

export function withPrefix(transport: Transport, prefix: string): Transport {
  return view(transport, (name, decode) => transport.channel(prefix + name, decode));
}

export interface Duplex {
  readonly server: Transport;
  readonly client: Transport;
  close(): void;
}

/** One direction of a channel. The side that receives on it supplies its decoder. */
interface Direction {
  readonly channel: Channel<unknown>;
  decode(plain: unknown): unknown;
}

/**
 * Lets one node be both a server and a client of a protocol whose two sides open channels of the
 * same name. Requests then travel on one channel, and responses on another.
 */
export function duplex(transport: Transport): Duplex {
  const directions = new Map<string, Direction>();
  const direction = (name: string): Direction => {
    const found: Direction = directions.get(name) ?? {
      decode: (plain) => plain,
      channel: transport.channel(name, (plain) => found.decode(plain)),
    };
    directions.set(name, found);
    return found;
  };
  const side = (incoming: string, outgoing: string): Transport =>
    view(transport, <M>(name: string, decode: (plain: unknown) => M): Channel<M> => {
      direction(name + incoming).decode = decode;
      const from = direction(name + incoming).channel as Channel<M>;
      const to = direction(name + outgoing).channel;
      return {
        name,
        send: (peer, message) => to.send(peer, message),
        onDrain: (listener) => to.onDrain(listener),
        onMessage: (handle) => from.onMessage(handle),
        isClosed: () => from.isClosed(),
        close: () => {},
      };
    });
  return {
    server: side('>', '<'),
    client: side('<', '>'),
    close() {
      for (const { channel } of directions.values()) channel.close();
    },
  };
}
