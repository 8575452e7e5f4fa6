/** What this folder needs of a member's state machine. member/state/member-machine.ts implements it. */
import type { CommittedEntry } from '../log/entry.ts';
import type { LogPosition, RaftLog } from '../log/raft-log.ts';
import type { Lineage } from '../state-machine/lineage.ts';
import type { Outcomes } from './outcomes.ts';

/** Why a machine has stopped applying. */
export type Pause =
  | { readonly reason: 'replay' | 'no-apply' | 'misfit'; readonly entry: CommittedEntry }
  | { readonly reason: 'skipped-effects' | 'repair' };

export interface GuardedMachine {
  /** A new object whenever the state has been replaced. */
  readonly lineage: Lineage;
  readonly outcomes: Outcomes;
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  /** The last entry that the node has handed over. It is ahead of `appliedIndex` during a pause. */
  readonly offeredIndex: number;
  readonly pause: Pause | undefined;
  readonly isRestoring: boolean;
  /** Called when the machine has paused by itself, or has installed a snapshot of the leader. */
  onNeedsCheck: (() => void) | undefined;
  /** Replaces the state with a snapshot from within the log. The machine stays paused until `resume`. */
  repair(
    position: LogPosition,
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): Promise<void>;
  /** Applies the entries that were accepted during the pause, and ends that. */
  resume(log: RaftLog): Promise<void>;
  sync(): Promise<number>;
}
