/**
 * Carries the traffic of a client that has no connections of its own, over those of its member. That
 * client is the application of a member on a worker thread.
 *
 *     application ---> its member ===> another member, which serves it like any client
 *
 * The members have authenticated each other, so the client needs no token and no address. It has the
 * rights of the plain token, which are fewer than its member's. Its messages also take the relays.
 *
 *     ['hello', client]               to every connected member, and repeated in case it was lost
 *     ['welcome', client]             the answer
 *     ['request', client, payload]    from the client; see link-messages.ts for payloads
 *     ['reply', client, payload]      to the client
 *
 * Invariant: a member has at most one client of its own, and serves at most one of each other member.
 * Cost: without such a client, no message and no timer.
 */
import type { Clock, Timer } from '@ds/clock';
import { anything, type Shape, tagged } from '@ds/internal/calls';
import {
  type Channel,
  ChannelTable,
  type SendResult,
  type Transport,
  type Unsubscribe,
} from '@ds/transport';
import { auxiliary, measurePlain } from '@ds/transport/internal';
import type { ClientTransport } from '../access/access-control.ts';
import { decodeFragment, type Fragment, Fragmentation } from '../network/link-messages.ts';

/** The client of this member. */
export interface LocalClient {
  readonly id: string;
  /** Returns false, and does not take the message, if the client is too far behind. */
  deliver(member: string, channel: string, message: unknown, bytes: number): boolean;
  /** `'drained'` follows a `send` that returned `'saturated'`. */
  onMember(event: 'up' | 'down' | 'drained', member: string): void;
}

export interface TunnelOptions extends Pick<Transport, 'self' | 'maxMessageBytes'> {
  readonly clock: Clock;
}

type TunnelMessage =
  | [kind: 'hello', client: string]
  | [kind: 'welcome', client: string]
  | [kind: 'request', client: string, Fragment]
  | [kind: 'reply', client: string, Fragment];

/** The least that `serveKv` accepts. On a transport with smaller messages, a member has no clients. */
export const MIN_TUNNEL_MESSAGE_BYTES = 16_384;
/** As for the clients with the plain token; see client-listener.ts. */
const CLIENT_ID = /^client\/[0-9a-z]{1,32}$/;
const HELLO_INTERVAL_MS = 500;

export class Tunnel {
  readonly #options: TunnelOptions;
  /** The channels on which this member serves the tunnelled clients, its own included. */
  readonly #table: ChannelTable;
  readonly #requests: Fragmentation;
  readonly #replies: Fragmentation;
  /** By client: the clients that this member serves. */
  readonly #servedClients = new Map<
    string,
    { readonly member: string; readonly incarnation: number }
  >();
  /** The other members that serve the local client. */
  readonly #hosts = new Set<string>();
  #members: Transport | undefined;
  #channel: Channel<TunnelMessage> | undefined;
  #unsubscribe: Unsubscribe | undefined;
  #local: LocalClient | undefined;
  #timer: Timer | undefined;
  #incarnation = 0;

  constructor(options: TunnelOptions) {
    // A transport without a limit may report Infinity, which a `ChannelTable` rejects.
    const maxMessageBytes = Math.min(options.maxMessageBytes, Number.MAX_SAFE_INTEGER);
    this.#options = { ...options, maxMessageBytes };
    this.#table = new ChannelTable({ maxMessageBytes, submit: this.#reply.bind(this) });
    this.#requests = new Fragmentation(maxMessageBytes);
    this.#replies = new Fragmentation(maxMessageBytes);
  }

  /** The transport on which the member serves the tunnelled clients, and those of `listener`. */
  clients(listener: ClientTransport | undefined): ClientTransport {
    const table = this.#table;
    const { self, maxMessageBytes } = listener ?? this.#options;
    const peers = (): string[] => [...this.#servedClients.keys(), ...(listener?.peers() ?? [])];
    return {
      self,
      maxMessageBytes,
      channel: (name, decode) => {
        const tunnelled = table.open(name, decode);
        if (listener === undefined) return tunnelled;
        const direct = listener.channel(name, decode);
        return {
          name,
          send: (to, message) =>
            (this.#servedClients.has(to) ? tunnelled : direct).send(to, message),
          onMessage: (handle) => both(tunnelled.onMessage(handle), direct.onMessage(handle)),
          onDrain: (onDrain) => both(tunnelled.onDrain(onDrain), direct.onDrain(onDrain)),
          isClosed: () => direct.isClosed(),
          close: both(tunnelled.close, () => direct.close()),
        };
      },
      peers,
      onPeer: (onPeer) => both(table.onPeer(onPeer), listener?.onPeer(onPeer)),
      problemWith: (client) => listener?.problemWith?.(client),
      addressOf: (client) => listener?.addressOf?.(client),
      flush: () => listener?.flush?.(),
      status: () => ({ ...(listener?.status() ?? { self, ...table.counts() }), peers: peers() }),
      // The member closes the listener and the tunnel itself.
      close: async () => {},
    };
  }

  /** Call it once the member has opened its channels for clients. An earlier request would be lost. */
  start(members: Transport): void {
    this.#members = members;
    this.#channel = members.channel('cluster-tunnel', auxiliary(decodeTunnelMessage));
    this.#channel.onMessage((from, message) => this.#receive(from, message));
    this.#channel.onDrain((member) => {
      const client = this.#clientOf(member);
      if (client !== undefined) this.#table.drain(client);
      this.#local?.onMember('drained', member);
    });
    this.#unsubscribe = members.onPeer(({ kind, peer }) => {
      if (kind === 'up') return this.#greet(peer);
      this.#disconnectClientOf(peer);
      this.#loseHost(peer);
    });
  }

  /** From now on `local` is connected to this member, and soon to the others. */
  attach(local: LocalClient): void {
    const { self, clock } = this.#options;
    this.#local = local;
    this.#admit(local.id, self);
    const greetAll = (): void => {
      this.#timer = clock.setTimer(HELLO_INTERVAL_MS, greetAll);
      for (const member of this.#members!.peers()) this.#greet(member);
    };
    greetAll();
  }

  detach(): void {
    this.#timer?.cancel();
    this.#local = undefined;
    this.#hosts.clear();
    this.#disconnectClientOf(this.#options.self);
  }

  /** Sends a message of the local client, which `measurePlain` counts as `bytes`. */
  send(member: string, channel: string, message: unknown, bytes: number): SendResult {
    if (this.#local === undefined) return 'unreachable';
    const { id } = this.#local;
    if (member === this.#options.self) {
      this.#table.deliver(id, channel, message);
      return 'queued';
    }
    return this.#requests.send(channel, message, bytes, (fragment) =>
      this.#post(member, ['request', id, fragment]),
    );
  }

  /** Call it when the local client, which was too far behind, has caught up. */
  drainLocal(): void {
    if (this.#local) this.#table.drain(this.#local.id);
  }

  close(): void {
    this.#table.close();
    this.detach();
    this.#unsubscribe?.();
    this.#channel?.close();
  }

  #reply(client: string, channel: string, message: unknown, bytes: number): SendResult {
    const member = this.#servedClients.get(client)?.member;
    if (member === undefined) return 'unreachable';
    if (member === this.#options.self) {
      return this.#local!.deliver(member, channel, message, bytes) ? 'queued' : 'saturated';
    }
    return this.#replies.send(channel, message, bytes, (fragment) =>
      this.#post(member, ['reply', client, fragment]),
    );
  }

  #greet(member: string): void {
    if (this.#local) this.#post(member, ['hello', this.#local.id]);
  }

  #post(member: string, message: TunnelMessage): SendResult {
    // The owner of a borrowed transport may have closed it first.
    return this.#channel!.isClosed() ? 'unreachable' : this.#channel!.send(member, message);
  }

  #receive(from: string, message: TunnelMessage): void {
    const [kind, client] = message;
    if (kind === 'hello' || kind === 'request') {
      // Also for a request, because this member may have seen the connection fail, and the other not.
      this.#admit(client, from);
      if (kind === 'hello') this.#post(from, ['welcome', client]);
      else
        this.#requests.receive(from, message[2], (...got) => this.#table.deliver(client, ...got));
      return;
    }
    const local = this.#local;
    // It is for an earlier process of this member.
    if (client !== local?.id) return;
    if (!this.#hosts.has(from)) {
      this.#hosts.add(from);
      local.onMember('up', from);
    }
    if (kind !== 'reply') return;
    this.#replies.receive(from, message[2], (channel, plain) => {
      // As after a failed connection, the client then repeats its calls without waiting for timeouts.
      if (!local.deliver(from, channel, plain, measurePlain(plain))) this.#loseHost(from);
    });
  }

  #admit(client: string, member: string): void {
    if (this.#servedClients.has(client)) return;
    this.#disconnectClientOf(member);
    const incarnation = ++this.#incarnation;
    this.#servedClients.set(client, { member, incarnation });
    this.#table.peerChanged({ kind: 'up', peer: client, incarnation });
  }

  #disconnectClientOf(member: string): void {
    const client = this.#clientOf(member);
    if (client === undefined) return;
    const { incarnation } = this.#servedClients.get(client)!;
    this.#servedClients.delete(client);
    this.#requests.forget(member);
    this.#table.peerChanged({ kind: 'down', peer: client, incarnation });
  }

  #clientOf(member: string): string | undefined {
    for (const [client, served] of this.#servedClients) if (served.member === member) return client;
    return undefined;
  }

  #loseHost(member: string): void {
    this.#replies.forget(member);
    if (this.#hosts.delete(member)) this.#local!.onMember('down', member);
  }
}

const isClientId: Shape = (value) => typeof value === 'string' && CLIENT_ID.test(value);
const decodeEnvelope = tagged<TunnelMessage>('tunnel message', {
  hello: [isClientId],
  welcome: [isClientId],
  request: [isClientId, anything],
  reply: [isClientId, anything],
});

/** @throws {TypeError} for malformed input */
export function decodeTunnelMessage(plain: unknown): TunnelMessage {
  const message = decodeEnvelope(plain);
  if (message[0] === 'request' || message[0] === 'reply') decodeFragment(message[2]);
  return message;
}

function both(first: () => void, second: (() => void) | undefined): () => void {
  return () => {
    first();
    second?.();
  };
}
