/**
 * The local node: its membership, whether it counts towards quorums, and the operations on its own
 * replica. It sends no messages.
 */
import { xxh64 } from '@ds/hashring';
import { KvError } from '@ds/kv';
import { compareBytes } from '@ds/storage';
import { HybridTime } from '../conflicts/hybrid-time.ts';
import { decodeState, encodeState, latestStamp } from '../conflicts/key-state.ts';
import { Resolution } from '../conflicts/resolution.ts';
import { publish } from '../diagnostics.ts';
import {
  type ClusterView,
  formatMembership,
  type Homes,
  joinMemberships,
  type Membership,
  Placement,
  parseMembership,
  partitionOf,
} from './membership.ts';
import { APPLIED, CLOCK_AHEAD, NOT_HOME } from './messages.ts';
import { readMetadata } from './metadata.ts';
import type { Settings } from './options.ts';
import { DATA, Replica } from './replica.ts';
import { Safety } from './safety.ts';

export type NodeState = 'starting' | 'rebuilding' | 'ready' | 'removed' | 'failed' | 'closed';

/** Added to the generation of a rebuilt replica, to pass whatever an absent peer remembers. */
const GENERATION_JUMP = 2 ** 32;

export class LocalNode {
  readonly settings: Settings;
  readonly configuration: string;
  readonly resolution: Resolution;
  readonly safety: Safety;
  readonly time: HybridTime;
  readonly replica: Replica;
  readonly closing: AbortController = new AbortController();
  /** Called when the state, the membership or a peer's availability changes. */
  readonly listeners: Set<() => void> = new Set();
  membership: Membership;
  placement: Placement;
  /** The id in this node's dots. It is new after every start and every loss of local data. */
  writer: number;
  /** Increases when the replica is found to be outdated, which invalidates work in progress. */
  life = 0;
  /** The placement whose newest view this node has all data for. */
  built = '';
  lastError: unknown;
  /** The generation found on disk. */
  openedAt: number;
  #verified = false;
  #patient: boolean;
  /** The peers that have reported the generation they remember of this node. */
  readonly #witnesses = new Set<string>();
  /** The peers that wait to found a cluster with the same view, and their replica ids. */
  readonly #founders = new Map<string, readonly string[]>();
  #operations = { count: 0, idle: (): void => {} };
  #drained: Promise<unknown> = Promise.resolve();

  constructor(settings: Settings) {
    const { cluster, replicas, readQuorum, writeQuorum, maxStateBytes, self, view } = settings;
    this.settings = settings;
    this.resolution = new Resolution(settings.conflicts);
    this.safety = new Safety(settings);
    this.time = new HybridTime(settings.clock, settings.maxClockOffsetMs);
    this.writer = this.randomId();
    const conflicts = this.resolution.kind;
    const shared = { cluster, replicas, readQuorum, writeQuorum, conflicts, maxStateBytes };
    this.configuration = JSON.stringify(shared);
    const stored = readMetadata(settings.store, this.configuration, self);
    const joined = stored && parseMembership(stored.membership, replicas);
    const replicaId = stored?.replicaId ?? this.randomId().toString(36);
    const alone = { origin: '', views: [view], collected: 0, founders: [replicaId] };
    this.membership = joined?.origin ? joined : alone;
    this.placement = new Placement(this.membership.views, replicas);
    this.replica = new Replica(settings, {
      configuration: this.configuration,
      node: self,
      replicaId,
      ...{ generation: 0, rebuilding: false, fenced: 0, cleaned: '', stamp: 0, peers: [] },
      ...{ keys: 0, tombstones: 0, hints: 0, hintBytes: 0 },
      ...stored,
      membership: formatMembership(this.membership),
    });
    this.openedAt = this.replica.generation;
    this.#patient = this.membership.origin === '';
    this.time.observe(this.replica.metadata.stamp);
    if (this.membership.origin !== '') this.propose(view);
    this.#review();
  }

  get state(): NodeState {
    if (this.closing.signal.aborted) return 'closed';
    if (this.replica.failure) return 'failed';
    if (this.membership.origin === '') return 'starting';
    if (!this.isMember) return 'removed';
    if (this.replica.metadata.rebuilding) return 'rebuilding';
    return this.#verified ? 'ready' : 'starting';
  }

  /** Whether this replica counts towards quorums. */
  get ready(): boolean {
    return this.state === 'ready';
  }

  /** Whether the replica may be read and written, although it may not count towards quorums. */
  get usable(): boolean {
    return this.membership.origin !== '' && !this.replica.clearing;
  }

  get isMember(): boolean {
    return this.placement.nodes.includes(this.settings.self);
  }

  randomId(): number {
    return Math.floor(this.settings.random() * 2 ** 48) + 1;
  }

  homesOf(key: Uint8Array): Homes {
    return this.placement.homes(partitionOf(key));
  }

  isHome(key: Uint8Array): boolean {
    return this.homesOf(key).all.includes(this.settings.self);
  }

  /** Joins `bytes` into the key's state. The caller must await `replica.flushed()`. */
  apply(key: Uint8Array, bytes: Uint8Array): number {
    if (!this.isHome(key)) return NOT_HOME;
    const incoming = decodeState(bytes);
    if (!this.time.observe(latestStamp(incoming))) return CLOCK_AHEAD;
    const before = this.replica.get(DATA, key);
    if (before !== undefined && compareBytes(before, bytes) === 0) return APPLIED;
    const joined = before ? this.resolution.join(decodeState(before), incoming) : incoming;
    const after = joined === incoming ? bytes : encodeState(joined);
    if (before === undefined || compareBytes(before, after) !== 0) {
      void this.store(key, before, after);
    }
    return APPLIED;
  }

  store(key: Uint8Array, before: Uint8Array | undefined, after: Uint8Array): Promise<void> {
    this.replica.metadata.stamp = this.time.latest;
    return this.replica.set(DATA, key, before, after);
  }

  /** Compares the generation that `peer` remembers of this node with the one found on disk. */
  witness(peer: string, remembered: number): void {
    if (this.#witnesses.has(peer)) return;
    this.#witnesses.add(peer);
    if (this.safety.hasLostData(this.openedAt, remembered)) {
      const { metadata } = this.replica;
      metadata.generation = Math.max(metadata.generation, remembered) + GENERATION_JUMP;
      this.openedAt = metadata.generation;
      this.#rebuild('the disk is empty or an old copy');
    }
    this.#review();
  }

  hasWitness(peer: string): boolean {
    return this.#witnesses.has(peer);
  }

  /** Stops waiting for the absent minority of a new cluster. */
  stopWaiting(): void {
    if (!this.#patient) return;
    this.#patient = false;
    this.#review();
  }

  /**
   * Merges a peer's membership. Returns false if the peer has not joined the cluster, or has yet to
   * learn of a tombstone collection, so that its data must not be accepted.
   */
  learn(peer: string, text: string): boolean {
    const ours = this.membership;
    const { metadata } = this.replica;
    if (text === metadata.membership) return ours.origin !== '';
    const theirs = parseMembership(text, this.settings.replicas);
    if (theirs.origin === '') {
      if (ours.origin === '' && JSON.stringify(theirs.views) === this.placement.id) {
        this.#founders.set(peer, theirs.founders);
        this.#review();
      }
      return false;
    }
    if (ours.origin === '') {
      metadata.fenced = theirs.collected;
      // A late node cannot be told from one that lost its disk and that these peers never met.
      const isLate = !theirs.founders.includes(metadata.replicaId);
      if (isLate && theirs.views[0]!.nodes.includes(this.settings.self)) {
        this.#rebuild('the disk is empty');
      }
      this.adopt(theirs);
      this.propose(this.settings.view);
    } else if (theirs.origin === ours.origin) {
      this.adopt(joinMemberships(ours, theirs));
    } else {
      throw new KvError(
        'KV_REJECTED',
        `${peer} and ${this.settings.self} founded separate clusters of the same name; ` +
          'open new nodes with the current view and an empty engine, then call setView',
      );
    }
    return theirs.collected >= ours.collected;
  }

  /** Starts a change to `view`, unless its epoch is not new. */
  propose(view: ClusterView): void {
    const { views } = this.membership;
    if (view.epoch > views.at(-1)!.epoch)
      this.adopt({ ...this.membership, views: [...views, view] });
  }

  adopt(membership: Membership): void {
    const { metadata } = this.replica;
    const text = formatMembership(membership);
    if (text === metadata.membership) return;
    metadata.membership = text;
    this.membership = membership;
    if (JSON.stringify(membership.views) !== this.placement.id) {
      this.placement = new Placement(membership.views, this.settings.replicas);
      publish('view', { node: this.settings.self, views: JSON.parse(this.placement.id) });
    }
    if (this.safety.hasMissedCollection(metadata.fenced, membership.collected)) {
      metadata.fenced = membership.collected;
      this.replica.clear();
      this.#rebuild('tombstones were collected in its absence');
    }
    this.replica.save().then(
      () => this.changed(),
      (error) => this.report(error),
    );
    this.#review();
  }

  /** Registers an operation that holds key states in memory. Call the result when it ends. */
  enter(): () => void {
    const operations = this.#operations;
    operations.count += 1;
    return () => {
      if (--operations.count === 0) operations.idle();
    };
  }

  /** Resolves when all operations that entered before the call have ended. */
  drain(): Promise<unknown> {
    const operations = this.#operations;
    this.#operations = { count: 0, idle: () => {} };
    const idle = new Promise<void>((resolve) => {
      if (operations.count === 0) resolve();
      else operations.idle = resolve;
    });
    this.#drained = this.#drained.then(() => idle);
    return this.#drained;
  }

  changed(): void {
    for (const listener of [...this.listeners]) listener();
  }

  /** Records the failure of background work, which is retried. */
  report(error: unknown): void {
    if (this.closing.signal.aborted) return;
    this.lastError = error;
    publish('error', { node: this.settings.self, error });
  }

  #rebuild(reason: string): void {
    this.life += 1;
    this.built = '';
    this.writer = this.randomId();
    this.replica.metadata.rebuilding = true;
    this.replica.metadata.replicaId = this.randomId().toString(36);
    void this.replica.save();
    publish('rebuild', { node: this.settings.self, reason });
  }

  /** A majority must vouch for the disk, and a new node briefly waits for all others. */
  #review(): void {
    const { nodes } = this.membership.views[0]!;
    const enough = (has: (node: string) => boolean): boolean => {
      const heard = nodes.filter((node) => node === this.settings.self || has(node)).length;
      return this.#patient ? heard === nodes.length : heard > nodes.length / 2;
    };
    this.#verified ||= enough((node) => this.#witnesses.has(node));
    const founding = this.membership.origin === '' && this.isMember && this.#verified;
    if (founding && enough((node) => this.#founders.has(node))) {
      const founders = [this.membership.founders, ...this.#founders.values()].flat().sort();
      this.adopt({ ...this.membership, origin: xxh64(this.placement.id).toString(36), founders });
    }
    this.changed();
  }
}
