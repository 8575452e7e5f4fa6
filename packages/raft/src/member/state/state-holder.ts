/**
 * The contract between a member's state machine (member-machine.ts) and the *holder* of its state, which
 * is a plain object (object-machine.ts) or a storage engine (store-machine.ts).
 *
 * The holder keeps the user's state, the sessions and the lineage, makes them durable, and takes
 * snapshots. The machine decides what each entry does, through `EntryRules`.
 */
import type { ApplyResult } from '../../interfaces/state-machine.ts';
import type { CommittedEntry, SessionTag } from '../../log/entry.ts';
import type { Attempt } from '../../state-machine/apply-entry.ts';
import type { Effect } from '../../state-machine/effect.ts';
import type { KvStateMachine } from '../../state-machine/kv-state-machine.ts';
import type { Lineage } from '../../state-machine/lineage.ts';
import type { EncodedChanges } from './change-feed.ts';

export interface StateHolder extends KvStateMachine {
  readonly kind: 'object' | 'store';
  /** The user's object. Absent for the kind `store`. */
  readonly state?: object;
  /** A new object whenever the state has been replaced. */
  readonly lineage: Lineage;
  /** Whether the session would answer this command without running it. */
  isAnswered(tag: SessionTag): boolean;
  /** Does the slow part of `BatchState.digest`. Call it before the batch, and apply nothing meanwhile. */
  prepareDigest(): Promise<void>;
}

/** What the holder calls while it applies a batch. */
export interface EntryRules {
  /**
   * Applies a command or an effect that its session has not answered yet. Returns undefined to end the
   * batch before it. An exception stops the node.
   */
  applyEntry(entry: CommittedEntry, state: BatchState): ApplyResult | undefined;
  /** The entries up to `index` have run, and none has been answered yet. */
  finishBatch(index: number): void;
}

/** The state, with what the current batch has changed so far. A refused attempt changes nothing. */
export interface BatchState {
  /** Its result is the changes, or `misfit` if they name a part that the state lacks. */
  applyEffect(effect: Effect): Attempt<EncodedChanges | 'misfit'>;
  /** Runs the user's `apply`. */
  runCommand(entry: CommittedEntry, needsChanges: boolean): Attempt<CommandRun>;
  /** The hash of the whole state. */
  digest(): number;
}

/** What the user's `apply` has done for one command. Call either `keep` or `discard`. */
export interface CommandRun {
  readonly result: Uint8Array;
  /** The hash of its changes, by which members compare their outcomes. */
  readonly hash: number;
  /** Empty unless they were asked for. */
  readonly changes: EncodedChanges;
  keep(): void;
  discard(): void;
}
