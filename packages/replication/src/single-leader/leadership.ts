/**
 * One epoch of a leader: its feeds, the commit rule and the confirmation of reads.
 *
 * The entry that starts the epoch, and each that changes the voters, is a barrier: it commits only on
 * an election quorum, so that every later candidate learns of it. Nothing commits while a barrier is
 * pending. Other entries need a write quorum, which always includes the leader.
 *
 * During a stream of writes, only the fastest voters that complete a quorum get each group immediately. The
 * others get a few milliseconds of groups together, which saves them most wake-ups and syncs. Once per
 * tick all voters get a group immediately, to find the fastest again.
 *
 * Invariant: the configurations that are not yet superseded on a quorum have intersecting election
 * quorums. See membership.ts.
 */
import type { NodeId } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import type { Feed } from '../log/feed.ts';
import type { Shipping } from '../log/shipping.ts';
import { type Configuration, encodeRecord, type PromotionKind } from './messages.ts';
import type { LocalNode } from './node.ts';

export type Voters = Pick<Configuration, 'voters' | 'disks'>;

export class Leadership {
  readonly epoch: number;
  readonly feeds: Map<NodeId, Feed> = new Map();
  promotion: PromotionKind;
  token: number;
  voters: readonly NodeId[];
  disks: Voters['disks'];
  /** The position of the epoch's first entry. */
  readonly start: number;
  barrier: number;
  /**
   * The last position that this leader committed in its epoch, or 0. Unlike the log's commit
   * position, it stops changing after a step-down, so it tells whether this leader's own write
   * committed.
   */
  committed = 0;
  /** The last position that every voter has synced. */
  everywhere = 0;
  /** No voter may lag until it has synced this position. */
  urgentThrough = 0;
  /** The writes that wait for their acknowledgement. */
  pendingWrites = 0;
  /** Set during a handover, when new writes wait. */
  isDraining = false;
  isOver = false;
  readonly #node: LocalNode;
  readonly #shipping: Shipping;
  readonly #fedSince = new Map<NodeId, number>();
  /** When each peer last reported a full disk. */
  readonly #fullAt = new Map<NodeId, number>();
  /** Rounds of confirmation are numbered; one is in flight at a time. */
  readonly #rounds = { wanted: 0, started: 0, confirmed: 0 };
  /** The voters by their synced prefix, longest first. Of equals, the one that got there first. */
  #ranking: NodeId[];
  #round: AbortController | undefined;

  constructor(
    node: LocalNode,
    shipping: Shipping,
    term: { voters: readonly NodeId[]; promotion: PromotionKind; token: number },
  ) {
    this.#node = node;
    this.#shipping = shipping;
    this.epoch = node.promised;
    this.promotion = term.promotion;
    this.token = term.token;
    this.voters = term.voters;
    this.#ranking = [...term.voters];
    this.disks = node.configuration.disks?.filter(([id]) => term.voters.includes(id));
    this.start = this.barrier = node.log.startEpoch(this.epoch, this.#meta()).position;
    for (const id of this.voters) this.feed(id);
  }

  /** Whether the committed state includes every write of earlier epochs. */
  get isServing(): boolean {
    return !this.isOver && this.committed >= this.start;
  }

  /** The voters whose agreement is currently needed, this node included. */
  quorum(): number {
    const { quorums } = this.#node.settings;
    const { length } = this.voters;
    return this.committed < this.barrier ? quorums.election(length) : quorums.write(length);
  }

  /** Applies the commit rule. */
  advance(): void {
    if (this.isOver) return;
    const { log, waiters } = this.#node;
    const ranking = this.#ranking.sort((a, b) => this.synced(b) - this.synced(a));
    const position = Math.min(log.durable, this.synced(ranking[this.quorum() - 1]!));
    this.everywhere = Math.max(this.everywhere, this.synced(ranking.at(-1)!));
    waiters.wake();
    if (position < this.barrier || position <= this.committed) return;
    const wasPending = this.committed < this.barrier;
    this.committed = position;
    log.commit(position);
    this.#node.caughtUp();
    if (wasPending) this.advance();
  }

  synced(id: NodeId): number {
    const { settings, log } = this.#node;
    return id === settings.self ? log.durable : (this.feeds.get(id)?.durable ?? 0);
  }

  /** Starts shipping to `id`, unless a feed is running. */
  feed(id: NodeId): void {
    const node = this.#node;
    const state = this.feeds.get(id)?.state ?? 'stopped';
    if (id === node.settings.self || (state !== 'stopped' && state !== 'fenced')) return;
    const feed = this.#shipping.feed(id, this.epoch, {
      onProgress: () => this.advance(),
      onFenced: (epoch) => this.fenced(id, epoch),
      mayLag: () => this.#mayLag(id),
    });
    this.feeds.set(id, feed);
    this.#fedSince.set(id, node.settings.clock.monotonic());
  }

  fenced(by: NodeId, epoch: number): void {
    this.#node.highestSeen = Math.max(this.#node.highestSeen, epoch);
    this.stepDown(`${by} has promised epoch ${epoch}`);
  }

  noteFullDisk(id: NodeId): void {
    if (this.feeds.has(id)) this.#fullAt.set(id, this.#node.settings.clock.monotonic());
  }

  /** The peers that have recently reported a full disk. */
  fullPeers(): NodeId[] {
    return [...this.#fullAt.keys()];
  }

  /** The full voters, if the others are too few to commit a put with `ack`. Otherwise none. */
  votersBlocking(ack: string): NodeId[] {
    if (this.#fullAt.size === 0) return [];
    const { voters } = this;
    const full = voters.filter((id) => this.#fullAt.has(id));
    const needed = ack === 'all' ? voters.length : this.#node.settings.quorums.write(voters.length);
    return voters.length - full.length < needed ? full : [];
  }

  setVoters({ voters, disks }: Voters): void {
    this.voters = voters;
    this.#ranking = [...voters];
    this.disks = disks;
    this.barrier = this.#node.log.appendMeta(this.#meta()).position;
    for (const id of voters) this.feed(id);
    if (this.#round) this.#startRound();
  }

  /** Returns a condition that holds once a quorum has accepted this epoch after the call. */
  confirm(): () => boolean {
    const rounds = this.#rounds;
    const wanted = (rounds.wanted = rounds.started + 1);
    if (this.#round === undefined) this.#startRound();
    return () => rounds.confirmed >= wanted;
  }

  /** Drops silent read replicas, and yields to an election that the silent voters could win. */
  tick(): void {
    const { clock, tickMs, silenceMs, timeoutMs, quorums } = this.#node.settings;
    const now = clock.monotonic();
    this.urgentThrough = this.#node.log.last.position + 1;
    for (const [id, at] of this.#fullAt) if (now - at > 2 * tickMs) this.#fullAt.delete(id);
    let silent = 0;
    for (const [id, feed] of this.feeds) {
      const silentMs = now - Math.max(feed.heardAt, this.#fedSince.get(id)!);
      if (this.voters.includes(id)) silent += Number(silentMs > 2 * silenceMs);
      else if (silentMs > 4 * timeoutMs) {
        feed.stop();
        this.feeds.delete(id);
        this.#fedSince.delete(id);
      }
    }
    if (this.promotion !== 'manual' && silent >= quorums.election(this.voters.length)) {
      this.stepDown(`${silent} voters are unreachable`);
    }
  }

  stepDown(reason: string): void {
    if (this.isOver) return;
    const node = this.#node;
    this.isOver = true;
    this.#round?.abort();
    for (const feed of this.feeds.values()) feed.stop();
    node.leadership = undefined;
    node.setLeader(undefined);
    const { cluster, self } = node.settings;
    publish('step-down', { cluster, node: self, epoch: this.epoch, reason });
  }

  /**
   * Whether entries for `id` may be delayed, to send them in larger batches. That is allowed only
   * for a voter outside the fastest quorum. It is not allowed for a read replica, nor in
   * asynchronous mode, where delayed entries would be lost in a failover.
   */
  #mayLag(id: NodeId): boolean {
    const needed = this.quorum() - 1;
    if (needed === 0 || this.synced(id) < Math.max(this.urgentThrough, this.barrier)) return false;
    return this.#ranking.filter((each) => each !== this.#node.settings.self).indexOf(id) >= needed;
  }

  #startRound(): void {
    this.#round?.abort();
    const rounds = this.#rounds;
    const number = ++rounds.started;
    const round = (this.#round = new AbortController());
    let missing = this.quorum();
    const count = (): void => {
      if (--missing !== 0 || this.#round !== round || this.isOver) return;
      rounds.confirmed = number;
      this.#round = undefined;
      round.abort(ROUND_OVER);
      this.#node.waiters.wake();
      if (rounds.wanted > number) this.#startRound();
    };
    // A feed rejects when the round or the epoch is over, which leaves nothing to report.
    for (const id of missing > 1 ? this.voters : [])
      this.feeds
        .get(id)
        ?.confirm(round.signal)
        .then(count, () => {});
    count();
  }

  #meta(): Uint8Array {
    const resumes = this.promotion === 'manual' ? this.#node.settings.self : null;
    return encodeRecord({
      voters: this.voters,
      resumes,
      disks: this.disks?.length ? this.disks : undefined,
    });
  }
}

/** An abort without a reason would construct an exception for every round. */
const ROUND_OVER = 'the round is over';
