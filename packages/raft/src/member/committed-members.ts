/**
 * Reads the committed membership of a group, also on a node that is not part of it.
 *
 * A leader stops replicating to a member that it removes, so that member's own log may never show
 * the removal. And the log of a joiner, or the greeting of a peer that lags, can suggest a removal
 * that has not happened. Only a linearizable read on a current member decides.
 */
import { type Clock, deadline } from '@ds/clock';
import type { NodeId, Transport } from '@ds/transport';
import { RaftError } from '../errors.ts';
import type { RaftStatus } from '../node/node.ts';
import { RaftNodeHandle } from '../node/open-node.ts';
import type { Peers } from './peers.ts';

export interface CommittedMembersOptions {
  readonly node: RaftNodeHandle;
  readonly peers: Peers;
  readonly transport: Transport;
  readonly clock: Clock;
  /** Only a ring's removal is final. Any other member may be added again. */
  readonly isRemovalFinal: boolean;
}

/** A joiner whose admission was lost with a leader is usually added again within this many ticks. */
const REMOVED_AFTER_TICKS = 4;
const REMOVED_ALERT = ' removed';

export class CommittedMembers {
  /** Whether the user has called `readIndex`. A ring's own reads need no explanation. */
  hasReaders = false;
  readonly #options: CommittedMembersOptions;
  /** The last answer of a peer. */
  #reported: readonly NodeId[] = [];
  /** Selects the peer to ask. It moves on after each failure. */
  #failures = 0;
  #removedTicks = 0;
  #isAsking = false;

  constructor(options: CommittedMembersOptions) {
    this.#options = options;
  }

  /** A guess, which is good enough for passing a query to another member. */
  get seemsRemoved(): boolean {
    return seemsRemoved(this.#options.node.status());
  }

  /** The connected peers that are likely to be members, the likeliest first. */
  get likelyMembers(): NodeId[] {
    const { node, transport } = this.#options;
    const { removedBy = [], members } = node.status();
    const connected = new Set(transport.peers());
    const known = new Set([...this.#reported, ...removedBy, ...members]);
    return [...known].filter((id) => connected.has(id));
  }

  /** Resolves with undefined if neither this node nor the peer that it has asked can tell now. */
  async read(): Promise<readonly NodeId[] | undefined> {
    const { peers, transport } = this.#options;
    const own = await this.readLocally();
    if (own) return own;

    // The members that this node knows may all have left, and a joiner knows none.
    const candidates = [...new Set([...this.likelyMembers, ...transport.peers()])].filter((id) => {
      const report = peers.reportOf(id);
      return report === undefined || report.followsRing !== undefined;
    });
    const peer = candidates[this.#failures % candidates.length];
    const response = peer === undefined ? undefined : await peers.ask(peer, { kind: 'members' });
    if (response?.kind !== 'members') {
      this.#failures += 1;
      return undefined;
    }
    this.#reported = response.members;
    return response.members;
  }

  /** Resolves with undefined unless this node is a member, has a leader, and no change is in progress. */
  async readLocally(): Promise<readonly NodeId[] | undefined> {
    const { node, clock } = this.#options;
    if (node.core.leader === undefined || this.seemsRemoved) return undefined;
    using limit = deadline(clock, node.options.electionTimeoutMs);
    const [read] = await Promise.allSettled([RaftNodeHandle.read(node, { signal: limit.signal })]);

    const { members, configurationIndex, commitIndex } = node.status();
    return read.status === 'fulfilled' && configurationIndex <= commitIndex ? members : undefined;
  }

  /** Once a removal is certain, rejects the waiting reads if it is final, or else says why they wait. */
  async tick(): Promise<void> {
    const { node, isRemovalFinal } = this.#options;
    const driver = RaftNodeHandle.driverOf(node);
    const status = node.status();
    if (!seemsRemoved(status)) {
      this.#removedTicks = 0;
      driver.alerts.clear(REMOVED_ALERT);
      return;
    }
    if (status.pendingReads === 0 || this.#isAsking) return;
    // The health monitor reports a member without a leader, but a learner never forgets its leader.
    const isReported = status.leader === undefined || driver.alerts.isOpen(REMOVED_ALERT);
    if (!isRemovalFinal && (isReported || !this.hasReaders)) return;

    this.#isAsking = true;
    const members = await this.read().finally(() => (this.#isAsking = false));
    if (members) this.#removedTicks = members.includes(node.self) ? 0 : this.#removedTicks + 1;
    if (this.#removedTicks < REMOVED_AFTER_TICKS || !this.seemsRemoved) return;

    if (!isRemovalFinal) {
      const problem = `'${node.self}' was removed from its group, so readIndex waits until it is added again: it can be stopped`;
      driver.alerts.raise(REMOVED_ALERT, problem);
      return;
    }
    const text = `'${node.self}' was removed from its group, so its own state is no longer current; read on a member, or use query, which asks one`;
    driver.rejectReads(new RaftError('RAFT_WRONG_IDENTITY', text));
  }
}

function seemsRemoved({ self, members, leader, removedBy, configuration }: RaftStatus): boolean {
  if (leader === self || members.length === 0) return false;
  if (!members.includes(self)) return true;
  if (leader !== undefined) return removedBy?.includes(leader) === true;
  // A learner never campaigns, so no peer has a reason to tell it of its removal.
  return removedBy !== undefined || configuration.learners.includes(self);
}
