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
 * 5. A restarted member compares its log with the other nodes' before it takes its place again, and
 *    removes itself if its disk was replaced or restored.
 *
 * Invariant: a node serves linearizable reads only while its log holds every committed entry.
 *
 * Source: R. van Renesse and F. Schneider, "Chain Replication for Supporting High Throughput and
 * Availability", OSDI 2004.
 */

import type { Timer } from '@ds/clock';
import { Waiters } from '@ds/internal';
import { KvError } from '@ds/kv';
import { compareBytes } from '@ds/storage/internal';
import type { NodeId } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import { compareLogs } from '../log/epochs.ts';
import type { Feed } from '../log/feed.ts';
import type { ReplicaLog } from '../log/replica-log.ts';
import { Shipping } from '../log/shipping.ts';
import { Authority, randomId, type StoredView } from './authority.ts';
import type { ChainRole } from './chain.ts';
import { Heartbeats } from './heartbeats.ts';
import { Lease } from './lease.ts';
import type { Settings } from './options.ts';
import { lostMembers } from './problems.ts';
import {
  decodeNodes,
  discard,
  encodeNodes,
  evict,
  indexOf,
  type Member,
  nodesOf,
  promote,
  register,
  type View,
} from './view.ts';

/**
 * The epoch table is normally trimmed only when all nodes are present. Once it is this many times
 * the size at which trimming is due, it is trimmed regardless.
 */
const MAX_EPOCH_LOAD = 2;
/**
 * For trimming the epoch table, a peer counts as present if its log is at most this many epochs
 * behind. Some slack is needed because one restart takes several epochs.
 */
const RECENT_EPOCHS = 8;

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
  generation = 0;
  readonly self: Member;
  readonly #shipping: Shipping;
  #feed: Feed | undefined;
  /** The epoch since which this process has been a member, or 0. */
  #memberSince = 0;
  /** Whether it became one by a restart, rather than by catching up with the tail. */
  #hasRestarted = false;
  /**
   * Whether this node has rejected the authority's view since it last entered one. It may then have
   * missed views, so it cannot claim to have been a member throughout.
   */
  #hasGap = false;
  /**
   * Set on the tail when it stops committing in order to hand that role to the joining node: the
   * log position that the joining node must sync first.
   */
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
    const { self, clock, random, tickMs } = settings;
    this.settings = settings;
    this.log = log;
    this.lease = new Lease(settings);
    this.waiters = new Waiters(clock);
    this.authority = new Authority(settings, log, this);
    const incarnation = randomId(random);
    this.self = { id: self, replica: log.replicaId, incarnation, leaseMs: this.lease.realMs };
    this.heartbeats = new Heartbeats(settings, {
      current: () => ({ chain: this.authority.chain, epoch: this.view?.epoch ?? 0 }),
      heard: (epoch) => {
        this.authority.noteEpoch(epoch);
        this.#heard(epoch);
      },
    });
    this.#shipping = new Shipping({
      ...settings,
      log,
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
    return this.holdsData() && this.lease.isValid();
  }

  /** The latest epoch of this node's view or log, and the nodes of that view. */
  get knownEpoch(): number {
    return Math.max(this.view?.epoch ?? 0, this.log.last.epoch);
  }

  get knownNodes(): readonly NodeId[] {
    const { view, log, settings } = this;
    if (view) return nodesOf(view);
    return log.meta ? decodeNodes(log.meta) : settings.nodes;
  }

  get isLastMemberLost(): boolean {
    return this.view?.members.length === 1 && this.hasLostData(this.view);
  }

  get error(): Error | undefined {
    const lost = this.isLastMemberLost ? lostMembers(this) : undefined;
    if (lost) return new KvError('KV_CORRUPT', `${lost.message}; ${lost.remedy}`);
    return this.log.failure ?? this.#authorityError ?? this.#feed?.error ?? this.#shipping.error;
  }

  /**
   * Whether this node is a member whose log is known to be complete, so that it may report a key as
   * absent.
   *
   * - A node that joined by catching up with the tail is complete.
   * - In a new chain, a node is complete once the first entry has reached every member.
   * - A restarted node may have been restored from a backup that lacks its last entries. Unless it
   *   is the head, it is complete only once an entry from after its restart has committed.
   */
  holdsData(): boolean {
    const { log, index } = this;
    if (index < 0) return false;
    if (!this.#hasRestarted) return true;
    return log.committed > 0 && (index === 0 || log.idAt(log.committed).epoch >= this.#memberSince);
  }

  isFull(id: NodeId): boolean {
    return id === this.settings.self ? this.log.isFull : this.heartbeats.isFull(id);
  }

  /**
   * Whether it is certain that an entry of `epoch` which the chain lacks was never acknowledged.
   * That is so if some process has been a member continuously since that epoch: an acknowledged
   * entry would be in its log, and no restore can have replaced that log.
   */
  isUnacknowledged(epoch: number): boolean {
    return (this.view?.members ?? []).some(({ id }) => {
      const since = this.heartbeats.latest(id)?.disk.memberSince ?? 0;
      return since > 0 && since <= epoch;
    });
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
    if (member.replica !== this.self.replica) return true;
    const { last } = this.log;
    return nodesOf(view).some((id) => {
      const heartbeat = this.heartbeats.latest(id);
      if (heartbeat?.epoch !== view.epoch) return false;
      // Look for proof that this disk once had more entries. A successor receives only entries that
      // this node has synced, so its whole log is proof. Other nodes may hold entries that never
      // got here, so only their committed ones are.
      const { position, disk } = heartbeat;
      const isSuccessor = indexOf(view, id) > index && position > 0;
      return compareLogs(isSuccessor ? disk.last : disk.commit, last) > 0;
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
      if (this.authority.rejection) this.#distrust(this.authority.rejection.view);
      publish('error', { node: this.settings.self, error });
      this.waiters.check();
    } finally {
      this.#isRefreshing = false;
    }
  }

  checkOpen(): void {
    this.closing.signal.throwIfAborted();
    if (this.log.failure) throw this.log.failure;
  }

  /** Throws if no read or write can succeed on this node. */
  checkUsable(): void {
    this.checkOpen();
    if (this.view === undefined && (this.#authorityError as KvError)?.code === 'KV_REJECTED') {
      throw this.#authorityError;
    }
  }

  leave(): void {
    this.generation += 1;
    this.view = undefined;
    this.index = -1;
    this.#memberSince = 0;
    this.#feed?.stop();
    this.#feed = undefined;
    this.lease.expire();
    this.heartbeats.track([]);
  }

  close(): void {
    this.closing.abort(new KvError('KV_CLOSED', 'the store is closed'));
    this.#timer?.cancel();
    this.heartbeats.close();
    this.#shipping.close();
    this.waiters.check();
    this.waiters.close(this.closing.signal.reason);
  }

  #isSelf(member: Member | undefined): boolean {
    return member?.id === this.self.id && member.incarnation === this.self.incarnation;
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
    this.#tidyLog().catch((error) => publish('error', { node: this.self.id, error }));
    void this.refresh();
  }

  /**
   * Whether to trim the epoch table now. A node whose log ends before the trimmed part would need a
   * snapshot, so trimming waits for lagging nodes until the table is far too large.
   */
  #mayTrimEpochs(view: View): boolean {
    const { log, heartbeats, settings } = this;
    const peers = nodesOf(view)
      .filter((id) => id !== settings.self)
      .map((id) => heartbeats.latest(id));
    if (!this.isLeased) return false;
    const isCurrent = peers.every(
      (peer) => (peer?.disk.last.epoch ?? 0) >= log.last.epoch - RECENT_EPOCHS,
    );
    return isCurrent || log.epochLoad >= MAX_EPOCH_LOAD;
  }

  async #tidyLog(): Promise<void> {
    const { view, log } = this;
    if (view === undefined || log.history === undefined) return;
    if (log.epochLoad >= 1 && this.#mayTrimEpochs(view)) return log.trimEpochs();
    // The first head of a new chain may have been removed before it shipped anything. Its log then
    // starts with an entry that no other node has, and must be emptied before it can rejoin.
    const tail = this.heartbeats.latest(view.members.at(-1)!.id);
    if (indexOf(view, this.self.id) >= 0 || log.committed > 0 || !log.ready) return;
    if (tail?.epoch === view.epoch && tail.position > 0 && tail.history !== log.history) {
      await log.truncate(0);
    }
  }

  /**
   * Whether the disk has synced nothing for `failureTimeoutMs`. That blocks every write of the
   * chain, so the node then stops its heartbeats, and the others remove it.
   */
  #isHung(): boolean {
    return (
      !this.log.isFull && this.#stalledTicks * this.settings.tickMs > this.settings.failureTimeoutMs
    );
  }

  #sendHeartbeat(): void {
    const { view, log } = this;
    const { chain, rejection } = this.authority;
    if (chain === undefined || (view === undefined && !rejection) || this.#isHung()) return;
    const isHolder = view?.members[indexOf(view, this.self.id)]?.replica === this.self.replica;
    this.heartbeats.send({
      history: log.history ?? '',
      chain,
      epoch: view?.epoch ?? 0,
      leased: this.isLeased,
      position: isHolder ? log.last.position : 0,
      committed: isHolder ? log.committed : 0,
      disk: {
        last: log.last,
        commit: log.idAt(log.committed),
        memberSince: this.#memberSince,
        isFull: log.isFull,
      },
    });
  }

  /** Stops reading, and shows the nodes of a rejected view what this node knows. */
  #distrust(rejected: View | undefined): void {
    this.#hasGap = true;
    this.lease.expire();
    this.heartbeats.track([...this.knownNodes, ...(rejected ? nodesOf(rejected) : [])]);
  }

  #heard(epoch: number, isHeartbeat = true): void {
    // A rejected authority is read again at the next tick, not for every message.
    if (epoch > (this.view?.epoch ?? 0) && !this.authority.rejection) void this.refresh();
    else if (isHeartbeat && this.view && !this.isLeased) {
      // The heartbeat may be the last one that this restarted node needs to take its place in the
      // view again. It may also reveal a leased member to which waiting reads can be forwarded.
      if (!this.#isRefreshing && !this.authority.rejection && this.#propose(this.view))
        void this.refresh();
      this.waiters.check();
    }
  }

  #adopt({ view, startedAt }: StoredView): void {
    this.closing.signal.throwIfAborted();
    this.lease.renew(view, startedAt);
    if (view.epoch !== this.view?.epoch) this.#enter(view);
    this.waiters.check();
  }

  #enter(view: View): void {
    const index = view.members.findIndex((member) => this.#isSelf(member));
    if (index < 0 !== this.index < 0) {
      this.generation += 1;
      this.#memberSince = index < 0 ? 0 : view.epoch;
      this.#hasRestarted = !this.#isSelf(this.view?.joining);
    }
    if (this.#hasGap && index >= 0) this.#memberSince = view.epoch;
    this.#hasGap = false;
    this.view = view;
    this.index = index;
    this.#handoverAt = undefined;
    this.#handoverTicks = 0;
    this.#feed?.stop();
    this.#feed = undefined;
    this.heartbeats.track(nodesOf(view));
    this.#sendHeartbeat();
    if (index === 0 && this.log.last.epoch < view.epoch) {
      const [nodes, logged] = [encodeNodes(view), this.log.meta];
      this.log.startEpoch(
        view.epoch,
        logged && compareBytes(nodes, logged) === 0 ? undefined : nodes,
      );
    }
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
    publish('chain-view', { node: this.self.id, role: this.role, epoch, nodes });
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
      // The log may have been truncated since the last tick, while this node itself was joining.
      const target = Math.min(this.#recentlyDurable, log.durable);
      if (feed.durable >= target) this.#handoverAt ??= log.last.position;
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
      if (this.#isHung() || this.log.isFull) return undefined;
      const isFree = (view.joining?.id ?? self) === self && !this.#isSelf(view.joining);
      return isFree && view.standby.includes(self) ? { ...view, joining: this.self } : undefined;
    }
    if (this.hasLostData(view)) return discard(view, self);
    if (this.index < 0 && (member.replica === '' || this.#hasCompared(view))) {
      return register(view, this.self);
    }
    if (this.isWrongBootstrap(view)) return undefined;
    // If this node hears from fewer than half of the members, it may itself be the one that is cut
    // off. It then waits twice as long before it removes the others.
    const heard = view.members.filter(({ id }) => heartbeats.silenceMs(id) <= failureTimeoutMs);
    const silenceLimitMs = failureTimeoutMs * (2 * heard.length < view.members.length ? 2 : 1);
    const hasFailed = (id: NodeId): boolean => heartbeats.silenceMs(id) > silenceLimitMs;
    const { joining } = view;
    const isStuck = this.#handoverTicks * this.settings.tickMs > failureTimeoutMs;
    const isUnfit = (id: NodeId): boolean => hasFailed(id) || this.isFull(id);
    if (joining && (isUnfit(joining.id) || isStuck)) return { ...view, joining: undefined };
    if (joining && this.isTail && this.#feed && this.hasCaughtUp(this.#feed)) {
      return promote(view, joining, minNodes);
    }
    // Remove members with a full disk only if `minNodes` members remain. Otherwise remove only the
    // silent ones: a full member still serves reads and deletes, and the standby node that would
    // replace it may turn out to be full too.
    const fit = evict(view, isUnfit, minNodes);
    return fit && fit.members.length >= minNodes ? fit : evict(view, hasFailed, minNodes);
  }

  /** Whether this node is starting a new chain whose nodes already serve another one. */
  isWrongBootstrap(view: View): boolean {
    return this.log.isDisposable && view.members.some(({ id }) => this.heartbeats.foreign.has(id));
  }

  /** Whether the heartbeats that could reveal a restored disk have arrived. */
  #hasCompared(view: View): boolean {
    const { heartbeats, settings } = this;
    const isHeard = (id: NodeId): boolean => heartbeats.latest(id)?.epoch === view.epoch;
    const others = view.members.map(({ id }) => id).filter((id) => id !== settings.self);
    if (!others.every(isHeard)) return false;
    // If all other members have restarted too, all may have been restored from backups. A standby
    // node may then be the only one with later entries, so wait for those nodes as well.
    if (others.some((id) => heartbeats.latest(id)!.disk.memberSince !== 0)) return true;
    return view.standby.every(
      (id) => isHeard(id) || heartbeats.silenceMs(id) > settings.failureTimeoutMs,
    );
  }
}
