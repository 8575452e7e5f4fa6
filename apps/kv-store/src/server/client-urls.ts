/**
 * Exchanges client URLs between nodes, because the replicated membership holds only peer addresses.
 *
 * Cost: two messages per peer connection and direction.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Channel, Transport, Unsubscribe } from '@ds/transport';
import {
  DIRECTORY_CHANNEL,
  decodeDirectoryMessage,
  type MemberDirectory,
} from '../formats/member-directory.ts';
import type { KvNode } from '../node/kv-node.ts';

type Message = readonly [http: string, binary: string, wantsReply: boolean];

/** A Raft node has no event for a configuration change, so its status is polled. */
const POLL_INTERVAL_MS = 100;

export class ClientUrls {
  readonly #node: KvNode;
  readonly #urls = new Map<string, { readonly http: string; readonly binary: string }>();

  constructor(node: KvNode) {
    this.#node = node;
  }

  directory(protocol: 'http' | 'binary'): MemberDirectory {
    const { configuration, configurationIndex: index, members } = this.#node.raftStatus();
    return {
      cluster: configuration.group,
      index,
      members: members.map((id) => [id, this.#urls.get(id)?.[protocol] ?? '']),
    };
  }

  /** Exchanges this node's URLs with its peers until the returned function is called. */
  exchange(own: { http: string; binary?: string | undefined }, address?: string): Unsubscribe {
    const { transport } = this.#node.parts;
    const http = advertised(own.http, address);
    const binary = advertised(own.binary, address);
    this.#urls.set(this.#node.self, { http, binary });
    const channel: Channel<Message> = transport.channel('kv-client-urls', decodeMessage);
    channel.onMessage((from, message) => {
      this.#urls.set(from, { http: message[0], binary: message[1] });
      if (message[2]) channel.send(from, [http, binary, false]);
    });
    // The reply replaces a message that arrived before this channel was open.
    const greet = (peer: string): void => void channel.send(peer, [http, binary, true]);
    const unsubscribe = transport.onPeer(({ kind, peer }) => kind === 'up' && greet(peer));
    for (const peer of transport.peers()) greet(peer);
    return () => {
      unsubscribe();
      channel.close();
    };
  }

  /**
   * Sends the directory and its changes to subscribed binary clients until the returned function is
   * called. Other clients get nothing, because they may expect only responses.
   */
  announce(clients: Transport, clock: Clock): Unsubscribe {
    const channel = clients.channel(DIRECTORY_CHANNEL, decodeDirectoryMessage);
    const subscribers = new Set<string>();
    const outdated = new Set<string>();
    let latest = '';
    let timer: Timer | undefined;
    const poll = (): void => {
      const directory = this.directory('binary');
      const text = JSON.stringify(directory);
      if (text !== latest) for (const client of subscribers) outdated.add(client);
      latest = text;
      for (const client of outdated) {
        if (channel.send(client, directory) !== 'saturated') outdated.delete(client);
      }
      timer?.cancel();
      if (subscribers.size > 0) timer = clock.setTimer(POLL_INTERVAL_MS, poll);
    };
    channel.onMessage((client) => {
      subscribers.add(client);
      outdated.add(client);
      poll();
    });
    const unsubscribe = clients.onPeer(({ kind, peer }) => {
      if (kind === 'down') subscribers.delete(peer);
    });
    return () => {
      unsubscribe();
      timer?.cancel();
      channel.close();
    };
  }
}

/** Replaces a wildcard host with the host of the peer address; empty if there is none. */
function advertised(listener: string | undefined, peerAddress: string | undefined): string {
  if (listener === undefined || !URL.canParse(listener)) return '';
  const url = new URL(listener);
  const isWildcard = (): boolean => url.hostname === '0.0.0.0' || url.hostname === '[::]';
  if (isWildcard() && peerAddress !== undefined && URL.canParse(peerAddress)) {
    url.hostname = new URL(peerAddress).hostname;
  }
  return isWildcard() ? '' : url.origin;
}

function decodeMessage(plain: unknown): Message {
  const [http, binary, wantsReply] = Array.isArray(plain) ? (plain as unknown[]) : [];
  if (typeof http !== 'string' || typeof binary !== 'string' || typeof wantsReply !== 'boolean') {
    throw new TypeError('malformed client URLs');
  }
  return [http, binary, wantsReply];
}
