/**
 * Keeps one document the same on all nodes that can reach each other, however they are connected.
 *
 * Changes that are made here or arrive here are sent to every peer that may not have them, all
 * changes of `batchMs` together. Whenever a peer appears, and now and then, two nodes compare what
 * they know (comparison.ts), and each sends what the other lacks. Messages may be lost, doubled or
 * late: the next exchange repairs it (anti-entropy; A. Demers et al., "Epidemic algorithms for
 * replicated database maintenance", 1987).
 *
 * Invariant: a peer counts as knowing what it has reported itself, plus what was sent to it since
 * then. The second part is forgotten at the next exchange. Cost: neither the messages nor the work
 * for a change grow with the number of replicas that ever made one. An exchange takes O(replicas)
 * of time.
 */

import { systemClock, type Timer } from '@ds/clock';
import { argument, callable } from '@ds/internal';
import { CrdtError } from '../errors.ts';
import { ChunkTransfer } from './chunking.ts';
import {
  bitsFor,
  bitsOf,
  bucketOf,
  decodeExcerpt,
  decodeSummary,
  differingBuckets,
  encodeExcerpt,
  encodeSummary,
  excerptOf,
  type Summary,
  sumsOf,
} from './reconciliation.ts';
import { checkReplicatorOptions, type ReplicatorOptions, versionOf } from './replicator-options.ts';
import type { SyncMessage } from './sync-message.ts';
import { undecodableWarning } from './undecodable-warning.ts';
import { decodeVersion, encodeVersion, type VersionVector } from './version-vector.ts';

interface Peer {
  /** How much it is thought to know of the replicas of which it lacks something. */
  readonly lacks: Map<number, number>;
  /** It lacks none of the first so many changes that became known here. */
  after: number;
  /** Ids that it has used and another copy uses, too: it was told so since the last exchange. */
  readonly reportedConflicts: Set<number>;
  /** It was shown an edit of this copy. */
  isProbed: boolean;
  /**
   * The peer is receiving an update in parts. For this many exchanges nothing else is sent to it.
   */
  pausedRounds: number;
}

export interface ReplicatorStatus {
  readonly sentUpdates: number;
  readonly sentBytes: number;
  readonly appliedUpdates: number;
  readonly rejected: number;
}

/** More replicas than these are told as a sum. */
const FEW = 32;
/** What one message holds at most, besides an update. */
const MAX_ENTRIES = 2 ** 15;
const PAUSE_ROUNDS = 10;

export class Replicator {
  readonly #options: Required<Omit<ReplicatorOptions, 'onApplied' | 'onReport' | 'onRejected'>>;
  readonly #onApplied: (() => void) | undefined;
  readonly #onReport: ((from: string, known: VersionVector) => void) | undefined;
  readonly #onRejected: (from: string, error: CrdtError) => void;
  readonly #peers: Map<string, Peer> = new Map();
  readonly #chunks: ChunkTransfer;
  /** What was known here when last looked, and how many changes that are. */
  readonly #version: Map<number, number> = new Map();
  #changes = 0;
  /** Of whom there was news since the last exchange, and between that and the one before. */
  #active: Set<number> = new Set();
  #previouslyActive: Set<number> = new Set();
  /** The update that was made last, which most peers need alike. */
  #latest: { readonly lacks: string; readonly update: Uint8Array } | undefined;
  /** From which of its own edits on this copy has asked for what another made of them. */
  #requestedFrom: number = Number.POSITIVE_INFINITY;
  #round = 0;
  readonly #unsubscribe: (() => void)[];
  #exchangeTimer: Timer | undefined;
  #batchTimer: Timer | undefined;
  #closed = false;
  #sentUpdates = 0;
  #sentBytes = 0;
  #appliedUpdates = 0;
  #rejected = 0;

  constructor(options: ReplicatorOptions) {
    checkReplicatorOptions(options);
    const { replicated, channel, neighbours, clock = systemClock } = options;
    const { batchMs = 20, exchangeMs = 1000, maxUpdateBytes = 2 ** 18 } = options;
    const { onApplied, onReport, onRejected = undecodableWarning() } = options;
    this.#options = { replicated, channel, neighbours, clock, batchMs, exchangeMs, maxUpdateBytes };
    this.#chunks = new ChunkTransfer(channel, maxUpdateBytes);
    this.#onApplied = onApplied;
    this.#onReport = onReport;
    this.#onRejected = onRejected;
    this.#refresh();
    this.#unsubscribe = [
      channel.onMessage((from, message) => this.#receive(from, message)),
      neighbours.onPeer(({ kind, peer }) => {
        this.#peers.delete(peer);
        this.#chunks.drop(peer);
        this.#requestedFrom = Number.POSITIVE_INFINITY;
        if (kind === 'up') this.#exchange([peer]);
      }),
      replicated.onChange?.((_, origin) => origin === 'local' && this.#sendSoon()) ?? (() => {}),
    ];
    for (const end of this.#unsubscribe) {
      argument('Replicator: the result of onMessage(), onPeer() and onChange()', end, callable);
    }
    this.#exchange(neighbours.peers());
    this.#setExchange();
  }

  /**
   * Sends what has changed here, within `batchMs`. A `Text` and a `DeltaReplica` tell of their
   * changes themselves; call it for what has no `onChange`.
   */
  changed(): void {
    if (this.#closed) throw new CrdtError('CRDT_CLOSED', 'this replicator was closed');
    this.#sendSoon();
  }

  #sendSoon(): void {
    this.#batchTimer ??= this.#options.clock.setTimer(this.#options.batchMs, () => {
      this.#batchTimer = undefined;
      this.#sendChanges();
    });
  }

  /** Sends what has changed here, and compares with peers, now: not only when it is time. */
  exchange(peers: Iterable<string> = this.#options.neighbours.peers()): void {
    this.#sendChanges();
    this.#exchange(peers);
  }

  status(): ReplicatorStatus {
    return {
      sentUpdates: this.#sentUpdates,
      sentBytes: this.#sentBytes,
      appliedUpdates: this.#appliedUpdates,
      rejected: this.#rejected,
    };
  }

  /**
   * Ends it. Changes that were not sent yet will be sent by the next exchange of another node that
   * has them.
   */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#batchTimer?.cancel();
    this.#exchangeTimer?.cancel();
    for (const end of this.#unsubscribe) end();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Finds out what has changed here: everybody but its author is thought to lack it. */
  #refresh(): VersionVector {
    const grown = new Map<number, number>();
    const before = this.#changes;
    for (const [replica, count] of versionOf(this.#options.replicated, before)) {
      const had = this.#countOf(replica);
      if (count <= had) continue;
      grown.set(replica, count);
      this.#version.set(replica, count);
      this.#changes += count - had;
      this.#active.add(replica);
      for (const peer of this.#peers.values()) {
        if (peer.lacks.size === 0) peer.after = before;
        if (!peer.lacks.has(replica)) peer.lacks.set(replica, had);
      }
    }
    if (grown.size > 0) this.#latest = undefined;
    return grown;
  }

  #sendChanges(): void {
    this.#refresh();
    for (const [name, peer] of this.#peers) this.#sendLacking(name, peer);
  }

  #setExchange(): void {
    this.#exchangeTimer = this.#options.clock.setTimer(this.#options.exchangeMs, () => {
      // First sends what is new. Otherwise the comparison would count it as lost.
      this.#sendChanges();
      this.#round += 1;
      const due: string[] = [];
      for (const name of this.#options.neighbours.peers()) {
        const peer = this.#peerOf(name);
        peer.reportedConflicts.clear();
        // What it was shown, or its answer, may have been lost.
        if (this.#round % PAUSE_ROUNDS === 0) peer.isProbed = false;
        const isMoving = this.#chunks.isProgressing(name);
        if (peer.pausedRounds > 0) peer.pausedRounds -= 1;
        else if (!isMoving) due.push(name);
      }
      this.#exchange(due);
      this.#requestedFrom = Number.POSITIVE_INFINITY;
      this.#previouslyActive = this.#active;
      this.#active = new Set();
      if (!this.#options.channel.isClosed?.()) this.#setExchange();
    });
  }

  #exchange(peers: Iterable<string>): void {
    const bytes = encodeSummary(this.#summary(0));
    for (const peer of peers) {
      // From now on it hears of every change; what it lacks of those before, it will say.
      this.#peerOf(peer);
      this.#options.channel.send(peer, { kind: 'exchange', bytes });
    }
  }

  #peerOf(name: string): Peer {
    let peer = this.#peers.get(name);
    if (peer === undefined)
      this.#peers.set(
        name,
        (peer = {
          lacks: new Map(),
          after: 0,
          pausedRounds: 0,
          reportedConflicts: new Set(),
          isProbed: false,
        }),
      );
    return peer;
  }

  #summary(bits: number): Summary {
    const listed = new Map<number, number>();
    if (this.#active.size + this.#previouslyActive.size <= FEW) {
      for (const news of [this.#active, this.#previouslyActive]) {
        for (const replica of news) listed.set(replica, this.#version.get(replica) as number);
      }
    }
    const sums = sumsOf(this.#version, this.#round, bits, listed);
    return { round: this.#round, changes: this.#changes, listed, sums };
  }

  #receive(from: string, { kind, bytes }: SyncMessage): void {
    this.#refresh();
    const peer = this.#peerOf(from);
    try {
      if (kind === 'update') this.#apply(from, peer, bytes);
      else if (kind === 'part') {
        const whole = this.#chunks.take(from, bytes);
        if (whole !== undefined) this.#apply(from, peer, whole);
      } else if (kind === 'next') {
        if (this.#chunks.sendNext(from, bytes)) peer.pausedRounds = PAUSE_ROUNDS;
      } else {
        if (kind === 'exchange') this.#compare(from, peer, decodeSummary(bytes));
        else if (kind === 'entries') this.#learn(from, peer, bytes);
        else {
          this.#note(peer, decodeVersion(bytes));
          peer.pausedRounds = 0;
        }
        this.#sendLacking(from, peer);
      }
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      if (this.#requestEarlier(from, error)) return;
      this.#rejected += 1;
      this.#onRejected(from, error);
      this.#reportConflict(from, peer, error);
    }
  }

  /**
   * Where another copy uses the id of this one, asks for ever earlier edits of it until some are
   * the same: this copy has to know where the two parted.
   */
  #requestEarlier(from: string, { replica, sequence = 0, isFirst }: CrdtError): boolean {
    const { replica: own, edits = 0 } = this.#options.replicated;
    if (replica === undefined || replica !== own || isFirst) return false;
    const earlier = Math.max(0, sequence - 1 - 2 * (edits - sequence));
    // Once for each place until the next exchange: answers may be doubled.
    if (earlier >= this.#requestedFrom) return true;
    this.#requestedFrom = earlier;
    this.#request(from, new Map([[replica, earlier]]));
    return true;
  }

  /** Tells one who writes under the id of another what that other wrote. */
  #reportConflict(from: string, peer: Peer, { replica, sequence }: CrdtError): void {
    const isOwn = replica === this.#options.replicated.replica;
    if (replica === undefined || sequence === undefined || isOwn || this.#closed) return;
    // Only once between two exchanges, so that two nodes do not go on contradicting each other.
    if (peer.reportedConflicts.has(replica)) return;
    peer.reportedConflicts.add(replica);
    peer.lacks.set(replica, sequence);
    peer.after = 0;
    this.#sendLacking(from, peer);
  }

  /** Compares all that a peer knows with what is known here. */
  #compare(from: string, peer: Peer, summary: Summary): void {
    const { listed } = summary;
    this.#request(from, this.#note(peer, listed));
    const parts = differingBuckets(this.#version, summary);
    if (parts.length === 0) {
      for (const replica of peer.lacks.keys()) if (!listed.has(replica)) peer.lacks.delete(replica);
      const { replica, edits = 0 } = this.#options.replicated;
      // It knows as many edits of this copy. It is shown one, in case they are those of another.
      const isLacking = replica === undefined || peer.lacks.has(replica);
      if (!peer.isProbed && !isLacking && edits > 0) {
        peer.lacks.set(replica, edits - 1);
        peer.after = 0;
      }
      peer.isProbed = true;
      this.#onReport?.(from, new Map([...this.#version, ...listed]));
      return;
    }
    const bits = bitsOf(summary);
    // Of two who both begin, as they do when they meet, one goes on: who has more to learn.
    if (bits === 0 && this.#changes > summary.changes) return;
    if (bits === 0 && this.#version.size > FEW) {
      const bytes = encodeSummary(this.#summary(bitsFor(this.#version)));
      this.#options.channel.send(from, { kind: 'exchange', bytes });
      return;
    }
    // The rest follows at the next exchange.
    const some = parts.slice(0, Math.ceil((MAX_ENTRIES * 2 ** bits) / this.#version.size));
    const bytes = encodeExcerpt(excerptOf(this.#version, bits, some));
    this.#options.channel.send(from, { kind: 'entries', bytes });
  }

  /** Takes note of all that a peer knows in the parts in which something differs. */
  #learn(from: string, peer: Peer, bytes: Uint8Array): void {
    const { bits, parts, entries } = decodeExcerpt(bytes);
    const told = new Set(parts);
    peer.after = 0;
    peer.pausedRounds = 0;
    for (const replica of this.#version.keys()) {
      if (told.has(bucketOf(replica, bits)) && !entries.has(replica)) peer.lacks.set(replica, 0);
    }
    this.#request(from, this.#note(peer, entries));
    if (bits === 0 && parts.length > 0) this.#onReport?.(from, entries);
  }

  /** Takes note of what a peer says that it knows. Returns what it has and this node lacks. */
  #note(peer: Peer, entries: VersionVector): VersionVector {
    const more = new Map<number, number>();
    for (const [replica, count] of entries) {
      const here = this.#countOf(replica);
      if (count > here) more.set(replica, here);
      if (count >= here) peer.lacks.delete(replica);
      else if (peer.lacks.get(replica) !== count) {
        peer.lacks.set(replica, count);
        peer.after = 0;
      }
    }
    return more;
  }

  /** Tells all that is known here; where that is too much for a message, another part each time. */
  #sendEntries(to: string): void {
    const bits = this.#version.size > MAX_ENTRIES ? bitsFor(this.#version) : 0;
    const parts = 2 ** bits;
    const some = Math.min(
      parts,
      Math.ceil((MAX_ENTRIES * parts) / Math.max(1, this.#version.size)),
    );
    const first = (this.#round * some) % parts;
    const told = Array.from({ length: some }, (_, index) => (first + index) % parts);
    const excerpt = excerptOf(
      this.#version,
      bits,
      told.sort((a, b) => a - b),
    );
    this.#options.channel.send(to, { kind: 'entries', bytes: encodeExcerpt(excerpt) });
  }

  #request(from: string, lacking: VersionVector): void {
    if (lacking.size === 0) return;
    this.#options.channel.send(from, { kind: 'request', bytes: encodeVersion(lacking) });
  }

  #apply(from: string, { lacks }: Peer, update: Uint8Array): void {
    const { replicated, maxUpdateBytes } = this.#options;
    let told: VersionVector | void;
    let grown: VersionVector;
    try {
      told = replicated.apply(update);
    } finally {
      // What came before a fault is applied.
      grown = this.#refresh();
      if (grown.size > 0 && !this.#closed) this.#sendSoon();
    }
    this.#appliedUpdates += 1;
    for (const [replica, count] of told ?? grown) {
      if (count >= this.#countOf(replica)) lacks.delete(replica);
      else if (count > (lacks.get(replica) ?? count)) lacks.set(replica, count);
    }
    if (this.#closed) return;
    if (update.length >= maxUpdateBytes) {
      // The sender may have more. If it sent something that is known here already, it is wrong
      // about this node.
      if (grown.size > 0) this.#request(from, grown);
      else this.#sendEntries(from);
    }
    if (grown.size === 0) return;
    this.#onApplied?.();
  }

  #sendLacking(to: string, peer: Peer): void {
    const { lacks } = peer;
    if (lacks.size === 0 || peer.pausedRounds > 0) return;
    const { channel, maxUpdateBytes } = this.#options;
    const update = this.#updateFor(peer);
    if (update.length > 0) {
      if (update.length > 2 * maxUpdateBytes) this.#chunks.send(to, update);
      // The rest is sent with the next change, or at the next exchange.
      else if (channel.send(to, { kind: 'update', bytes: update }) === 'saturated') return;
      this.#sentUpdates += 1;
      this.#sentBytes += update.length;
    }
    // Not again until they tell what they know: what is lost is made up for by the exchange.
    if (update.length >= maxUpdateBytes) peer.pausedRounds = PAUSE_ROUNDS;
    else lacks.clear();
  }

  #updateFor({ lacks, after }: Peer): Uint8Array {
    // Two peers that lack the same may have come to it from different sides.
    const key = [after, ...lacks].join(' ');
    if (this.#latest?.lacks !== key) {
      const { replicated, maxUpdateBytes } = this.#options;
      // The peer knows everything that is known here, except for this. This is faster than a copy.
      const here = [...lacks.keys()].map((replica) => [replica, this.#countOf(replica)] as const);
      for (const [replica, count] of lacks) this.#version.set(replica, count);
      try {
        const update = replicated.updateSince(this.#version, maxUpdateBytes, after);
        this.#latest = { lacks: key, update };
      } finally {
        for (const [replica, count] of here) this.#version.set(replica, count);
      }
    }
    return this.#latest.update;
  }

  #countOf(replica: number): number {
    return this.#version.get(replica) ?? 0;
  }
}
