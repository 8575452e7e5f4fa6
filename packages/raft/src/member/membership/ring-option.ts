/** How a member with the option `ring` hands itself to that ring (ring/following-group.ts). */
import type { Clock } from '@ds/clock';
import { type Validator, validator } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Ring } from '../../interfaces/ring.ts';
import type { RaftNodeHandle } from '../../node/open-node.ts';
import type { Report } from '../../peers/peer-protocol.ts';
import type { Peers } from '../../peers/peers.ts';
import type { CommittedMembers } from './committed-members.ts';
import type { RemovedDisks } from './removed-disks.ts';

export interface FollowerParts {
  /** The group's name. */
  readonly name: string;
  readonly node: RaftNodeHandle;
  readonly clock: Clock;
  /** See `CommittedMembers.read`. */
  committedMembers(): Promise<readonly NodeId[] | undefined>;
  reportOf(peer: NodeId): Report | undefined;
}

/** What a ring needs of its own member, beside the public calls. */
export interface RingParts {
  readonly peers: Peers;
  readonly committedMembers: CommittedMembers;
  readonly removedDisks: RemovedDisks;
}

export interface Follower {
  /** Whether the ring has removed this node. */
  readonly hasLeftRing: boolean;
  close(): void;
}

/** By the result of `openRing`, whose public type thus gains no member that a mock would lack. */
export const followRing: WeakMap<Ring, (parts: FollowerParts) => Follower> =
  /* @__PURE__ */ new WeakMap();

export const ringKind: Validator<Ring> = /* @__PURE__ */ validator(
  'the result of openRing, from the same copy of @ds/raft',
  (value) => followRing.has(value as Ring),
);
