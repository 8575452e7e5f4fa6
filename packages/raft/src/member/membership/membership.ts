/** The parts that know whether a member belongs to its group, and that tie the group to a ring. */
import type { Clock } from '@ds/clock';
import type { NodeId, Transport } from '@ds/transport';
import { DialledPeers } from '../../driver/discovery/dialled-peers.ts';
import type { Ring } from '../../interfaces/ring.ts';
import type { RaftNodeHandle } from '../../node/open-node.ts';
import type { Peers } from '../../peers/peers.ts';
import { CommittedMembers } from './committed-members.ts';
import { OwnRemoval } from './own-removal.ts';
import type { RemovedDisks } from './removed-disks.ts';
import { type Follower, followRing, type RingParts } from './ring-option.ts';

export interface MembershipOptions {
  readonly node: RaftNodeHandle;
  readonly transport: Transport;
  readonly clock: Clock;
  /** The group's name. */
  readonly name: string;
  /** The ring whose nodes are the group's members. */
  readonly ring: Ring | undefined;
  readonly removedDisks: RemovedDisks;
  /** Given for a ring's own member: whether the ring has removed this node. */
  readonly hasLeftRing: (() => boolean) | undefined;
  /** Points the proposals of a node that is no member at those that are. */
  readonly passCallsTo: (members: readonly NodeId[]) => void;
}

export class Membership {
  readonly committed: CommittedMembers;
  readonly removal: OwnRemoval;
  /** For a ring's own member. */
  readonly ringParts: RingParts;
  readonly #options: MembershipOptions;
  #follower: Follower | undefined;

  constructor(options: MembershipOptions, peers: Peers) {
    const { node, transport, clock, ring, hasLeftRing, removedDisks } = options;
    this.#options = options;
    this.committed = new CommittedMembers({
      node,
      peers,
      transport,
      clock,
      onOutside: options.passCallsTo,
      isOfRing: hasLeftRing !== undefined,
    });
    this.removal = new OwnRemoval({
      node,
      members: this.committed,
      followsRing: ring !== undefined,
      hasLeftRing: ring ? () => this.#follower?.hasLeftRing === true : hasLeftRing,
    });
    this.ringParts = { peers, committedMembers: this.committed, removedDisks };
  }

  /** With the option `ring`, lets the ring change the group's members from now on. */
  followRing(): void {
    const { node, transport, clock, name, ring } = this.#options;
    if (ring === undefined) return;
    DialledPeers.of(transport).releasesPeers = true;
    this.#follower = followRing.get(ring)!({
      name,
      node,
      clock,
      committedMembers: () => this.committed.read(),
      reportOf: (peer) => this.ringParts.peers.reportOf(peer),
    });
  }

  stopFollowingRing(): void {
    this.#follower?.close();
  }
}
