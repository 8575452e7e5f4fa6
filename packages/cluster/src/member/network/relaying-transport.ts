/**
 * Routes around broken links between members. It wraps the members' transport, so Raft, stores,
 * locks and services all reach a member through others when the direct link is down.
 *
 * 1. Every member pings every other, on the direct link and on the path in use.
 * 2. If those pings go unanswered, it also pings through a few of the members that it does reach.
 * 3. The answers choose the path (paths.ts). A pong returns the way that its ping came, so it proves
 *    both directions, and that the member is up.
 *
 * A member counts as connected while it has a path. When a path fails, the messages in flight on it
 * are lost, so the member is reported `down`, and `up` again. Messages may overtake each other when
 * the path changes, which every protocol of a cluster tolerates.
 *
 * Invariants: the origin chooses the whole route (source routing), so relays keep no state and no
 * message loops. A message arrives unchanged, on its own channel and under its origin's name, so a
 * relay adds no rights. Clients use another transport, which is never relayed.
 * Cost: a ping and a pong per pair of members, direction and interval, and one lookup per message.
 */
import type { Clock } from '@ds/clock';
import {
  type Channel,
  ChannelTable,
  type SendResult,
  type Transport,
  type TransportStatus,
  type Unsubscribe,
} from '@ds/transport';
import { auxiliary, Listeners } from '@ds/transport/internal';
import {
  decodeLinkMessage,
  Fragmentation,
  type LinkMessage,
  MAX_RELAYS,
  type Payload,
  type Probe,
  type Report,
} from './link-messages.ts';
import { DIRECT, isSame, type Path, Paths } from './paths.ts';

export interface RelayOptions {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly report: () => Report;
  /** Returns whether this member may talk to the sender. */
  readonly onReport: (member: string, report: Report, sentMs: number) => boolean;
  /** Called for each pong that arrives over the path in use. */
  readonly onAnswer?: (member: string, sentMs: number) => void;
}

/** Keeps the pings for a member that is down few, also in a large cluster. */
const DETOURS_PER_ROUND = 4;

export class Relay {
  /** The given transport, with the members that a relay reaches. */
  readonly transport: Transport;
  readonly #options: RelayOptions;
  readonly #links: Channel<LinkMessage>;
  /** Validates, decodes and dispatches the relayed messages. */
  readonly #table: ChannelTable;
  readonly #drains = new Set<Listeners<[peer: string]>>();
  readonly #unsubscribe: Unsubscribe;
  /** By member. */
  readonly #paths = new Map<string, Paths>();
  readonly #fragmentation: Fragmentation;
  readonly #connected: Set<string>;
  /** The incarnation of each peer that is reported as up. */
  readonly #reported = new Map<string, number>();
  #incarnation = 0;
  #rounds = 0;

  constructor(options: RelayOptions) {
    const { transport } = options;
    const { self, maxMessageBytes } = transport;
    this.#options = options;
    this.#links = transport.channel('cluster-links', auxiliary(decodeLinkMessage));
    this.#table = new ChannelTable({
      // A transport without a limit may report Infinity, which the table rejects.
      maxMessageBytes: Math.min(maxMessageBytes, Number.MAX_SAFE_INTEGER),
      submit: this.#submit.bind(this),
    });
    this.#fragmentation = new Fragmentation(maxMessageBytes);
    this.#connected = new Set(transport.peers());
    for (const peer of this.#connected) this.#reported.set(peer, 0);
    this.#links.onMessage((from, message) => this.#receive(from, message));
    this.#links.onDrain((hop) => {
      for (const [member, { current }] of this.#paths)
        if (current?.[0] === hop) this.#drain(member);
    });
    this.#unsubscribe = transport.onPeer(({ kind, peer }) =>
      kind === 'up' ? this.#onConnected(peer) : this.#onDisconnected(peer),
    );
    this.transport = {
      self,
      maxMessageBytes,
      channel: (name, decode) => this.#open(name, decode),
      peers: () => this.#peers(),
      onPeer: (listener) => this.#table.onPeer(listener),
      problemWith: (peer) => (this.#isRelayed(peer) ? undefined : transport.problemWith?.(peer)),
      flush: () => transport.flush?.(),
      status: () => this.#status(),
      close: () => transport.close(),
      ...(transport.setPeer && { setPeer: transport.setPeer.bind(transport) }),
      ...(transport.removePeer && { removePeer: transport.removePeer.bind(transport) }),
    };
  }

  /** The members that only a relay reaches. */
  get relayed(): string[] {
    return [...this.#paths.keys()].filter((member) => this.#isRelayed(member));
  }

  /** Pings the other `members`, and forgets former ones. Call it periodically. */
  probe(members: readonly string[]): void {
    const { transport, clock } = this.#options;
    this.#rounds += 1;
    for (const member of this.#paths.keys()) {
      if (members.includes(member)) continue;
      this.#paths.delete(member);
      this.#fragmentation.forget(member);
      if (!this.#connected.has(member)) this.#reportDown(member);
    }
    for (const member of members) {
      if (member === transport.self || this.#paths.has(member)) continue;
      const paths = new Paths(member);
      if (this.#connected.has(member)) paths.answered(DIRECT, clock.monotonic());
      this.#paths.set(member, paths);
    }
    for (const member of this.#paths.keys()) this.#choose(member);
    for (const member of this.#paths.keys()) this.#ping(member);
  }

  close(): void {
    this.#paths.clear();
    this.#unsubscribe();
    this.#links.close();
    this.#table.close();
  }

  #isRelayed(member: string): boolean {
    return this.#paths.get(member)?.isRelayed === true;
  }

  #peers(): string[] {
    return [...new Set([...this.#options.transport.peers(), ...this.relayed])];
  }

  #status(): TransportStatus {
    const direct = this.#options.transport.status();
    const { rejected, noChannel } = this.#table.counts().dropped;
    const dropped = {
      rejected: direct.dropped.rejected + rejected + this.#fragmentation.malformed,
      noChannel: direct.dropped.noChannel + noChannel,
    };
    return { ...direct, peers: this.#peers(), dropped };
  }

  #open<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    const direct = this.#options.transport.channel(name, decode);
    const relayed = this.#table.open(name, decode);
    const drains = new Listeners<[peer: string]>();
    this.#drains.add(drains);
    return {
      name: direct.name,
      send: (to, message) => (this.#isRelayed(to) ? relayed : direct).send(to, message),
      onMessage: (handle) => both(direct.onMessage(handle), relayed.onMessage(handle)),
      onDrain: (listener) => both(direct.onDrain(listener), drains.add(listener)),
      isClosed: () => direct.isClosed(),
      close: () => {
        direct.close();
        relayed.close();
        this.#drains.delete(drains);
      },
    };
  }

  #submit(to: string, channel: string, message: unknown, bytes: number): SendResult {
    const path = this.#paths.get(to)!.current!;
    return this.#fragmentation.send(channel, message, bytes, (fragment) =>
      this.#sendThrough(path, to, fragment),
    );
  }

  #sendThrough(path: Path, to: string, payload: Payload): SendResult {
    return this.#links.send(path[0]!, ['relay', [this.transport.self, ...path, to], payload]);
  }

  #ping(member: string): void {
    const paths = this.#paths.get(member);
    if (paths === undefined) return;
    const nowMs = this.#options.clock.monotonic();
    const tried = paths.isRelayed ? [DIRECT, paths.current!] : [DIRECT];
    const detours = paths.isOverdue(nowMs) ? this.#detoursTo(member) : [];
    for (let i = 0; i < Math.min(detours.length, DETOURS_PER_ROUND); i += 1) {
      const detour = detours[(this.#rounds * DETOURS_PER_ROUND + i) % detours.length]!;
      if (!tried.some((path) => isSame(path, detour))) tried.push(detour);
    }
    for (const path of tried) this.#sendProbe(member, path, ['ping', nowMs]);
  }

  /** The path to each other member, extended by that member as the last relay. */
  #detoursTo(member: string): Path[] {
    const detours = [...this.#paths].flatMap(([last, { current }]) =>
      current === undefined ? [] : [[...current, last]],
    );
    return detours.filter((path) => path.length <= MAX_RELAYS && !path.includes(member));
  }

  #sendProbe(member: string, path: Path, probe: Probe): void {
    if (this.#links.isClosed()) return;
    if (path.length === 0) this.#links.send(member, probe);
    else this.#sendThrough(path, member, probe);
  }

  #receive(from: string, message: LinkMessage): void {
    if (message[0] !== 'relay') {
      this.#receiveProbe(from, DIRECT, message);
      return;
    }
    const [, route, payload] = message;
    const { self } = this.transport;
    const position = route.indexOf(self);
    // A removed member, or one that has not been added, stays disconnected.
    const isAmongMembers = route.every((id) => id === self || this.#paths.has(id));
    if (route[position - 1] !== from || !isAmongMembers) return;
    const [origin, next] = [route[0]!, route[position + 1]];
    // Like a router, a relay drops what it cannot pass on. The protocols resend it.
    if (next !== undefined) this.#links.send(next, message);
    else if (payload[0] === 'ping' || payload[0] === 'pong')
      this.#receiveProbe(origin, route.slice(1, -1).reverse(), payload);
    else
      this.#fragmentation.receive(origin, payload, (...got) => this.#table.deliver(origin, ...got));
  }

  /** @param path from this member back to `member` */
  #receiveProbe(member: string, path: Path, probe: Probe): void {
    const { clock, report, onReport } = this.#options;
    const sentMs = probe[1];
    if (probe[0] === 'ping') {
      this.#sendProbe(member, path, ['pong', sentMs, report()]);
      return;
    }
    const paths = this.#paths.get(member);
    // A late pong may answer the previous process of this member, or outlive its connection.
    const isCurrent = sentMs <= clock.monotonic() && this.#connected.has(path[0] ?? member);
    if (paths === undefined || !isCurrent || !onReport(member, probe[2], sentMs)) return;
    if (paths.current && isSame(path, paths.current)) this.#options.onAnswer?.(member, sentMs);
    paths.answered(path, sentMs);
    this.#choose(member);
  }

  #onConnected(peer: string): void {
    this.#connected.add(peer);
    this.#paths.get(peer)?.answered(DIRECT, this.#options.clock.monotonic());
    this.#choose(peer);
    this.#reportUp(peer);
    this.#ping(peer);
  }

  #onDisconnected(peer: string): void {
    this.#connected.delete(peer);
    const affected = [...this.#paths].filter(
      ([id, { current }]) => id === peer || current?.[0] === peer,
    );
    const nowMs = this.#options.clock.monotonic();
    for (const paths of this.#paths.values()) paths.disconnected(peer, nowMs);
    // Also if a relay has taken over: what was sent before that is lost.
    this.#reportDown(peer);
    for (const [member] of affected) this.#choose(member);
    for (const [member] of affected) this.#ping(member);
  }

  #choose(member: string): void {
    const paths = this.#paths.get(member);
    if (paths === undefined) return;
    const { current: former, isRelayed: wasRelayed } = paths;
    paths.choose(this.#options.clock.monotonic());
    const { current, isRelayed } = paths;
    const hasChanged = current !== former;
    // Only a longer path is left while it still works.
    const hasRelayFailed =
      wasRelayed && hasChanged && (current?.length ?? Infinity) >= former!.length;
    if (hasRelayFailed || current === undefined) this.#reportDown(member);
    if (current === undefined) return;
    this.#reportUp(member);
    // A sender may be waiting for the former path to drain.
    if (hasChanged && (wasRelayed || isRelayed)) this.#drain(member);
  }

  #reportUp(peer: string): void {
    if (this.#reported.has(peer)) return;
    const incarnation = ++this.#incarnation;
    this.#reported.set(peer, incarnation);
    this.#table.peerChanged({ kind: 'up', peer, incarnation });
  }

  #reportDown(peer: string): void {
    const incarnation = this.#reported.get(peer);
    if (incarnation === undefined) return;
    this.#reported.delete(peer);
    this.#table.peerChanged({ kind: 'down', peer, incarnation });
  }

  #drain(member: string): void {
    for (const drains of [...this.#drains]) drains.emit(member);
  }
}

function both(first: Unsubscribe, second: Unsubscribe): Unsubscribe {
  return () => {
    first();
    second();
  };
}
