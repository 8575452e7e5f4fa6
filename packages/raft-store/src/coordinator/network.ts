/** Carries requests to the replicas of one store: by a function call if one is local, else in frames. */
import type { Clock } from '@ds/clock';
import { FailingPeers, pooledCopy } from '@ds/internal';
import { CallChannel, type CallChannelOptions, type CallFailure } from '@ds/internal/calls';
import type { Transport } from '@ds/transport';
import { zeroCopy } from '@ds/transport/internal';
import { utf8 } from '../format/codec.ts';
import {
  denied,
  PROTOCOL_VERSION,
  type Reply,
  type RequestKind,
  WIRE_FORMAT,
  type WireCall,
  type WireResult,
} from '../format/messages.ts';

export interface LocalReplica {
  readonly leader: string | undefined;
  handle(kind: RequestKind, body: Uint8Array, isFromMember: boolean): Promise<Reply>;
}

/** What a process knows about the replicas of a store. */
export interface Directory {
  /** The members with a replica of `shard`, best first. Empty for an unknown shard. */
  servers(shard: number): readonly string[];
  /** This process's replica, if it is serving. */
  local(shard: number): LocalReplica | undefined;
  /** A member in this process's zone that is up and has a replica of `shard`. */
  nearby?(shard: number): string | undefined;
  /** Asks for the latest placement, without waiting for it. */
  refresh(): void;
}

export interface Endpoint {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
  readonly storeId: string;
  /** On a client: the reason, while the members refuse its token. */
  readonly refusal?: (() => Error | undefined) | undefined;
  /** On a client: the `cause` for the error of a request that was denied with `reason`. */
  readonly causeOfDenial?: ((reason: string) => Error | undefined) | undefined;
}

export type Serve = (call: WireCall, from: string) => Promise<Reply>;

/** Longer than a replica waits for a quorum. */
const ATTEMPT_MS = 4_500;
/** As long as a client's transport keeps a silent connection. It doubles with each further timeout. */
const MIN_AVOIDED_MS = 15_000;
const MAX_AVOIDED_MS = 300_000;
/** A probe needs no quorum, so a member that works answers it within a round trip. */
const PROBE_MS = 1_500;
const MAX_PENDING = 16_384;

export function openChannel(
  { transport, clock, random, storeId }: Endpoint,
  serve: Serve | undefined,
): CallChannel<WireCall, WireResult> {
  const server: CallChannelOptions<WireCall, WireResult>['server'] = serve && {
    serve: (from, call) =>
      serve(call, from).then(({ status, leader, body }) => [call[0], status, leader, body]),
    substitute: ([id], error) => [id, 'uncertain', null, utf8(`${error ?? 'the caller is slow'}`)],
  };
  return new CallChannel({
    ...WIRE_FORMAT,
    // The leader copies each batch into its command anyway.
    ...(server && { decode: zeroCopy(WIRE_FORMAT.decode) }),
    transport,
    clock,
    random,
    name: `${storeId}/shards`,
    identity: { protocol: PROTOCOL_VERSION, cluster: storeId },
    client: { maxPending: MAX_PENDING, tickMs: 100, errorOf: (failure) => failure },
    ...(server && { server }),
  });
}

export class Network {
  readonly self: string;
  readonly directory: Directory;
  /** The largest request or reply. */
  readonly maxBytes: number;
  readonly causeOfDenial: Endpoint['causeOfDenial'];
  readonly #clock: Clock;
  readonly #channel: CallChannel<WireCall, WireResult>;
  readonly #connected: Set<string>;
  readonly #unsubscribe: () => void;
  readonly #isMember: boolean;
  readonly #refusal: Endpoint['refusal'];
  #lastId = 0;
  /**
   * By shard: the member that relays a client's requests. It changes only after a failure. With a
   * change at every request, the retries of one call could meet the same cut-off member every time.
   */
  readonly #relays = new Map<number, string>();
  /**
   * On a client, by member: the connections on which requests have timed out. The transport still
   * reports such a link as up, for a while if it is silent, and again and again if it drops only
   * large packets.
   */
  readonly #failing: FailingPeers;
  /** The members that have yet to answer the probes of `#probedMs`. */
  readonly #unanswered = new Set<string>();
  #probedMs = Number.NEGATIVE_INFINITY;

  /** @param serve given on a member, which answers the other members on the same channel */
  constructor(endpoint: Endpoint, directory: Directory, serve?: Serve) {
    const { transport, clock } = endpoint;
    this.self = transport.self;
    this.directory = directory;
    this.#clock = clock;
    this.#failing = new FailingPeers(clock, {
      minAvoidedMs: MIN_AVOIDED_MS,
      maxAvoidedMs: MAX_AVOIDED_MS,
    });
    this.#refusal = endpoint.refusal;
    this.causeOfDenial = endpoint.causeOfDenial;
    this.#isMember = serve !== undefined;
    this.#channel = openChannel(endpoint, serve);
    this.maxBytes = Math.min(this.#channel.room, 2 ** 20) - 256;
    this.#connected = new Set(transport.peers());
    this.#unsubscribe = transport.onPeer(({ kind, peer }) => {
      if (kind === 'up') this.#connected.add(peer);
      else this.#connected.delete(peer);
    });
  }

  /**
   * One attempt, which never rejects. A client reaches an unconnected or avoided member through
   * another.
   * @param signal abandons the attempt, whose outcome is then uncertain
   */
  async send(
    member: string,
    shard: number,
    kind: RequestKind,
    body: Uint8Array,
    isRelayed: boolean,
    signal?: AbortSignal,
  ): Promise<Reply> {
    const refusal = this.#refusal?.();
    if (refusal) return denied({ message: refusal.message });
    const isDirect = this.#isMember || this.#isUsable(member);
    const relay = isDirect ? undefined : this.#relayOf(shard);
    const call: WireCall = [
      ++this.#lastId,
      shard,
      kind,
      isRelayed || relay ? 'relay' : 'direct',
      body,
    ];
    const deadline = this.#clock.monotonic() + ATTEMPT_MS;
    try {
      const result = await this.#channel.call(relay ?? member, call, deadline, signal);
      if (result[1] === 'redirect' || result[1] === 'uncertain') this.#leave(shard, relay);
      // A member's channel is zero-copy, and parts of a reply may reach a user.
      const reply = this.#isMember ? pooledCopy(result[3]) : result[3];
      return { status: result[1], leader: result[2], body: reply };
    } catch (error) {
      if (!this.#isMember && this.#clock.monotonic() >= deadline)
        this.#failing.failed(relay ?? member);
      this.#leave(shard, relay);
      const { code, message, wasSent = true } = error as CallFailure;
      const isFinal = code === 'TRANSPORT_MESSAGE_TOO_LARGE';
      const status = isFinal ? 'rejected' : wasSent ? 'uncertain' : 'redirect';
      return { status, leader: null, body: utf8(message) };
    }
  }

  /**
   * On a client whose request is about to time out: finds out which other links are silent too, so
   * that the retries need not wait for each of them in turn.
   * @param probe the body of a `'describe'` request
   */
  probeLinks(shard: number, probe: Uint8Array): void {
    const nowMs = this.#clock.monotonic();
    if (this.#isMember || nowMs - this.#probedMs < ATTEMPT_MS) return;
    const usable = [...this.#connected].filter((member) => this.#isUsable(member));
    this.#probedMs = nowMs;
    for (const member of usable) {
      const answered = this.send(member, shard, 'describe', probe, false);
      this.#unanswered.add(member);
      void answered.then(() => this.#unanswered.delete(member));
    }
  }

  close(): void {
    this.#unsubscribe();
    this.#channel.close();
  }

  #isUsable(member: string): boolean {
    if (!this.#connected.has(member) || this.#failing.isAvoided(member)) return false;
    return !this.#unanswered.has(member) || this.#clock.monotonic() - this.#probedMs < PROBE_MS;
  }

  #relayOf(shard: number): string | undefined {
    const relay = this.#relays.get(shard);
    if (relay !== undefined && this.#isUsable(relay)) return relay;
    return this.#chooseRelay(shard, shard);
  }

  /** Moves on to the next member, unless another failed request has already done so. */
  #leave(shard: number, relay: string | undefined): void {
    if (relay === undefined || this.#relays.get(shard) !== relay) return;
    this.#chooseRelay(shard, [...this.#connected].indexOf(relay) + 1);
  }

  /** The first usable member from `index` on. An avoided one is the last resort. */
  #chooseRelay(shard: number, index: number): string | undefined {
    const connected = [...this.#connected];
    const ordered = connected.map((_, i) => connected[(index + i) % connected.length]!);
    const relay = ordered.find((member) => this.#isUsable(member)) ?? ordered[0];
    if (relay !== undefined) this.#relays.set(shard, relay);
    return relay;
  }
}
