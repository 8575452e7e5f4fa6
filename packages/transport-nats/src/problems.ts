/**
 * Counts dropped packets, remembers why each peer is disconnected, and reports each problem once
 * until the peer or server has been connected again.
 *
 * Any publisher can invent senders, so at most `MAX_TRACKED` are remembered, and at most
 * `MAX_REPORTS` problems with peers are reported per minute.
 */
import { invokeSafely } from '@ds/internal';
import type { NodeId, Rejection } from '@ds/transport';
import { type DropReason, NatsTransportError } from './errors.ts';
import type { ResolvedOptions } from './options.ts';

const MAX_TRACKED = 1_024;
const MAX_REPORTS = 100;
const MAX_REPORTS_PER_OUTAGE = 10;
/** A smaller packet fits any limit that occurs in practice. */
const MIN_SUSPECT_BYTES = 1_024;

/** Cause and remedy. Reasons without one also occur in normal operation, and are only counted. */
const EXPLANATIONS: Readonly<Record<DropReason, string | undefined>> = {
  malformed: 'it is not a packet of this transport; restrict who may publish to these subjects',
  'wrong-version': 'it has another protocol version; upgrade the older node',
  'wrong-key': 'it is forged or uses another key; give every node of the cluster the same key',
  'not-accepted': 'accept() rejected the node; allow it, or stop it',
  'duplicate-id': undefined,
  stale: undefined,
  replayed: 'it was received before; restrict who may publish to these subjects',
  gap: 'earlier packets were lost, so the session restarts; if this recurs, check the NATS logs',
  'bad-frame': 'its content is invalid; check that the node runs this transport',
  'too-deep': 'a message is nested too deeply; check that the node runs this transport',
  'too-large': 'a message exceeds maxMessageBytes; use the same limit on every node',
};

interface History {
  readonly reported: Set<string>;
  last?: NatsTransportError;
}

export class Problems {
  readonly #options: ResolvedOptions;
  readonly #counts = Object.fromEntries(
    Object.keys(EXPLANATIONS).map((reason) => [reason, 0]),
  ) as Record<DropReason, number>;
  readonly #peers = new Map<NodeId | undefined, History>();
  /** Peers whose last session ended before its largest packet had arrived. */
  readonly #interrupted = new Set<NodeId>();
  #server: History = { reported: new Set() };
  #minute = Number.NaN;
  #reports = 0;

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  counts(): Readonly<Record<DropReason, number>> {
    return { ...this.#counts };
  }

  /** The most likely reason why `peer` is disconnected. */
  with(peer: NodeId): NatsTransportError | undefined {
    const own = this.#peers.get(this.#options.self)?.last;
    const duplicate = own?.code === 'NATS_TRANSPORT_DUPLICATE_ID' ? own : undefined;
    return this.#server.last ?? this.#peers.get(peer)?.last ?? duplicate;
  }

  /** A new session also shows that the server, the permissions and this node's id work. */
  connected(peer: NodeId): void {
    this.serverConnected();
    this.#peers.delete(peer);
    this.#peers.delete(this.#options.self);
  }

  serverConnected(): void {
    this.#server = { reported: new Set() };
  }

  server(error: NatsTransportError): void {
    this.#server.last = error;
    // By message, so that a lost connection does not hide why reconnecting fails.
    const { reported } = this.#server;
    if (reported.has(error.message) || reported.size >= MAX_REPORTS_PER_OUTAGE) return;
    reported.add(error.message);
    invokeSafely('@ds/transport-nats: onProblem', this.#options.onProblem, error);
  }

  dropped(peer: NodeId | undefined, reason: DropReason): void {
    this.#counts[reason] += 1;
    const explanation = EXPLANATIONS[reason];
    if (explanation === undefined) return;
    this.#report(peer, reason, () => {
      const from = peer === undefined ? 'an invalid sender' : JSON.stringify(peer);
      const message = `dropped a packet from ${from}: ${explanation}`;
      return new NatsTransportError('NATS_TRANSPORT_REFUSED', message, { peer, reason });
    });
  }

  /** Records the end of a session. It is not reported, because `onPeer` does that. */
  lost(peer: NodeId, how: string): void {
    const message = `node ${JSON.stringify(peer)} ${how}; check that it runs and reaches NATS`;
    const error = new NatsTransportError('NATS_TRANSPORT_PEER_LOST', message, { peer });
    this.#historyOf(peer).last = error;
  }

  /**
   * Reports a likely `max_payload` limit on a server between the two nodes, such as the hub of a
   * leaf node. A hub enforces its limit by closing the leaf node's connection, and no client is
   * told why. The only sign is a session that ends before its largest packet is acknowledged. A
   * crash of the peer looks the same, so this is reported only for the second such session in a
   * row.
   * @param packetBytes the size of the session's largest packet, if that has not arrived
   */
  interrupted(peer: NodeId, packetBytes: number | undefined): void {
    const isRepeated = this.#interrupted.delete(peer);
    if (packetBytes === undefined || packetBytes < MIN_SUSPECT_BYTES) return;
    if (this.#interrupted.size < MAX_TRACKED) this.#interrupted.add(peer);
    if (!isRepeated) return;
    this.#report(peer, 'payload', () => {
      const message = `sessions with ${JSON.stringify(peer)} keep ending after their largest packet, now of ${packetBytes} bytes; a server between the nodes, such as the hub of a leaf node, probably has a lower max_payload, so set maxPayloadBytes to it`;
      return new NatsTransportError('NATS_TRANSPORT_SERVER_ERROR', message, { peer });
    });
  }

  duplicated(): void {
    const peer = this.#options.self;
    this.#report(peer, 'duplicate', () => {
      const message = `another running process has the node id ${JSON.stringify(peer)}; stop one of them, or give it another id`;
      return new NatsTransportError('NATS_TRANSPORT_DUPLICATE_ID', message, { peer });
    });
  }

  undecodable({ from: peer, channel, error: cause }: Rejection): void {
    this.#report(peer, `channel ${channel}`, () => {
      const message = `channel '${channel}' rejected a message from ${JSON.stringify(peer)}; check that both nodes run compatible versions`;
      return new NatsTransportError('NATS_TRANSPORT_UNDECODABLE', message, { peer, cause });
    });
  }

  #report(peer: NodeId | undefined, topic: string, create: () => NatsTransportError): void {
    const history = this.#historyOf(peer);
    if (history.reported.has(topic)) return;
    history.last = create();
    const minute = Math.floor(this.#options.clock.monotonic() / 60_000);
    if (minute !== this.#minute) [this.#minute, this.#reports] = [minute, 0];
    if (++this.#reports > MAX_REPORTS) return;
    history.reported.add(topic);
    invokeSafely('@ds/transport-nats: onProblem', this.#options.onProblem, history.last);
  }

  #historyOf(peer: NodeId | undefined): History {
    const history = this.#peers.getOrInsertComputed(peer, () => ({ reported: new Set() }));
    if (this.#peers.size > MAX_TRACKED) this.#peers.delete(this.#peers.keys().next().value);
    return history;
  }
}
