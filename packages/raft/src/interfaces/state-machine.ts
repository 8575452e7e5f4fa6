/**
 * The interface of the replicated state machine, to which every member applies the same entries.
 *
 * The Raft log provides durability, so `apply` need not sync. It must store the applied index
 * atomically with its changes, so that a restart resumes at exactly the right entry.
 */
import type { Clock } from '@ds/clock';
import type { CommittedEntry } from '../log/entry.ts';
import type { RaftNode } from './node.ts';

/** The outcome of applying one entry, identical on every member. */
export type ApplyResult =
  | {
      readonly ok: true;
      /** The bytes that the proposer receives. */
      readonly result: Uint8Array;
    }
  | {
      readonly ok: false;
      /** Why the session did not admit the command. */
      readonly code: 'RAFT_SESSION_EXPIRED' | 'RAFT_SESSION_STALE';
    }
  /** The command was rejected and had no effect. `cause` goes only to the proposer. */
  | {
      readonly ok: false;
      readonly code: 'RAFT_REFUSED';
      /** What `apply` threw. */
      readonly cause?: unknown;
    };

/**
 * The state as of `index`. Holds resources until released.
 * @advanced For a state machine of your own.
 */
export interface MachineSnapshot {
  /** The last entry that the snapshot includes. */
  readonly index: number;
  /** The term of that entry. */
  readonly term: number;
  /**
   * The snapshot's bytes in chunks of any size. Each call must yield the same bytes from the start.
   */
  chunks(): Iterable<Uint8Array>;
  /** Idempotent. */
  release(): void;
}

/**
 * An implementation must obey these rules:
 *  1. `apply` is deterministic: it uses no clock, randomness or node id.
 *  2. `apply`, `restore` and `close` are called one at a time, with entries in order and without
 *     gaps.
 *  3. `apply` rejects only if the local disk or memory has failed, which stops the node. An invalid
 *     command must produce a result instead, or any client could stop the cluster. After a
 *     rejection for resource exhaustion (`isResourceExhausted` of `@ds/storage`), `apply` is
 *     retried with the same entries, which must not take effect twice.
 *  4. The changes of one `apply` and its applied index survive a crash atomically.
 * @advanced A part of the member that `openRaftMember` assembles.
 */
export interface StateMachine {
  /** The last applied entry, initially as recovered from storage; 0 if there is none. */
  readonly appliedIndex: number;
  /** The term of the entry at `appliedIndex`. */
  readonly appliedTerm: number;
  /**
   * Called once when the node has opened. Lets the state machine propose background commands, such
   * as lease expiry, while the node leads. That activity must end with `close`.
   */
  opened?(node: RaftNode, clock: Clock): void;
  /**
   * Resolves with one result per entry, once their effects are visible to reads. Must not mutate
   * the entries' bytes unless `areOwn` is true.
   */
  apply(entries: readonly CommittedEntry[], areOwn?: boolean): Promise<readonly ApplyResult[]>;
  /**
   * Whether commands and snapshot chunks may be views of the transport's frames. The machine must
   * then hand no part of them to a user.
   * @private
   */
  readonly acceptsViews?: boolean;
  /**
   * Whether the `chunks` of `restore` throw once the node stops. `close` must then save no partial
   * state. Otherwise closing waits for the restore.
   * @private
   */
  readonly isRestoreInterruptible?: boolean;
  /** Whether `command` only deletes. While disks are full, the leader admits only such commands. */
  isDeletion?(command: Uint8Array): boolean;
  /**
   * Whether `command` does far more work than its size suggests. It ends its batch, which bounds
   * the memory and the pauses of a member that is catching up.
   */
  isCostly?(command: Uint8Array): boolean;
  /**
   * Estimates the size of a snapshot. With it, a node that has gone quiet discards a log that is
   * larger than that, or whose state is below 16 MiB, regardless of `compactionTailEntries`.
   */
  snapshotBytes?(): number;
  /** Whether the disk is full, so that `apply` uses up a reserve. */
  readonly isLowOnSpace?: boolean;
  /** Looks for free space in the background. Called every second while `isLowOnSpace`. */
  probeSpace?(): void;
  /**
   * Resolves with an applied index that would survive a power loss. The log of a purely in-memory
   * state machine, which resolves with 0, is never compacted.
   */
  sync(): Promise<number>;
  /** Takes a consistent snapshot. Must be cheap, and must not block later applies. */
  snapshot(): MachineSnapshot;
  /**
   * Replaces the state with a snapshot. After a crash during the restore, the next start must find
   * the old state or an empty one with applied index 0, never a mixture.
   */
  restore(
    meta: { readonly index: number; readonly term: number },
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): Promise<void>;
  /** Idempotent. */
  close(): Promise<void>;
}
