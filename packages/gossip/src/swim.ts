/**
 * The protocol as a deterministic state machine: no I/O, no timers, no clock.
 *
 * It implements SWIM (Das, Gupta and Motivala, 2002) with Lifeguard (Dadgar, Phillips and Currey,
 * 2018). The caller passes in messages and monotonic time, calls `tick` at `deadline()`, and
 * carries out the effects that `drain` returns.
 *
 * Invariants: a member's record only ever grows in the order of `supersedes`; only a member raises
 * its own incarnation; a rumor is queued only when it is new, so every rumor dies out.
 */

import type { NodeId } from '@ds/transport';
import { Broadcasts } from './broadcast.ts';
import { Prober } from './failure-detector.ts';
import { isLive, type MemberRecord, recordBytes, supersedes } from './member-record.ts';
import { MemberTable } from './member-table.ts';
import {
  type Body,
  type BroadcastRecord,
  type Message,
  PIGGYBACK_BYTES,
  PROTOCOL_VERSION,
  SYNC_PAGE_BYTES,
} from './messages.ts';
import { RumorQueue } from './rumor-queue.ts';
import { type GossipSettings, retransmitLimit, suspicionMs, syncDelayMs } from './settings.ts';
import { Suspicion } from './suspicion.ts';

/** The recent tombstones that may be kept in excess of `maxMembers`. */
const MAX_EXTRA_TOMBSTONES = 4_096;

export interface CoreOptions {
  readonly cluster: string;
  readonly self: NodeId;
  readonly address: string | null;
  readonly metadata: string;
  readonly seeds: readonly NodeId[];
  readonly settings: GossipSettings;
  readonly random: () => number;
}

export type Effect =
  | { readonly type: 'send'; readonly to: NodeId; readonly message: Message }
  | {
      readonly type: 'change';
      readonly record: MemberRecord;
      readonly previous: MemberRecord | undefined;
    }
  | { readonly type: 'forget'; readonly id: NodeId }
  | { readonly type: 'table-full'; readonly id: NodeId }
  | { readonly type: 'deliver'; readonly broadcast: BroadcastRecord };

export class GossipCore {
  readonly table: MemberTable;
  readonly prober: Prober;
  readonly updates: RumorQueue<NodeId, MemberRecord> = new RumorQueue();
  readonly broadcasts: Broadcasts = new Broadcasts();
  readonly counts = { refutations: 0, droppedMembers: 0, droppedBroadcasts: 0 };
  readonly #options: CoreOptions;
  readonly #settings: GossipSettings;
  readonly #suspicions = new Map<NodeId, Suspicion>();
  #self: MemberRecord;
  #effects: Effect[] = [];
  #gossipAt: number;
  #syncAt: number;
  #reconnectAt: number;
  /** The earliest time of the next state exchange with a sender that is not a live member. */
  #strangerSyncAt: number;

  constructor(now: number, options: CoreOptions) {
    const { self: id, address, metadata, settings, random } = options;
    this.#options = options;
    this.#settings = settings;
    const boot = Math.floor(random() * 2 ** 48);
    this.#self = { id, incarnation: 0, boot, state: 'alive', address, metadata, accuser: null };
    this.table = new MemberTable(random);
    this.prober = new Prober(now, settings, this.table, (to, body) => this.#send(to, body));
    this.#gossipAt = this.#reconnectAt = this.#strangerSyncAt = now;
    this.#syncAt = now + random() * settings.syncIntervalMs;
  }

  get self(): MemberRecord {
    return this.#self;
  }

  /** Whether this node has left and has finished announcing it. */
  get hasLeft(): boolean {
    const { id, state } = this.#self;
    return state === 'left' && (this.table.liveCount === 0 || !this.updates.has(id));
  }

  /** The time of the next `tick`, which may be in the past. Any other call can change it. */
  deadline(): number {
    let at = Math.min(this.prober.deadline(), this.#syncAt, this.#reconnectAt);
    for (const { expiresAt } of this.#suspicions.values()) at = Math.min(at, expiresAt);
    return this.#hasRumors() ? Math.min(at, this.#gossipAt) : at;
  }

  drain(): Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  tick(now: number): void {
    const { fanout, gossipIntervalMs, probeIntervalMs, reconnectIntervalMs } = this.#settings;
    const silent = this.prober.tick(now);
    if (silent !== undefined)
      this.#merge(now, { ...silent, state: 'suspect', accuser: this.#self.id });
    for (const [id, { expiresAt }] of this.#suspicions) {
      if (now < expiresAt) continue;
      this.#merge(now, { ...this.table.records.get(id)!, state: 'dead', accuser: null });
    }
    if (now >= this.#reconnectAt) {
      const isAlone = this.table.liveCount === 0;
      this.#reconnectAt = now + Math.min(reconnectIntervalMs, isAlone ? probeIntervalMs : Infinity);
      this.#expireTombstones(now);
      this.#reconnect();
    }
    if (now >= this.#syncAt) {
      this.#syncAt = now + syncDelayMs(this.#settings, this.#size());
      for (const id of this.table.sample(1)) this.#sync(id, true);
    }
    if (now >= this.#gossipAt && this.#hasRumors()) {
      this.#gossipAt = now + gossipIntervalMs;
      for (const id of this.table.sample(fanout)) {
        if (this.#hasRumors()) this.#send(id, { type: 'gossip' });
      }
    }
  }

  receive(now: number, from: NodeId, { body, records, broadcasts }: Message): void {
    if (from === this.#self.id) return;
    for (const record of records) {
      // After a partition, each side's table lists the other side as dead. Treat such a record only
      // as a suspicion, which the member can refute. Otherwise, exchanging tables would make each
      // side declare its own members dead.
      const isDisputed =
        body.type === 'sync' &&
        record.state === 'dead' &&
        isLive(this.table.records.get(record.id));
      this.#merge(now, isDisputed ? { ...record, state: 'suspect' } : record);
    }
    for (const broadcast of broadcasts) {
      if (!this.broadcasts.admit(broadcast, this.table)) continue;
      this.#effects.push({ type: 'deliver', broadcast });
      if (!this.broadcasts.forward(broadcast)) this.counts.droppedBroadcasts += 1;
    }
    if (body.type === 'ping') this.#send(from, { type: 'ack', sequence: body.sequence });
    else if (body.type === 'ack') this.prober.acked(body.sequence);
    else if (body.type === 'nack') this.prober.nacked(from, body.sequence);
    else if (body.type === 'ping-req') this.prober.relay(now, from, body.sequence, body.target);

    if (body.type === 'sync') {
      if (body.reply) this.#sync(from, false);
    } else if (!isLive(this.table.records.get(from)) && now >= this.#strangerSyncAt) {
      // The sender is running, but is unknown or listed as dead: one of the two tables is stale.
      this.#strangerSyncAt = now + this.#settings.probeIntervalMs;
      this.#sync(from, true);
    }
  }

  /** Reports a new connection, so that a join or rejoin need not wait for the next attempt. */
  connected(peer: NodeId): void {
    const record = this.table.records.get(peer);
    if (isLive(record)) return;
    if (this.#options.seeds.includes(peer)) this.#sync(peer, true);
    else if (record !== undefined) this.prober.ping(peer);
  }

  setMetadata(metadata: string): void {
    if (metadata === this.#self.metadata) return;
    this.#announce({ ...this.#self, metadata, incarnation: this.#self.incarnation + 1 });
  }

  /** Returns false if too many of this node's own broadcasts are queued. */
  broadcast(payload: unknown): boolean {
    return this.broadcasts.originate(this.#self, payload);
  }

  /**
   * Announces that this node is leaving, and also tells each `connected` member directly. Gossip
   * alone might send all its copies to members that are gone or not yet connected, and this node
   * will not be there to repeat the news.
   */
  leave(connected: Iterable<NodeId> = []): void {
    if (this.#self.state === 'left') return;
    this.#announce({ ...this.#self, state: 'left', incarnation: this.#self.incarnation + 1 });
    for (const id of connected) {
      const isMember = isLive(this.table.records.get(id)) || this.#options.seeds.includes(id);
      if (isMember) this.#emit(id, { type: 'gossip' }, [this.#self], []);
    }
  }

  /** Applies a record, and spreads it if it is new. */
  #merge(now: number, record: MemberRecord): void {
    const { id } = record;
    if (id === this.#self.id) {
      this.#refute(record);
      return;
    }
    const previous = this.table.records.get(id);
    if (previous === undefined) {
      // Accepting bad news of an unknown member would pass expired tombstones around forever.
      if (record.state !== 'alive' || !this.#makeRoom(now, id)) return;
    } else if (!supersedes(record, previous)) {
      if (record.state === 'suspect' && !supersedes(previous, record)) this.#confirm(record);
      return;
    }
    this.table.set(now, record);
    this.#suspicions.delete(id);
    if (record.state === 'suspect') {
      this.#suspicions.set(id, new Suspicion(now, record.accuser, this.#settings, this.#size()));
    }
    this.#spread(record);
    this.#effects.push({ type: 'change', record, previous });
  }

  /** Overrides an accusation of this node, or a record of one of its earlier runs. */
  #refute(record: MemberRecord): void {
    const self = this.#self;
    if (record.incarnation < self.incarnation) return;
    if (record.boot === self.boot) {
      if (!supersedes(record, self)) return;
      this.prober.adjustHealth(1);
    }
    this.counts.refutations += 1;
    this.#announce({ ...self, incarnation: record.incarnation + 1 });
  }

  /** Contacts an absent seed and a dead member. Without this, a partition would never heal. */
  #reconnect(): void {
    const { records, tombstones } = this.table;
    const seed = this.#pick(this.#options.seeds.filter((id) => !isLive(records.get(id))));
    const dead = this.#pick(
      [...tombstones.keys()].filter((id) => records.get(id)?.state === 'dead'),
    );
    if (seed !== undefined) this.#sync(seed, true);
    if (dead !== undefined && dead !== seed) this.prober.ping(dead);
  }

  /** Counts an independent suspicion of the same incarnation, which shortens the timeout. */
  #confirm(record: MemberRecord): void {
    const suspicion = this.#suspicions.get(record.id);
    if (suspicion?.confirm(record.accuser, this.#size())) this.#spread(record);
  }

  #announce(record: MemberRecord): void {
    this.#effects.push({ type: 'change', record, previous: this.#self });
    this.#self = record;
    this.#spread(record);
  }

  #spread(record: MemberRecord): void {
    this.updates.add(record.id, record, recordBytes(record));
  }

  #send(to: NodeId, body: Body): void {
    const target = this.table.records.get(to);
    if (!isLive(target)) {
      // Rumors have a limited number of transmissions, which are not spent on the dead.
      this.#emit(to, body, [], []);
      return;
    }
    const limit = retransmitLimit(this.#settings, this.#size());
    const records = this.updates.take(PIGGYBACK_BYTES, limit);
    // Lifeguard's buddy system: a suspect learns of the suspicion from any ping.
    if (this.#settings.lifeguard && body.type === 'ping' && target?.state === 'suspect') {
      records.push(target);
    }
    this.#emit(to, body, records, this.broadcasts.take(limit));
  }

  /** Sends the whole table. With `reply`, the last page asks for the receiver's table. */
  #sync(to: NodeId, reply: boolean): void {
    let page = [this.#self];
    let bytes = recordBytes(this.#self);
    for (const record of this.table.records.values()) {
      bytes += recordBytes(record);
      if (bytes > SYNC_PAGE_BYTES) {
        this.#emit(to, { type: 'sync', reply: false }, page, []);
        page = [];
        bytes = recordBytes(record);
      }
      page.push(record);
    }
    this.#emit(to, { type: 'sync', reply }, page, []);
  }

  #emit(to: NodeId, body: Body, records: MemberRecord[], broadcasts: BroadcastRecord[]): void {
    const { cluster } = this.#options;
    const message = { version: PROTOCOL_VERSION, cluster, body, records, broadcasts };
    this.#effects.push({ type: 'send', to, message });
  }

  /** A tombstone must outlive the rumors of its member, or they would bring the member back. */
  #minRetentionMs(): number {
    return 4 * suspicionMs(this.#settings, this.#settings.maxMembers, 0);
  }

  #expireTombstones(now: number): void {
    const minMs = this.#minRetentionMs();
    for (const [id, since] of this.table.tombstones) {
      if (now - since < minMs) break;
      const hasLeft = this.table.records.get(id)?.state === 'left';
      if (hasLeft || now - since >= this.#settings.retentionMs) this.#forget(id);
    }
  }

  /** Only live members can keep a new one out. Otherwise churn would block every join. */
  #makeRoom(now: number, id: NodeId): boolean {
    const { maxMembers } = this.#settings;
    if (this.#size() >= maxMembers) {
      this.counts.droppedMembers += 1;
      this.#effects.push({ type: 'table-full', id });
      return false;
    }
    const { records, tombstones } = this.table;
    for (const [oldest, since] of tombstones) {
      if (records.size + 1 < maxMembers) break;
      if (now - since < this.#minRetentionMs() && tombstones.size < MAX_EXTRA_TOMBSTONES) break;
      this.#forget(oldest);
    }
    return true;
  }

  #forget(id: NodeId): void {
    this.table.forget(id);
    this.updates.delete(id);
    this.broadcasts.forget(id);
    this.#effects.push({ type: 'forget', id });
  }

  #hasRumors(): boolean {
    return this.table.liveCount > 0 && this.updates.size + this.broadcasts.size > 0;
  }

  #size(): number {
    return this.table.liveCount + 1;
  }

  #pick(ids: readonly NodeId[]): NodeId | undefined {
    return ids[Math.floor(this.#options.random() * ids.length)];
  }
}
