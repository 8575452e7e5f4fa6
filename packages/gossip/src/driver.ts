/** Connects the core to a transport and a clock, and implements the public interface. */
import type { Timer } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  flag,
  invokeSafely,
  orAborted,
  signal,
  text,
} from '@ds/internal';
import { type Channel, copyPlain, type NodeId, type Unsubscribe } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { MAX_QUEUED_BROADCASTS } from './broadcast.ts';
import { memberChanged, problemFound } from './diagnostics.ts';
import { GossipError, type GossipErrorCode } from './errors.ts';
import type { Broadcast, Gossip, GossipStatus, Member, MemberChange } from './gossip.ts';
import { isLive, type MemberRecord, type Metadata } from './member-record.ts';
import { decodeMessage, type Message, measurePayload } from './messages.ts';
import {
  encodeMetadata,
  type GossipOptions,
  type ResolvedOptions,
  resolveOptions,
} from './options.ts';
import { type Effect, GossipCore } from './swim.ts';

const PROBLEM_INTERVAL_MS = 60_000;

type Subscriptions<Event> = Set<(event: Event) => unknown>;

/**
 * Starts a node, and resolves without waiting for the seeds, which are retried until they answer.
 * Subscribe in the same tick to see every change.
 *
 * @throws {TypeError | RangeError} for invalid options.
 * @example
 * ```ts
 * await using gossip = await openGossip({ cluster: 'shop', transport, seeds: ['a', 'b'] });
 * gossip.onChange(({ member }) => console.log(member.id, 'is', member.state));
 * ```
 */
export async function openGossip(options: GossipOptions): Promise<Gossip> {
  return new GossipDriver(resolveOptions(options));
}

export class GossipDriver implements Gossip {
  readonly self: NodeId;
  readonly #options: ResolvedOptions;
  readonly #core: GossipCore;
  readonly #channel: Channel<Message>;
  readonly #unsubscribe: Unsubscribe;
  readonly #changeListeners: Subscriptions<MemberChange> = new Set();
  readonly #broadcastListeners: Subscriptions<Broadcast> = new Set();
  /** The peers whose address came from gossip, and which it may therefore remove. */
  readonly #dialled = new Set<NodeId>();
  readonly #reportedAt = new Map<GossipErrorCode, number>();
  readonly #counts = { sent: 0, received: 0, rejected: 0 };
  #onClosed = (): void => {};
  readonly #closed = new Promise<void>((resolve) => {
    this.#onClosed = resolve;
  });
  #lastProblem: GossipError | undefined;
  #timer: Timer | undefined;
  #timerAt = Infinity;

  constructor(options: ResolvedOptions) {
    const { transport, clock } = options;
    this.self = options.self;
    this.#options = options;
    this.#core = new GossipCore(options.clock.monotonic(), options);
    this.#channel = transport.channel(options.name, (plain) => this.#decode(plain));
    try {
      // The transport does not dial itself, so this call only validates the advertised address.
      if (options.address !== null) transport.setPeer?.(this.self, options.address);
      for (const [id, address] of options.seedAddresses) transport.setPeer?.(id, address);
    } catch (error) {
      this.#channel.close();
      throw error;
    }
    this.#channel.onMessage((from, message) => {
      this.#counts.received += 1;
      this.#core.receive(clock.monotonic(), from, message);
      this.#flush();
    });
    this.#unsubscribe = transport.onPeer(({ kind, peer }) => {
      if (kind === 'up') this.#core.connected(peer);
      else if (this.#core.table.records.get(peer)?.state === 'left') this.#release(peer);
      this.#flush();
    });
    this.#schedule();
  }

  members(options?: { readonly all?: boolean }): Member[] {
    const { all = false } = checkOptions('members', options, { all: flag });
    return this.#records()
      .filter((record) => all || isLive(record))
      .sort((a, b) => (a.id < b.id ? -1 : 1))
      .map(toMember);
  }

  readonly isAlive = (id: NodeId): boolean => {
    argument('isAlive: the id', id, text);
    return isLive(id === this.self ? this.#core.self : this.#core.table.records.get(id));
  };

  onChange(listener: (change: MemberChange) => unknown): Unsubscribe {
    return subscribe(this.#changeListeners, listener);
  }

  onBroadcast(listener: (broadcast: Broadcast) => unknown): Unsubscribe {
    return subscribe(this.#broadcastListeners, listener);
  }

  setMetadata(metadata: Metadata): void {
    this.#checkRunning();
    this.#core.setMetadata(encodeMetadata(metadata));
    this.#schedule(true);
  }

  broadcast(payload: unknown): void {
    this.#checkRunning();
    // Checked on its own first, so that an error gives a path within the caller's value.
    measurePlain(payload);
    measurePayload(payload);
    if (!this.#core.broadcast(copyPlain(payload))) {
      throw new GossipError(
        'GOSSIP_QUEUE_FULL',
        `${MAX_QUEUED_BROADCASTS} of this node's broadcasts are waiting to be sent; retry later, or broadcast less often`,
      );
    }
    this.#schedule();
  }

  async leave(options?: { readonly signal?: AbortSignal }): Promise<void> {
    const checked = checkOptions('leave', options, { signal });
    checked.signal?.throwIfAborted();
    if (this.#channel.isClosed()) return this.close();
    this.#core.leave(this.#options.transport.peers());
    this.#schedule(true);
    await orAborted(this.#closed, checked.signal);
  }

  status(): GossipStatus {
    const core = this.#core;
    const members = { alive: 0, suspect: 0, dead: 0, left: 0 };
    for (const { state } of this.#records()) members[state] += 1;
    return {
      self: this.self,
      state: this.#state(),
      members,
      healthMultiplier: core.prober.healthMultiplier,
      queuedUpdates: core.updates.size,
      queuedBroadcasts: core.broadcasts.size,
      ...this.#counts,
      ...core.counts,
      lastProblem: this.#lastProblem,
    };
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    this.#unsubscribe();
    this.#channel.close();
    this.#onClosed();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #records(): MemberRecord[] {
    return [this.#core.self, ...this.#core.table.records.values()];
  }

  #state(): GossipStatus['state'] {
    if (this.#channel.isClosed()) return 'closed';
    return this.#core.self.state === 'left' ? 'leaving' : 'running';
  }

  #checkRunning(): void {
    const state = this.#state();
    if (state === 'running') return;
    throw new GossipError('GOSSIP_CLOSED', `this node is ${state}; call openGossip to join again`);
  }

  #decode(plain: unknown): Message {
    try {
      return decodeMessage(this.#options.cluster, plain);
    } catch (error) {
      this.#counts.rejected += 1;
      this.#report(error as GossipError);
      throw error;
    }
  }

  #flush(): void {
    for (const effect of this.#core.drain()) {
      // A listener may have closed this node or its transport.
      if (!this.#channel.isClosed()) this.#perform(effect);
    }
    if (this.#channel.isClosed() || this.#core.hasLeft) void this.close();
    else this.#schedule();
  }

  /** Public methods leave their effects to the timer, so listeners never run inside them. */
  #schedule(immediately = false): void {
    const { clock } = this.#options;
    const now = clock.monotonic();
    const at = immediately ? now : Math.max(now, this.#core.deadline());
    if (at >= this.#timerAt) return;
    this.#timer?.cancel();
    this.#timerAt = at;
    // Rounded up, so that a rounding error cannot fire the timer just before the deadline.
    this.#timer = clock.setTimer(Math.ceil(at - now), () => {
      this.#timerAt = Infinity;
      this.#core.tick(clock.monotonic());
      this.#flush();
    });
  }

  #perform(effect: Effect): void {
    if (effect.type === 'send') {
      // A saturated or unreachable peer is a lost message, which the protocol tolerates.
      if (this.#channel.send(effect.to, effect.message) === 'queued') this.#counts.sent += 1;
    } else if (effect.type === 'deliver') {
      const { origin, payload } = effect.broadcast;
      // Copied, because the original is still queued for forwarding.
      notify(this.#broadcastListeners, { from: origin, payload: copyPlain(payload) });
    } else if (effect.type === 'change') {
      const { record, previous } = effect;
      if (record.id !== this.self) this.#dial(record);
      const change = { member: toMember(record), previous: previous && toMember(previous) };
      memberChanged.publish({ self: this.self, ...change });
      notify(this.#changeListeners, change);
    } else if (effect.type === 'table-full') {
      const message = `member ${JSON.stringify(effect.id)} was ignored because ${this.#options.settings.maxMembers} members are live; raise maxMembers on all nodes`;
      this.#report(new GossipError('GOSSIP_TOO_MANY_MEMBERS', message));
    } else {
      this.#release(effect.id);
    }
  }

  #release(id: NodeId): void {
    const { transport, seeds } = this.#options;
    if (this.#dialled.delete(id) && !seeds.includes(id)) transport.removePeer?.(id);
  }

  #dial(record: MemberRecord): void {
    const { transport, seedAddresses } = this.#options;
    const { id } = record;
    if (record.state === 'left' && !seedAddresses.has(id)) {
      // An open connection may carry other channels, so it is released when it goes down.
      if (this.#dialled.has(id) && ![...transport.peers()].includes(id)) this.#release(id);
      return;
    }
    // A seed that is down is expected back at its configured address.
    const address = isLive(record) ? record.address : (seedAddresses.get(id) ?? record.address);
    if (address === null) return;
    try {
      transport.setPeer?.(id, address);
      this.#dialled.add(id);
    } catch (cause) {
      const message = `the transport cannot dial member ${JSON.stringify(id)} at ${JSON.stringify(address)}; correct that member's address option`;
      this.#report(new GossipError('GOSSIP_INVALID_ADDRESS', message, { cause }));
    }
  }

  #report(problem: GossipError): void {
    this.#lastProblem = problem;
    problemFound.publish({ self: this.self, problem });
    const now = this.#options.clock.monotonic();
    if (now - (this.#reportedAt.get(problem.code) ?? -Infinity) < PROBLEM_INTERVAL_MS) return;
    this.#reportedAt.set(problem.code, now);
    invokeSafely('@ds/gossip: onProblem', this.#options.onProblem, problem);
  }
}

function toMember({ id, state, incarnation, address, metadata }: MemberRecord): Member {
  return { id, state, incarnation, address: address ?? undefined, metadata: JSON.parse(metadata) };
}

function subscribe<Event>(
  all: Subscriptions<Event>,
  listener: (event: Event) => unknown,
): Unsubscribe {
  argument('a listener', listener, callable);
  // Wrapped so that adding the same function twice creates two subscriptions.
  const subscription = (event: Event): unknown => listener(event);
  all.add(subscription);
  return () => void all.delete(subscription);
}

function notify<Event>(all: Subscriptions<Event>, event: Event): void {
  for (const listener of [...all]) {
    if (all.has(listener)) invokeSafely('@ds/gossip: a listener', listener, event);
  }
}
