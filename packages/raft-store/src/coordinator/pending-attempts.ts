/**
 * Abandons the requests that wait for an unresponsive leader, as soon as the shard has a new one.
 *
 * A host that loses power or is paused closes no connection, so its requests would otherwise wait
 * for their timeout, long after the election. While a request is overdue, this process therefore
 * looks for another leader: in its own replica if it has one, and else by asking the other replicas.
 *
 * Invariant: an abandoned request ends as `'uncertain'`, like one that timed out. If the report of
 * a new leader was wrong, the only cost is a retry, which the batch's Raft session deduplicates.
 * Cost: one timer per shard, and no message while replies are prompt.
 */
import type { Clock } from '@ds/clock';
import { DeadlineTimer } from '@ds/internal';
import type { Reply, RequestKind } from '../format/messages.ts';
import type { Network } from './network.ts';

interface Attempt {
  readonly member: string;
  readonly overdueMs: number;
}

/** Far longer than a commit within a region, and shorter than an election. */
const OVERDUE_MS = 400;
/** For `'changes'` and `'claim'`, which are long polls: a replica may hold them for a second. */
const LONG_POLL_OVERDUE_MS = 1_400;
const CHECK_INTERVAL_MS = 100;
/** A request that is overdue by longer than an election suggests a silent link. */
const PROBE_LINKS_AFTER_MS = 1_500;
/**
 * The body of a `'describe'` request that a replica answers without asking a quorum. It is sent
 * only because every reply names the leader.
 */
const UNCONFIRMED = Uint8Array.of(0);

export class PendingAttempts {
  readonly #network: Network;
  readonly #clock: Clock;
  readonly #shard: number;
  readonly #onLeader: (leader: string) => void;
  readonly #pending = new Set<Attempt>();
  /**
   * By member. All requests to one member share an abort signal, because creating a signal takes as
   * much CPU time as a write.
   */
  readonly #controllers = new Map<string, AbortController>();
  readonly #timer: DeadlineTimer;
  #probes = 0;

  /** @param onLeader called with the successor, before the requests are abandoned */
  constructor(network: Network, clock: Clock, shard: number, onLeader: (leader: string) => void) {
    this.#network = network;
    this.#clock = clock;
    this.#shard = shard;
    this.#onLeader = onLeader;
    this.#timer = new DeadlineTimer(clock, (nowMs) => this.#check(nowMs));
  }

  /** Like `Network.send`. */
  async send(
    member: string,
    kind: RequestKind,
    body: Uint8Array,
    isRelayed: boolean,
  ): Promise<Reply> {
    const waitMs = kind === 'changes' || kind === 'claim' ? LONG_POLL_OVERDUE_MS : OVERDUE_MS;
    const attempt = { member, overdueMs: this.#clock.monotonic() + waitMs };
    const controller = this.#controllers.getOrInsertComputed(member, () => new AbortController());
    this.#pending.add(attempt);
    this.#timer.set(attempt.overdueMs);
    try {
      return await this.#network.send(
        member,
        this.#shard,
        kind,
        body,
        isRelayed,
        controller.signal,
      );
    } finally {
      this.#pending.delete(attempt);
    }
  }

  close(): void {
    this.#timer.cancel();
  }

  /** Returns when to check again. */
  #check(nowMs: number): number {
    const silent = new Set<string>();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { member, overdueMs } of this.#pending) {
      if (overdueMs <= nowMs) silent.add(member);
      if (nowMs - overdueMs >= PROBE_LINKS_AFTER_MS)
        this.#network.probeLinks(this.#shard, UNCONFIRMED);
      nextMs = Math.min(nextMs, overdueMs <= nowMs ? nowMs + CHECK_INTERVAL_MS : overdueMs);
    }
    for (const member of silent) void this.#findSuccessor(member);
    return nextMs;
  }

  async #findSuccessor(silent: string): Promise<void> {
    const controller = this.#controllers.get(silent);
    const local = this.#network.directory.local(this.#shard);
    const leader = local ? local.leader : await this.#askForLeader(silent);
    if (leader === undefined || leader === silent) return;
    // The answer is late: the requests were answered, or an earlier answer has abandoned them.
    const isWaiting = [...this.#pending].some(({ member }) => member === silent);
    if (!isWaiting || this.#controllers.get(silent) !== controller) return;
    this.#controllers.delete(silent);
    this.#onLeader(leader);
    controller?.abort(new Error(`'${silent}' did not answer, and '${leader}' leads`));
  }

  /** Asks the replicas in turn, because more than one may be silent. */
  async #askForLeader(silent: string): Promise<string | undefined> {
    const { directory, self } = this.#network;
    const others = directory.servers(this.#shard).filter((id) => id !== silent && id !== self);
    const asked = others[this.#probes++ % others.length];
    if (asked === undefined) return undefined;
    const reply = await this.#network.send(asked, this.#shard, 'describe', UNCONFIRMED, false);
    return reply.leader ?? undefined;
  }
}
