/**
 * Inputs (events) and outputs (effects) of the core. Both are plain values, so a trace is a list of
 * events and a replay is a fold over it.
 */
import type { NodeId } from '@ds/transport';
import type { Configuration, MemberChange } from '../configuration/configuration.ts';
import type { RaftError } from '../errors.ts';
import type { EntryKind, LogEntry, SessionTag } from '../log/entry.ts';
import type { LogBase, LogPosition, LogWrite } from '../log/raft-log.ts';
import type { RaftMessage, SnapshotMessage } from './message.ts';

/** An entry that a client asks to append. */
export interface Proposal {
  readonly kind: EntryKind;
  readonly command: Uint8Array;
  readonly tag: SessionTag | undefined;
  /** For `'configuration'`: the membership changes, from which the leader builds the command. */
  readonly changes?: readonly MemberChange[] | undefined;
}

export type RaftEvent =
  /** A clock tick. `random` is a fresh sample from [0, 1), the core's only source of randomness. */
  | { readonly kind: 'time'; readonly nowMs: number; readonly random: number }
  | {
      readonly kind: 'message';
      readonly from: NodeId;
      readonly message: RaftMessage;
      readonly nowMs: number;
    }
  | { readonly kind: 'propose'; readonly proposals: readonly Proposal[]; readonly nowMs?: number }
  /** A read request. `id` is returned in `Ready.reads`. */
  | { readonly kind: 'read'; readonly id: number; readonly nowMs: number }
  /** All initial members have reported empty logs: start with this configuration. */
  | { readonly kind: 'bootstrap'; readonly configuration: Configuration }
  /** The node's heartbeat claims that `from` leads an idle log with this end; see quiescence.ts. */
  | {
      readonly kind: 'claim';
      readonly from: NodeId;
      readonly end: LogPosition;
      readonly nowMs: number;
    }
  /** The response to a claim. `peer` needs no heartbeat of this group before `untilMs`. */
  | {
      readonly kind: 'agreement';
      readonly peer: NodeId;
      readonly term: number;
      readonly untilMs: number;
      readonly nowMs: number;
    }
  /** The host was suspended, so more time may have passed than `nowMs` shows. */
  | { readonly kind: 'resumed' }
  /** Persists the durable watermarks if no other write has done so. */
  | { readonly kind: 'save-watermarks' }
  /**
   * The write with this sequence number is durable, as are all earlier ones. `term` and `index` are
   * only a consistency check: durability is derived from the sequence number.
   */
  | {
      readonly kind: 'persisted';
      readonly sequence: number;
      readonly term: number;
      readonly index: number;
    }
  | { readonly kind: 'applied'; readonly index: number }
  /** Entries read from the log in response to `Ready.loads`. */
  | { readonly kind: 'loaded'; readonly peer: NodeId; readonly entries: readonly LogEntry[] }
  /** The transport did not accept a message for `peer`. */
  | { readonly kind: 'undelivered'; readonly peer: NodeId }
  /** The transport has drained its queue to `peer`, or has reconnected to it. */
  | { readonly kind: 'reachable'; readonly peer: NodeId }
  /** A snapshot at `index` is being sent to `peer`. */
  | { readonly kind: 'snapshot-sending'; readonly peer: NodeId; readonly index: number }
  /** The snapshot transfer to `peer` has ended. Its next responses will show its progress. */
  | { readonly kind: 'snapshot-ended'; readonly peer: NodeId }
  /** A received snapshot is complete and durable. */
  | { readonly kind: 'staged'; readonly base: LogBase }
  /** The state machine has been durably restored from the snapshot at this position. */
  | { readonly kind: 'restored'; readonly position: LogPosition }
  /** The state machine is durable up to `index`. Compact, keeping `tailEntries` before it. */
  | { readonly kind: 'compact'; readonly index: number; readonly tailEntries: number }
  | { readonly kind: 'transfer'; readonly to: NodeId | undefined };

export interface Outgoing {
  readonly to: NodeId;
  readonly message: RaftMessage;
}

/** A log write with its sequence number. */
export interface SequencedWrite extends LogWrite {
  readonly sequence: number;
  readonly term: number;
  readonly index: number;
}

/** Outcome of a `propose` event: the first `accepted` proposals were appended. */
export interface Proposed {
  readonly proposals: readonly Proposal[];
  readonly accepted: number;
  readonly firstIndex: number;
  readonly term: number;
  /** Why the remaining proposals were rejected. */
  readonly refusal: 'RAFT_NOT_LEADER' | 'RAFT_OVERLOADED' | RaftError | undefined;
}

/** Entries that a follower needs and that must be read from the log on disk. */
export interface Load {
  readonly peer: NodeId;
  readonly firstIndex: number;
  readonly lastIndex: number;
}

/** The next entries to apply: committed and locally durable. */
export interface Apply {
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The entries, or `undefined` when they must be read from the log. */
  readonly entries: readonly LogEntry[] | undefined;
  /** The entries are not shared, so the state machine may mutate their bytes. */
  readonly areOwn: boolean;
}

/**
 * Unordered effects, each returned once. Messages that must wait for a sync come in a later one.
 */
export interface Ready {
  readonly write: SequencedWrite | undefined;
  readonly messages: readonly Outgoing[];
  readonly proposed: readonly Proposed[];
  /** At most one range is being applied at a time. */
  readonly apply: Apply | undefined;
  readonly loads: readonly Load[];
  /** Reads that can be served, because the state machine has reached their read index. */
  readonly reads: readonly { readonly id: number; readonly index: number }[];
  /** These followers need a snapshot. */
  readonly snapshotsWanted: readonly NodeId[];
  readonly snapshotReplies: readonly {
    readonly from: NodeId;
    readonly id: number;
    readonly offset: number;
  }[];
  readonly snapshotChunks: readonly { readonly from: NodeId; readonly message: SnapshotMessage }[];
  /** The log has been durably reset to the staged snapshot: restore the state machine from it. */
  readonly restore: LogPosition | undefined;
  /** The staged snapshot is obsolete and can be deleted. */
  readonly discardStaged: boolean;
}
