/**
 * Bully election, from Garcia-Molina's "Elections in a Distributed Computing System" (1982), in its
 * usual three-message form. The live member with the highest id leads.
 *
 * 1. A member that misses the leader sends `election` to all higher members.
 * 2. A higher member sends an `answer`, and holds an election of its own unless it has a leader.
 * 3. A member that gets no answer has won, and sends `coordinator` to all, also as its heartbeat.
 *
 * Invariant: while all live members reach each other in time, they come to agree on one leader.
 * The algorithm takes silence for a crash, so each side of a partition elects its own. The leader
 * is therefore a hint, never a lock.
 */
import type { Clock, Timer } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import { argument, callable, checkOptions, invokeSafely, syncFunction } from '@ds/internal';
import { among, checked, record } from '@ds/internal/calls';
import type { Channel, NodeId, Unsubscribe } from '@ds/transport';
import {
  ELECTION_FIELDS,
  type ElectionOptions,
  GROUP_FIELDS,
  type GroupOptions,
  sortedMembers,
  type Timing,
  timingOf,
} from './options.ts';

/** The options of {@link openBully}. */
export interface BullyOptions extends GroupOptions, ElectionOptions {
  /**
   * Whether this member can lead now. It is asked at every heartbeat, and must not throw. A member
   * that cannot lead resigns, and follows a lower one.
   * @default () => true
   */
  readonly canLead?: (() => boolean) | undefined;
}

/** One member's view of an election. */
export interface BullyStatus {
  /** This member's id. */
  readonly self: NodeId;
  /** Undefined during an election, and after `close`. */
  readonly leader: NodeId | undefined;
}

/** A member of a bully election. */
export interface Bully extends Disposable {
  /** Calls `listener` whenever `status().leader` changes, until it unsubscribes or `close`. */
  onLeader(listener: (leader: NodeId | undefined) => void): Unsubscribe;
  /** This member's current view. */
  status(): BullyStatus;
  /** Leaves the election, and leaves the transport open. Idempotent. */
  close(): void;
}

interface Message {
  readonly protocol: 1;
  readonly type: 'election' | 'answer' | 'coordinator';
}

const MESSAGE = record({ protocol: among(1), type: among('election', 'answer', 'coordinator') });
const FIELDS = { ...GROUP_FIELDS, ...ELECTION_FIELDS, canLead: syncFunction };

/**
 * Joins an election among `members`. Ids compare as strings, so `'n9'` outranks `'n10'`. Each side
 * of a partition elects a leader: use it only for work that is safe to do twice.
 *
 * @example
 * const election = openBully({ transport, members: ['a', 'b', 'c'] });
 * election.onLeader((leader) => console.log(leader)); // 'c'
 */
export function openBully(options: BullyOptions): Bully {
  return new BullyElection(checkOptions<BullyOptions>('openBully', options, FIELDS));
}

export class BullyElection implements Bully {
  readonly #self: NodeId;
  readonly #others: readonly NodeId[];
  readonly #clock: Clock;
  readonly #timing: Timing;
  readonly #canLead: () => boolean;
  readonly #channel: Channel<Message>;
  readonly #listeners = new Set<(leader: NodeId | undefined) => void>();
  readonly #unsubscribe: Unsubscribe;
  #leader: NodeId | undefined;
  /** Whether this member has called an election that no higher member has answered. */
  #isCandidate = false;
  /** When the wait for an answer, or for a coordinator, ends. */
  #deadline = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(options: BullyOptions) {
    const { transport, name = 'bully', clock = recoveringClock(), canLead = () => true } = options;
    this.#self = transport.self;
    this.#others = sortedMembers('openBully', options).filter((id) => id !== transport.self);
    this.#clock = clock;
    this.#timing = timingOf('openBully', options);
    this.#canLead = canLead;
    this.#channel = transport.channel(name, (plain) => checked('bully message', plain, MESSAGE));
    this.#channel.onMessage((from, { type }) => this.#receive(from, type));
    this.#unsubscribe = transport.onPeer(({ kind, peer }) => {
      if (kind !== 'down' || peer !== this.#leader) return;
      this.#deadline = Number.NEGATIVE_INFINITY;
      this.review();
    });
    this.#timer = clock.setTimer(0, this.#tick);
  }

  get leader(): NodeId | undefined {
    return this.#leader;
  }

  onLeader(listener: (leader: NodeId | undefined) => void): Unsubscribe {
    argument('onLeader: the listener', listener, callable);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  status(): BullyStatus {
    return { self: this.#self, leader: this.#leader };
  }

  /** If `member` leads, waits that many further election timeouts for its next heartbeat. */
  expectSilence(member: NodeId, timeouts: number): void {
    if (member !== this.#leader || member === this.#self) return;
    this.#deadline = this.#clock.monotonic() + (1 + timeouts) * this.#timing.electionTimeoutMs;
  }

  /** Acts on an expired wait, or on a change of `canLead`. */
  review(): void {
    const hasExpired = this.#clock.monotonic() >= this.#deadline;
    if (!this.#canLead()) {
      this.#isCandidate = false;
      if (hasExpired || this.#leader === this.#self) this.#setLeader(undefined);
    } else if (this.#isCandidate) {
      if (hasExpired) this.#win();
    } else if (this.#leader !== this.#self) {
      const outranksLeader = this.#leader !== undefined && this.#leader < this.#self;
      if (hasExpired || outranksLeader) this.#callElection();
    }
  }

  close(): void {
    this.#timer?.cancel();
    this.#unsubscribe();
    this.#channel.close();
    this.#setLeader(undefined);
    this.#listeners.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  readonly #tick = (): void => {
    if (this.#channel.isClosed()) {
      this.close();
      return;
    }
    this.#timer = this.#clock.setTimer(this.#timing.heartbeatIntervalMs, this.#tick);
    const wasLeader = this.#leader === this.#self;
    this.review();
    if (wasLeader && this.#leader === this.#self) this.#send(this.#others, 'coordinator');
  };

  #receive(from: NodeId, type: Message['type']): void {
    if (!this.#others.includes(from)) return;
    if (type === 'election' && from < this.#self && this.#canLead()) {
      this.#send([from], this.#leader === this.#self ? 'coordinator' : 'answer');
    } else if (type === 'answer' && from > this.#self && this.#isCandidate) {
      this.#awaitCoordinator();
    } else if (type === 'coordinator' && this.#defersTo(from)) {
      this.#awaitCoordinator();
      this.#setLeader(from);
    }
    this.review();
  }

  /** Of two coordinators the higher one counts, and this member itself if it outranks both. */
  #defersTo(coordinator: NodeId): boolean {
    if (coordinator < this.#self && this.#canLead()) return false;
    return this.#leader === undefined || coordinator >= this.#leader;
  }

  #callElection(): void {
    const higher = this.#others.filter((id) => id > this.#self);
    if (higher.length === 0) {
      this.#win();
      return;
    }
    this.#isCandidate = true;
    this.#deadline = this.#clock.monotonic() + this.#timing.electionTimeoutMs / 2;
    this.#send(higher, 'election');
    this.#setLeader(undefined);
  }

  #awaitCoordinator(): void {
    this.#isCandidate = false;
    this.#deadline = this.#clock.monotonic() + this.#timing.electionTimeoutMs;
  }

  #win(): void {
    this.#isCandidate = false;
    this.#send(this.#others, 'coordinator');
    this.#setLeader(this.#self);
  }

  #setLeader(leader: NodeId | undefined): void {
    if (leader === this.#leader) return;
    this.#leader = leader;
    for (const listener of [...this.#listeners])
      invokeSafely('@ds/paxos: onLeader', listener, leader);
  }

  #send(receivers: readonly NodeId[], type: Message['type']): void {
    if (this.#channel.isClosed()) return;
    for (const to of receivers) this.#channel.send(to, { protocol: 1, type });
  }
}
