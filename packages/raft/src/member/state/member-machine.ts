/**
 * The state machine of `openRaftMember`: it applies the committed entries to the user's state.
 *
 * The user's code is the option `execute`. Old logs, rings and commands in bytes use `apply`. Each has its
 * kind of entry:
 *
 * - Only the leader runs `execute`, and logs the changes as an *effect*. Members copy them into the state.
 *   The last effect that has changed the state is the *head*. The leader computes each effect on top of
 *   the previous one, its *base*, without waiting for that to commit. The base may never be applied, for
 *   example if leadership is lost. So an effect whose base is not the head is *void*, and changes nothing.
 * - With `apply`, the log holds the *commands*, and every member runs them. The states differ if the code
 *   is not deterministic, or not the same everywhere. So the members compare a *checksum* of the outcomes.
 *
 * The state itself is in the `holder`, a plain object or a store (state-holder.ts). A batch goes like this:
 *
 * 1. The method `apply` passes the batch to the holder, which answers retried entries from their sessions.
 * 2. For each other entry the holder calls `#applyEntry`. That asks `actionFor` (entry-action.ts) what the
 *    entry means, and does it.
 * 3. The holder calls `#finishBatch`, and stores what the batch has changed.
 * 4. The subscribers get the changes (change-feed.ts), and the node gets the results.
 *
 * **Pauses.** If this member cannot give an entry the outcome that the group has given it, the machine
 * *pauses* before that entry. It then accepts entries without applying them, so that its node keeps voting
 * and replicating. The divergence guard (apply/divergence-guard.ts) ends the pause: it calls `repair` with
 * another member's state, and then `resume`, which takes the missed entries from the log.
 *
 * **The first effect.** A group with an old log moves to `execute`. It has moved once it has a head
 * (`lineage.isExecuting`), and refuses commands from then on. Effects need the same state on every member,
 * so the leader's first effect (commands/executor.ts) ends any difference, in one of two ways:
 *
 * - An *initial* effect replaces the whole state with the leader's.
 * - A *digest* effect is for a state that cannot be sent in one entry. It has no changes. Every member
 *   restarts its checksum from a hash of its whole state, and a member that differs is then repaired.
 *
 * **States from before there were checksums** (apply/upgrade-from-0-7.ts) need two more rules:
 *
 * - They have no checksum, so the leader logs a digest effect to compare them. That effect has the id
 *   `NO_EFFECT` and does not become the head, so the group keeps running commands.
 * - They may lack effects, because their release counted an effect as applied without making its changes.
 *   `pauseForSkippedEffects` checks for that wherever a state arrives, from the disk or in a snapshot.
 *   `resume` never goes back before `appliedIndex`, so only another state ends that pause.
 */
import type { Clock } from '@ds/clock';
import type { KvHealth } from '@ds/kv';
import type { Bounds, Entry } from '@ds/storage';
import { ignoreResourceExhaustion } from '@ds/storage/internal';
import type { Unsubscribe } from '@ds/transport';
import type { GuardedMachine, Outcomes, Pause } from '../../apply/index.ts';
import type { RaftNode } from '../../interfaces/node.ts';
import type { ApplyResult } from '../../interfaces/state-machine.ts';
import type { CommittedEntry } from '../../log/entry.ts';
import type { LogPosition, RaftLog } from '../../log/raft-log.ts';
import {
  type Effect,
  isDigestEffect,
  isSameEffect,
  NO_EFFECT,
} from '../../state-machine/effect.ts';
import type {
  KvStateMachine,
  KvStateMachineSnapshot,
} from '../../state-machine/kv-state-machine.ts';
import type { Lineage } from '../../state-machine/lineage.ts';
import { ownCopy } from '../../state-machine/write-set.ts';
import { ChangeFeed } from './change-feed.ts';
import { actionFor, type EntryKinds } from './entry-action.ts';
import type { BatchState, EntryRules, StateHolder } from './state-holder.ts';

export interface MemberMachineOptions extends EntryKinds {
  readonly outcomes: Outcomes;
}

/**
 * What came of one entry: its result, or the reason why the machine must pause before it.
 *
 * - `no-apply`: the entry is a command, and this member was not given `apply`.
 * - `misfit`: the effect changes a part that this state lacks, so the state differs from the leader's.
 * - `replay`: after a restart, new code gives the command another outcome than its caller was told.
 */
type Applied = ApplyResult | { readonly pause: 'no-apply' | 'misfit' | 'replay' };
type Results = Promise<readonly ApplyResult[]>;
type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

const READ_BYTES = 2 ** 20;

export class MemberMachine implements KvStateMachine, GuardedMachine {
  /** Closing need not wait for a restore, because neither holder saves half of one. */
  readonly isRestoreInterruptible = true;
  holder!: StateHolder;
  readonly changes: ChangeFeed = new ChangeFeed(this);
  /** Remembers the outcome of each command of `apply`, to detect a replay that differs. */
  readonly outcomes: Outcomes;

  /** Why no entries are applied; undefined while they are. */
  pause: Pause | undefined;
  /** The last entry that the node has handed over. It is ahead of `appliedIndex` during a pause. */
  offeredIndex = 0;
  /** Set by the guard. Called when the machine has paused by itself, or has installed a snapshot. */
  onNeedsCheck: (() => void) | undefined;

  readonly #kinds: EntryKinds;
  /**
   * Settles when the holder is idle. `repair` and `resume` wait for it, but a batch need not. The node
   * sends one batch at a time, and `repair` and `resume` work only during a pause, when batches are skipped.
   */
  #busy: Promise<unknown> = Promise.resolve();

  private constructor(options: MemberMachineOptions) {
    this.#kinds = options;
    this.outcomes = options.outcomes;
  }

  static async open(
    options: MemberMachineOptions,
    openHolder: (rules: EntryRules) => Promise<StateHolder>,
  ): Promise<MemberMachine> {
    const machine = new MemberMachine(options);
    machine.holder = await openHolder({
      applyEntry: (entry, state) => machine.#applyEntry(entry, state),
      finishBatch: (index) => machine.#finishBatch(index),
    });
    machine.holder.onApplied(() => machine.changes.publish());
    machine.offeredIndex = machine.appliedIndex;
    machine.pause = pauseForSkippedEffects(machine.lineage);
    return machine;
  }

  /** How the state came about: its last effect (the `head`), and the checksum of its commands. */
  get lineage(): Lineage {
    return this.holder.lineage;
  }

  /**
   * False in a group with only `execute` until its first effect is applied. That effect replaces this
   * member's `initial`, which may differ from the leader's and so must not answer a query. A state that
   * commands have built before `apply` was removed is no longer `initial`, and may answer.
   */
  get isInitialized(): boolean {
    return this.#kinds.hasApply || this.lineage.isExecuting || this.lineage.lastCommand > 0;
  }

  // --- A batch ---------------------------------------------------------------------------------

  /**
   * Called by the node, with one batch at a time. Resolves with one result for each entry.
   * @param areOwn whether the node no longer needs the entries' bytes, so that they need no copy
   */
  apply(entries: readonly CommittedEntry[], areOwn?: boolean): Results {
    this.offeredIndex = entries[entries.length - 1]!.index;
    if (this.pause !== undefined || !this.#needsDigest(entries)) {
      return this.#applyOrSkip(entries, areOwn);
    }
    const applying = this.holder.prepareDigest().then(() => this.#applyOrSkip(entries, areOwn));
    this.#busy = applying;
    return applying;
  }

  /** Applies the entries up to a pause, and reports the rest as skipped. */
  #applyOrSkip(entries: readonly CommittedEntry[], areOwn: boolean | undefined): Results {
    if (this.pause !== undefined) return Promise.resolve(entries.map(skipped));

    const applying = this.#applyBatch(entries, areOwn);
    this.#busy = applying;
    if (this.pause === undefined) return applying;

    // An entry of this batch has paused the machine, so the results end before it.
    return applying.then((results) => {
      this.onNeedsCheck?.();
      return entries.map((entry, at) => results[at] ?? skipped(entry));
    });
  }

  /** The entries run before this returns, so `pause` is then up to date. The promise is for their write. */
  #applyBatch(entries: readonly CommittedEntry[], areOwn: boolean | undefined): Results {
    const wasExecuting = this.lineage.isExecuting;
    const applying = this.holder.apply(entries, areOwn);
    const hasFirstEffect = !wasExecuting && this.lineage.isExecuting;
    if (!hasFirstEffect) return applying;

    // The group has moved to `execute`, so the user may now change the code. A restart must not replay
    // the commands before this entry with that code, so the state is made durable.
    return applying.then((results) => this.syncIfPossible().then(() => results));
  }

  /** Whether the batch has a digest effect, for which the holder must prepare the hash of its state. */
  #needsDigest(entries: readonly CommittedEntry[]): boolean {
    // Only a group that can log effects, but still runs commands, has digests.
    if (!this.#kinds.hasEffects || this.lineage.isExecuting) return false;
    return entries.some(({ kind, command }) => kind === 'command' && isDigestEffect(command));
  }

  #finishBatch(index: number): void {
    this.changes.batchHasRun();
    this.outcomes.finishBatch(index);
  }

  // --- One entry -------------------------------------------------------------------------------

  /** Returns undefined if the machine pauses before `entry`, which ends the batch. */
  #applyEntry(entry: CommittedEntry, state: BatchState): ApplyResult | undefined {
    const applied = this.#act(entry, state);
    if (!('pause' in applied)) return applied;
    this.pause = { reason: applied.pause, entry };
    return undefined;
  }

  #act(entry: CommittedEntry, state: BatchState): Applied {
    const action = actionFor(entry.command, this.#kinds, this.lineage);
    switch (action.kind) {
      case 'apply-effect':
        return this.#applyEffect(entry.index, action.effect, state);
      case 'run-command':
        return this.#runCommand(entry, state);
      // The entry changes nothing: it is void, a refusal, or the effect of a command that has only read.
      case 'answer':
        return action.result;
      case 'pause':
        return { pause: 'no-apply' };
    }
  }

  #applyEffect(index: number, effect: Effect, state: BatchState): Applied {
    const { lineage } = this;
    const attempt = state.applyEffect(effect);
    // An effect that no member can apply, such as a malformed initial state, is refused without a pause.
    if (!attempt.ok) return attempt;
    const changes = attempt.result;
    if (changes === 'misfit') return { pause: 'misfit' };

    // The members of a group with `apply` may differ, so the leader can ask them all to hash their states.
    if (effect.isDigest && !lineage.isExecuting) {
      this.outcomes.restartChecksum(lineage, index, state.digest());
    }
    // An initial effect replaces the whole state, so the commands before it need no comparison.
    if (effect.isInitial) lineage.forgetCommands();

    // The next effect must name this one as its base. The digest for states without a checksum has the id
    // `NO_EFFECT`, and leaves the head as it is.
    if (!isSameEffect(effect.id, NO_EFFECT)) lineage.head = effect.id;

    if (this.changes.hasListeners && changes.length > 0) {
      // For a whole new state, the subscribers get a reset instead of changes.
      this.changes.add(index, effect.isInitial ? undefined : changes.map(ownCopy));
    }
    return { ok: true, result: effect.outcome };
  }

  /** Only in a group with `apply`. */
  #runCommand(entry: CommittedEntry, state: BatchState): Applied {
    const attempt = state.runCommand(entry, this.changes.hasListeners);
    const run = attempt.ok ? attempt.result : undefined;

    // After a restart, the command may be running for the second time, with new code. Its changes are
    // kept only if `record` accepts their hash. A refusal is an outcome too, and has no hash.
    const isAccepted = this.outcomes.record(this.lineage, entry.index, run?.hash);
    if (!isAccepted) {
      run?.discard();
      return { pause: 'replay' };
    }
    if (!attempt.ok) return attempt;

    const { result, changes, keep } = attempt.result;
    keep();
    if (changes.length > 0) this.changes.add(entry.index, changes);
    return { ok: true, result };
  }

  // --- Replacing the state, and ending a pause -------------------------------------------------

  /**
   * Called by the node, with the leader's snapshot. Raft then continues after `position`, so no missed
   * entry remains to be applied, and the pause ends without `resume`.
   */
  async restore(position: LogPosition, chunks: Chunks): Promise<void> {
    await this.repair(position, chunks);
    this.offeredIndex = position.index;
    this.pause = pauseForSkippedEffects(this.lineage);
    this.onNeedsCheck?.();
  }

  /**
   * Replaces the state with a snapshot, and leaves the machine paused. The node may have offered entries
   * after `position`, and does not offer them again, so the guard must then call `resume`.
   */
  repair(position: LogPosition, chunks: Chunks): Promise<void> {
    this.pause = { reason: 'repair' };
    return this.#whenIdle(async () => {
      this.changes.stateWillBeReplaced(position.index);
      this.outcomes.forget();
      await this.holder.restore(position, chunks);
      this.offeredIndex = Math.max(this.offeredIndex, position.index);
      this.pause = pauseForSkippedEffects(this.lineage) ?? this.pause;
    });
  }

  /** Applies the entries that the pause has skipped, and ends it, unless a new pause has begun meanwhile. */
  resume(log: RaftLog): Promise<void> {
    return this.#whenIdle(async () => {
      const { pause } = this;
      const isSamePause = (): boolean => this.pause === pause;

      // The machine stays paused meanwhile, so that the node's new entries cannot overtake these.
      while (pause && isSamePause() && this.appliedIndex < this.offeredIndex) {
        const entries = log.read(this.appliedIndex + 1, this.offeredIndex, READ_BYTES);
        if (this.#needsDigest(entries)) await this.holder.prepareDigest();
        if (isSamePause()) await this.#applyBatch(entries, true);
      }

      if (isSamePause() && !pauseForSkippedEffects(this.lineage)) this.pause = undefined;
      else this.onNeedsCheck?.();
    });
  }

  #whenIdle(work: () => Promise<void>): Promise<void> {
    const running = this.#busy.then(work, work);
    this.#busy = running;
    return running;
  }

  // --- Durability ------------------------------------------------------------------------------

  /** Resolves with the index up to which the log may be compacted. */
  sync(): Promise<number> {
    return this.outcomes.syncWith(() => this.holder.sync());
  }

  /** On a full disk, it leaves the work to the next sync. */
  async syncIfPossible(): Promise<void> {
    await this.sync().catch(ignoreResourceExhaustion);
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#busy]);
    await this.outcomes.closeWith(async () => {
      await this.holder.close();
      // An object is in memory, and its holder can still save it after `close`. That spares the next
      // start a replay of the log.
      if (this.holder.kind === 'object') await this.syncIfPossible();
    }, this.lineage);
  }

  // --- Passed on to the holder unchanged -------------------------------------------------------

  /** The user's object; undefined for a store. */
  get state(): object | undefined {
    return this.holder.state;
  }

  get appliedIndex(): number {
    return this.holder.appliedIndex;
  }

  get appliedTerm(): number {
    return this.holder.appliedTerm;
  }

  get sessions(): number {
    return this.holder.sessions;
  }

  get isRestoring(): boolean {
    return this.holder.isRestoring;
  }

  get isLowOnSpace(): boolean {
    return this.holder.isLowOnSpace === true;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.holder.get(key);
  }

  range(bounds?: Bounds): Iterable<Entry> {
    return this.holder.range(bounds);
  }

  snapshot(): KvStateMachineSnapshot {
    return this.holder.snapshot();
  }

  onApplied(listener: () => void): Unsubscribe {
    return this.holder.onApplied(listener);
  }

  opened(node: RaftNode, clock: Clock): void {
    this.holder.opened?.(node, clock);
  }

  isDeletion(command: Uint8Array): boolean {
    return this.holder.isDeletion?.(command) === true;
  }

  health(): KvHealth {
    return this.holder.health?.() ?? {};
  }

  probeSpace(): void {
    this.holder.probeSpace?.();
  }
}

/** The pause of a state that lacks effects; undefined for any other. Only a copy of another state ends it. */
function pauseForSkippedEffects(lineage: Lineage): Pause | undefined {
  return lineage.hasSkippedEffects ? { reason: 'skipped-effects' } : undefined;
}

/** The result of an entry during a pause. To a proposer, `RAFT_SESSION_STALE` means an unknown outcome. */
function skipped({ kind }: CommittedEntry): ApplyResult {
  return kind === 'command'
    ? { ok: false, code: 'RAFT_SESSION_STALE' }
    : { ok: true, result: new Uint8Array(0) };
}
