/** The public interface of a gossip node. */
import type { NodeId, Unsubscribe } from '@ds/transport';
import type { GossipError } from './errors.ts';
import type { MemberState, Metadata } from './member-record.ts';

export interface Member {
  readonly id: NodeId;
  readonly state: MemberState;
  /** Increases when the member refutes a suspicion, changes its metadata, or restarts. */
  readonly incarnation: number;
  readonly address: string | undefined;
  readonly metadata: Metadata;
}

export interface MemberChange {
  readonly member: Member;
  /** Undefined for a member that this node did not know. */
  readonly previous: Member | undefined;
}

export interface Broadcast {
  /** The node that called `broadcast`. */
  readonly from: NodeId;
  readonly payload: unknown;
}

export interface GossipStatus {
  readonly self: NodeId;
  readonly state: 'running' | 'leaving' | 'closed';
  /** The number of known members in each state, including this node. */
  readonly members: Readonly<Record<MemberState, number>>;
  /** 1 on a healthy node, and up to 8 on one that has evidence of being slow or cut off. */
  readonly healthMultiplier: number;
  readonly queuedUpdates: number;
  readonly queuedBroadcasts: number;
  readonly sent: number;
  readonly received: number;
  /** Messages that were malformed, or of another cluster or protocol version. */
  readonly rejected: number;
  /** How often this node overrode an accusation or a record of an earlier run. */
  readonly refutations: number;
  /** Records of new members that were ignored because `maxMembers` were live. */
  readonly droppedMembers: number;
  /** Broadcasts that were delivered here but not forwarded, because the queue was full. */
  readonly droppedBroadcasts: number;
  readonly lastProblem: GossipError | undefined;
}

export interface Gossip extends AsyncDisposable {
  readonly self: NodeId;
  /** The alive and suspect members by id, including this node. `all` adds the dead and departed. */
  members(options?: { readonly all?: boolean }): Member[];
  /** Whether `id` is alive or suspect. O(1), and may be passed unbound. */
  readonly isAlive: (id: NodeId) => boolean;
  /** Reports each change of a member, including this node. Past changes are not replayed. */
  onChange(listener: (change: MemberChange) => unknown): Unsubscribe;
  /**
   * Replaces this node's metadata, of at most 1,024 bytes as JSON.
   * @throws {GossipError} `GOSSIP_TOO_LARGE`, `GOSSIP_CLOSED`.
   */
  setMetadata(metadata: Metadata): void;
  /**
   * Sends plain data of at most 4,096 bytes to the other members: best effort, unordered, and at
   * most once per running node.
   * @throws {GossipError} `GOSSIP_TOO_LARGE`, `GOSSIP_QUEUE_FULL`, `GOSSIP_CLOSED`.
   */
  broadcast(payload: unknown): void;
  onBroadcast(listener: (broadcast: Broadcast) => unknown): Unsubscribe;
  /** Announces the departure for a few gossip rounds, then closes. An abort ends only the wait. */
  leave(options?: { readonly signal?: AbortSignal }): Promise<void>;
  status(): GossipStatus;
  /** Stops without notice, so the others detect a failure. The transport stays open. */
  close(): Promise<void>;
}
