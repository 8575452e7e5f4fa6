/**
 * `cluster.transport` on the application's thread. The member's thread opens the same channels, and
 * passes their messages on in both directions. Decoders and handlers run on the application's thread.
 *
 * A message is lost, as the transport port allows, if the member's connection rejects it or if the
 * application has fallen too far behind.
 *
 * `openBridge` is also the transport of the application's client, with client-link.ts at the other end.
 */
import type { MessagePort } from 'node:worker_threads';
import { messageOf } from '@ds/internal';
import {
  type Channel,
  ChannelTable,
  copyPlain,
  type Transport,
  type TransportStatus,
} from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { Pipe } from './pipe.ts';

export type Frame =
  | readonly [kind: 'message', peer: string, channel: string, message: unknown]
  | readonly [kind: 'up' | 'down' | 'saturated' | 'drained', peer: string]
  /** How many channels of this name are open. With two, the auxiliary one is named `ds:NAME`. */
  | readonly [kind: 'channels', name: string, count: number];

export interface BridgeOptions extends Pick<Transport, 'self' | 'maxMessageBytes'> {
  /** The counts of the member's own transport. */
  readonly dropped: () => TransportStatus['dropped'];
  /** The peers that are connected from the start. @default none */
  readonly connected?: readonly string[];
}

export function openBridge(port: MessagePort, options: BridgeOptions): Transport {
  const { self, maxMessageBytes } = options;
  /** The incarnation of each connection. */
  const peers = new Map(options.connected?.map((peer) => [peer, 0]));
  const saturated = new Set<string>();
  const counts = new Map<string, number>();
  let incarnations = 0;
  const table: ChannelTable = new ChannelTable({
    maxMessageBytes,
    submit: (to, channel, message, bytes) => {
      if (to !== self && !peers.has(to)) return 'unreachable';
      if (pipe.isFull || saturated.has(to)) return 'saturated';
      pipe.send(['message', to, channel, copyPlain(message)], bytes);
      return 'queued';
    },
  });
  const peerChanged = (kind: 'up' | 'down', peer: string): void => {
    saturated.delete(peer);
    if (kind === 'up') peers.set(peer, ++incarnations);
    const incarnation = peers.get(peer) ?? 0;
    if (kind === 'down') peers.delete(peer);
    table.peerChanged({ kind, peer, incarnation });
  };
  const pipe = new Pipe<Frame>(port, {
    onFrame: (frame) => {
      if (frame[0] === 'message') table.deliver(frame[1], frame[2], frame[3]);
      else if (frame[0] === 'up' || frame[0] === 'down') peerChanged(frame[0], frame[1]);
      else if (frame[0] === 'saturated') saturated.add(frame[1]);
      else if (frame[0] === 'drained' && saturated.delete(frame[1])) table.drain(frame[1]);
    },
    onDrain: () => {
      for (const peer of [self, ...peers.keys()]) table.drain(peer);
    },
    onClose: () => {
      for (const peer of [...peers.keys()]) peerChanged('down', peer);
    },
  });
  const count = (name: string, change: number): void => {
    const now = (counts.get(name) ?? 0) + change;
    if (now === 0) counts.delete(name);
    else counts.set(name, now);
    pipe.send(['channels', name, now]);
  };
  return {
    self,
    maxMessageBytes,
    channel: (name, decode) => {
      const channel = table.open(name, decode);
      count(name, 1);
      const close = (): void => {
        if (!channel.isClosed()) count(name, -1);
        channel.close();
      };
      return { ...channel, close };
    },
    peers: () => [...peers.keys()],
    onPeer: (listener) => table.onPeer(listener),
    flush: () => pipe.flush(),
    status: () => {
      const [own, members] = [table.counts(), options.dropped()];
      const dropped = {
        rejected: own.dropped.rejected + members.rejected,
        noChannel: own.dropped.noChannel + members.noChannel,
      };
      return { self, peers: [...peers.keys()], ...own, dropped };
    },
    close: async () => {
      table.close();
      peers.clear();
      pipe.close();
    },
  };
}

/** The other end, on the member's thread. It ends when the application closes its own. */
export function serveBridge(
  port: MessagePort,
  transport: Transport,
  onProblem: (problem: string) => void,
): void {
  const channels = new Map<string, Channel<unknown>>();
  const open = (name: string): void => {
    if (channels.has(name)) return;
    try {
      const channel = transport.channel(name, (plain) => plain);
      channels.set(name, channel);
      channel.onMessage((from, message) => {
        if (pipe.isFull) return;
        pipe.send(['message', from, name, copyPlain(message)], measurePlain(message));
      });
    } catch (error) {
      onProblem(`cluster.transport cannot carry the channel '${name}': ${messageOf(error)}`);
    }
  };
  const close = (name: string): void => {
    channels.get(name)?.close();
    channels.delete(name);
  };
  const unsubscribe = transport.onPeer(({ kind, peer }) => pipe.send([kind, peer]));
  const pipe = new Pipe<Frame>(port, {
    onFrame: (frame) => {
      if (frame[0] === 'message') {
        const channel = channels.get(frame[2]);
        if (channel && !channel.isClosed()) channel.send(frame[1], frame[3]);
      } else if (frame[0] === 'channels') {
        const names = [frame[1], `ds:${frame[1]}`];
        if (frame[2] === 0) names.forEach(close);
        else names.slice(0, frame[2]).forEach(open);
      }
    },
    onDrain: () => {},
    onClose: () => {
      unsubscribe();
      [...channels.keys()].forEach(close);
    },
  });
  for (const peer of transport.peers()) pipe.send(['up', peer]);
}
