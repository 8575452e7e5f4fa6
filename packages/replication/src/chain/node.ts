/**
 * One node of a chain: follows the view, relays the log, and proposes changes of the view.
 *
 * 1. A node relays only entries that it has synced, so each member's log is a prefix of its
 *    predecessor's, and an entry that the tail has synced is on every member: it is committed.
 * 2. A node accepts entries only from its predecessor in the latest view that it has read.
 * 3. After a removal, the tail commits nothing until the removed node's lease has expired.
 * 4. The tail promotes a joining node itself. It stops committing, waits until that node has synced
 *    its whole log, and then writes the view.
 *
 * Source: R. van Renesse and F. Schneider, "Chain Replication for Supporting High Throughput and
 * Availability", OSDI 2004.
 */
import type { Timer } from '@ds/clock';
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import type { Feed } from '../log/feed.ts';
import type { ReplicaLog } from '../log/replica-log.ts';
import { Shipping } from '../log/shipping.ts';
import { Authority, randomId, type StoredView } from './authority.ts';
import type { ChainRole } from './chain.ts';
import { Heartbeats } from './heartbeats.ts';
import { Lease } from './lease.ts';
import type { Settings } from './options.ts';
import { discard, evict, indexOf, type Member, promote, register, type View } from './view.ts';
import { Waiters } from './waiters.ts';

export class ChainNode {
  readonly settings: Settings;
  readonly log: ReplicaLog;
  readonly lease: Lease;
  readonly authority: Authority;
  readonly heartbeats: Heartbeats;
  readonly waiters: Waiters;
  readonly closing: AbortController = new AbortController();
  view: View | undefined;
  /** This process's place among the members, or -1. */
  index = -1;
  /** Changes when this process enters or leaves the chain, after which its log may be truncated. */
  tenure = 0;
  readonly #self: Member;
  readonly #shipping: Shipping;
  #feed: Feed | undefined;
  /** The tail's log position when it stopped committing in order to promote the joining node. */
  #handoverAt: number | undefined;
  /** The tail's log position at the previous tick. */
  #recentlyDurable = 0;
  #handoverTicks = 0;
  /** The consecutive ticks in which entries waited for the disk and none became durable. */
  #stalledTicks = 0;
  #committed = 0;
  #timer: Timer | undefined;
  #isRefreshing = false;
  #isStale = false;
  #authorityError: Error | undefined;

  constructor(settings: Settings, log: ReplicaLog) {
    const { self, transport, cluster, clock, random, name, tickMs } = settings;
    this.settings = settings;
    this.log = log;
    this.lease = new Lease(settings);
    this.waiters = new Waiters(clock);
    this.authority = new Authority(settings, log, this.closing.signal);
    const incarnation = randomId(random);
    this.#self = { id: self, replica: log.replicaId, incarnation, leaseMs: this.lease.realMs };
    this.heartbeats = new Heartbeats(
      settings,
      () => this.view,
      (epoch) => this.#heard(epoch),
    );
    this.#shipping = new Shipping({
      ...{ log, transport, cluster, clock, random, name },
      accepts: (from, epoch) => this.accepts(from, epoch),
      epoch: () => this.view?.epoch ?? 0,
      followsCommit: false,
      durableOnly: true,
      heartbeatIntervalMs: Math.min(100, tickMs),
      timeoutMs: settings.failureTimeoutMs,
    });
    log.onChange(() => this.#advance());
  }

  start(): void {
    this.#tick();
  }

  get role(): ChainRole {
    const { view, index, settings } = this;
    if (index >= 0) return index === 0 ? 'head' : this.isTail ? 'tail' : 'middle';
    const isListed = indexOf(view, settings.self) >= 0 || view?.standby.includes(settings.self);
    return view === undefined || isListed ? 'joining' : 'removed';
  }

  get isTail(): boolean {
    return this.index + 1 === this.view?.members.length;
  }

  /** Whether the view lets writes commit. */
  get isWritable(): boolean {
    return this.view?.revokedAt === 0 && this.view.members.length >= this.settings.minNodes;
  }

  /** Whether every committed entry is in this node's log. */
  get isLeased(): boolean {
    return this.index >= 0 && this.lease.isValid();
  }

  get error(): Error | undefined {
    const { view, settings } = this;
    if (
      view?.members.length === 1 &&
      indexOf(view, settings.self) === 0 &&
      this.hasLostData(view)
    ) {
      const message = `${settings.self} is the last member and has lost its data; restore its disk`;
      return new KvError('KV_CORRUPT', message);
    }
    return this.log.failure ?? this.#authorityError ?? this.#feed?.error ?? this.#shipping.error;
  }

  /** Whether this node is the tail that decides commits. */
  isCommitting(): boolean {
    return this.isTail && this.isWritable && this.#handoverAt === undefined;
  }

  accepts(from: NodeId, epoch: number): boolean {
    const { view } = this;
    this.#heard(epoch, false);
    if (epoch !== view?.epoch) return false;
    if (this.#isSelf(view.joining)) return from === view.members.at(-1)!.id;
    return this.index > 0 && from === view.members[this.index - 1]!.id;
  }

  /** Whether the view lists this node with another disk, or with entries that this disk lacks. */
  hasLostData(view: View): boolean {
    const index = indexOf(view, this.settings.self);
    const member = view.members[index];
    if (member === undefined || member.replica === '' || this.#isSelf(member)) return false;
    if (member.replica !== this.#self.replica) return true;
    return view.members.some(({ id }, at) => {
      const heartbeat = this.heartbeats.latest(id);
      if (heartbeat?.epoch !== view.epoch) return false;
      return (at < index ? heartbeat.committed : heartbeat.position) > this.log.last.position;
    });
  }

  /** Whether the joining node has everything that this tail or an earlier one may have committed. */
  hasCaughtUp(feed: Feed): boolean {
    const durable = Math.min(feed.durable, this.log.durable);
    return feed.state === 'streaming' && durable >= (this.#handoverAt ?? Number.POSITIVE_INFINITY);
  }

  /** The position that this node knows to be committed. */
  commitPosition(): number {
    if (this.isTail) return this.isCommitting() ? this.log.durable : 0;
    return this.#feed ? Math.min(this.#feed.committed, this.#feed.durable) : 0;
  }

  /** Reads the view and makes the changes that are due. Calls during a refresh repeat it. */
  async refresh(): Promise<void> {
    this.#isStale = true;
    if (this.#isRefreshing || this.log.failure) return;
    this.#isRefreshing = true;
    try {
      while (this.#isStale) {
        this.#isStale = false;
        let stored = await this.authority.read();
        while (stored) {
          this.#adopt(stored);
          const next = this.#propose(stored.view);
          if (next === undefined) break;
          stored = await this.authority.replace(next, stored.version);
        }
        this.#isStale ||= stored === undefined;
      }
      this.#authorityError = undefined;
    } catch (error) {
      if (this.closing.signal.aborted) return;
      this.#authorityError = error as Error;
      publish('error', { node: this.settings.self, error });
      this.waiters.check();
    } finally {
      this.#isRefreshing = false;
    }
  }

  /** Throws if no call can succeed on this node. */
  checkUsable(): void {
    this.closing.signal.throwIfAborted();
    if (this.log.failure) throw this.log.failure;
    if (this.view === undefined && (this.#authorityError as KvError)?.code === 'KV_REJECTED') {
      throw this.#authorityError;
    }
  }

  close(): void {
    this.closing.abort(new KvError('KV_CLOSED', 'the store is closed'));
    this.#timer?.cancel();
    this.heartbeats.close();
    this.#shipping.close();
    this.waiters.check();
  }

  #isSelf(member: Member | undefined): boolean {
    return member?.id === this.#self.id && member.incarnation === this.#self.incarnation;
  }

  #tick(): void {
    if (this.heartbeats.isClosed && !this.closing.signal.aborted) this.close();
    this.waiters.check();
    // A node whose disk has failed falls silent, and the others remove it.
    if (this.heartbeats.isClosed || this.log.failure) return;
    this.#timer = this.settings.clock.setTimer(this.settings.tickMs, () => this.#tick());
    this.heartbeats.tick();
    const { durable, last, ready } = this.log;
    const isWaiting = ready && durable === this.#recentlyDurable && durable < last.position;
    this.#stalledTicks = isWaiting ? this.#stalledTicks + 1 : 0;
    this.#sendHeartbeat();
    this.#recentlyDurable = durable;
    if (this.#handoverAt !== undefined) this.#handoverTicks += 1;
    this.#dropUncommitted().catch((error) => publish('error', { node: this.#self.id, error }));
    void this.refresh();
  }

  /** A truncated entry was never acknowledged, so a chain keeps no list of lost writes. */
  async #dropUncommitted(): Promise<void> {
    const { view, log } = this;
    if (view === undefined || log.history === undefined) return;
    if (this.index >= 0 && log.lostCount > 0) return log.clearLostWrites();
    // A first head that was removed before it shipped anything has a history of its own.
    const tail = this.heartbeats.latest(view.members.at(-1)!.id);
    if (indexOf(view, this.#self.id) >= 0 || log.committed > 0 || !log.ready) return;
    if (tail?.epoch === view.epoch && tail.position > 0 && tail.history !== log.history) {
      await log.truncate(0);
    }
  }

  /** A full or hung disk blocks every write, so the node falls silent and the others remove it. */
  #isStalled(): boolean {
    return this.#stalledTicks * this.settings.tickMs > this.settings.failureTimeoutMs;
  }

  #sendHeartbeat(): void {
    const { view, log } = this;
    if (view === undefined || this.#isStalled()) return;
    const isHolder = view.members[indexOf(view, this.#self.id)]?.replica === this.#self.replica;
    this.heartbeats.send({
      history: log.history ?? '',
      ...{ chain: view.chain, epoch: view.epoch, leased: this.isLeased },
      ...{ position: isHolder ? log.last.position : 0, committed: isHolder ? log.committed : 0 },
    });
  }

  #heard(epoch: number, isHeartbeat = true): void {
    if (epoch > (this.view?.epoch ?? 0)) void this.refresh();
    else if (isHeartbeat && !this.isLeased) {
      // The heartbeat may complete this node's registration, or name a node to forward reads to.
      if (!this.#isRefreshing && this.#propose(this.view!)) void this.refresh();
      this.waiters.check();
    }
  }

  #adopt({ view, startedAt }: StoredView): void {
    this.closing.signal.throwIfAborted();
    const known = Math.max(this.view?.epoch ?? 0, this.log.last.epoch);
    if (view.epoch < known) {
      const message = `the authority went back from epoch ${known} to ${view.epoch}; restore its latest state`;
      throw new KvError('KV_REJECTED', message);
    }
    this.lease.renew(view, startedAt);
    if (view.epoch !== this.view?.epoch) this.#enter(view);
    this.waiters.check();
  }

  #enter(view: View): void {
    const index = view.members.findIndex((member) => this.#isSelf(member));
    if (index < 0 !== this.index < 0) this.tenure += 1;
    this.view = view;
    this.index = index;
    this.#handoverAt = undefined;
    this.#handoverTicks = 0;
    this.#feed?.stop();
    this.#feed = undefined;
    this.heartbeats.track(view);
    this.#sendHeartbeat();
    if (index === 0 && this.log.last.epoch < view.epoch) this.log.startEpoch(view.epoch);
    const successor = index < 0 ? undefined : (view.members[index + 1] ?? view.joining);
    if (successor) {
      this.#feed = this.#shipping.feed(successor.id, view.epoch, {
        onProgress: () => this.#advance(),
        onFenced: () => void this.refresh(),
      });
    }
    this.#advance();
    const { epoch, members } = view;
    const nodes = members.map(({ id }) => id);
    publish('chain-view', { node: this.#self.id, role: this.role, epoch, nodes });
  }

  #advance(): void {
    const { log, view } = this;
    if (this.closing.signal.aborted) return;
    if (this.index >= 0 && !log.failure) {
      const position = this.commitPosition();
      if (position > log.committed) log.commit(position);
    }
    const feed = this.#feed;
    if (this.isTail && view?.revokedAt === 0 && feed?.state === 'streaming') {
      if (feed.durable >= this.#recentlyDurable) this.#handoverAt ??= log.last.position;
      if (!this.#isRefreshing && this.hasCaughtUp(feed)) void this.refresh();
    }
    if (log.committed === this.#committed && !log.failure) return;
    this.#committed = log.committed;
    this.waiters.check();
  }

  /** The next view, if this node has a reason to change `view`. */
  #propose(view: View): View | undefined {
    const { self, minNodes, failureTimeoutMs } = this.settings;
    const { heartbeats } = this;
    if (view.revokedAt > 0 && this.lease.hasWaitedOut()) {
      return { ...view, revokedAt: 0, revokedMs: 0 };
    }
    const member = view.members[indexOf(view, self)];
    if (member === undefined) {
      if (this.#isStalled()) return undefined;
      const isFree = (view.joining?.id ?? self) === self && !this.#isSelf(view.joining);
      return isFree && view.standby.includes(self) ? { ...view, joining: this.#self } : undefined;
    }
    if (this.hasLostData(view)) return discard(view, self);
    if (this.index < 0) {
      // The other members' heartbeats reveal a disk that was restored from a backup.
      const isChecked = view.members.every(
        ({ id }) => id === self || heartbeats.latest(id)?.epoch === view.epoch,
      );
      if (isChecked || member.replica === '') return register(view, this.#self);
    }
    // A node with heartbeats from few members may be the faulty one, so it waits longer.
    const heard = view.members.filter(({ id }) => heartbeats.silenceMs(id) <= failureTimeoutMs);
    const silenceLimitMs = failureTimeoutMs * (2 * heard.length < view.members.length ? 2 : 1);
    const hasFailed = (id: NodeId): boolean => heartbeats.silenceMs(id) > silenceLimitMs;
    const { joining } = view;
    const isStuck = this.#handoverTicks * this.settings.tickMs > failureTimeoutMs;
    if (joining && (hasFailed(joining.id) || isStuck)) return { ...view, joining: undefined };
    if (joining && this.isTail && this.#feed && this.hasCaughtUp(this.#feed)) {
      return promote(view, joining, minNodes);
    }
    return evict(view, hasFailed, minNodes);
  }
}
