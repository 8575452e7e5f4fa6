/** The `GET /status` document. */
import type { RaftStatus } from '@ds/raft';
import type { StoreStatus } from '@ds/storage';
import type { NodeId, TransportStatus } from '@ds/transport';
import type { Percentiles } from './latency-window.ts';

export interface KvCounters {
  /** Batches acknowledged to clients of this node. */
  readonly writes: number;
  /** Reads and scan pages served. */
  readonly reads: number;
  /** Failed operations. */
  readonly errors: number;
  /** Writes forwarded to the leader, including retries. */
  readonly forwarded: number;
}

export interface KvStatus {
  readonly id: NodeId;
  readonly role: RaftStatus['role'];
  readonly term: number;
  readonly leader: NodeId | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly members: readonly NodeId[];
  /** Whether this node is a member. False if the cluster knows it under another disk id. */
  readonly isMember: boolean;
  /** The voting members; during a change, those of the new configuration. */
  readonly voters: readonly NodeId[];
  /** During a change, the voters of the old configuration, whose majority is needed too. */
  readonly outgoing: readonly NodeId[];
  /** Snapshots that this process has received and installed. */
  readonly snapshotsInstalled: number;
  /** The leader's replication progress for each peer; empty on other nodes. */
  readonly peers: RaftStatus['peers'];
  readonly counters: KvCounters;
  /** Over the last ten seconds, as seen by this node. */
  readonly latency: { readonly write: Percentiles; readonly read: Percentiles };
  readonly store: StoreStatus;
  readonly transport: TransportStatus;
  readonly uptimeMs: number;
}

type RaftFields = Omit<KvStatus, 'counters' | 'latency' | 'store' | 'transport' | 'uptimeMs'>;

export function describeRaft(raft: RaftStatus, isMember: boolean): RaftFields {
  return {
    id: raft.self,
    role: raft.role,
    term: raft.term,
    leader: raft.leader ?? null,
    commitIndex: raft.commitIndex,
    appliedIndex: raft.appliedIndex,
    firstIndex: raft.firstIndex,
    lastIndex: raft.lastIndex,
    members: raft.members,
    isMember,
    voters: raft.configuration.voters,
    outgoing: raft.configuration.outgoing,
    snapshotsInstalled: raft.snapshotsInstalled,
    peers: raft.peers,
  };
}
