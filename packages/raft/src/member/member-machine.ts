/**
 * The state machine of `openRaftMember`. An entry is either a command, which `apply` runs on every
 * member, or an effect of `execute` (state-machine/effect.ts).
 *
 * **Effects.** An effect names its base, the effect that the leader computed it on. It is applied only
 * if that is the *head*, the last effect that has changed the state. Otherwise it is *void*: it changes
 * nothing, its session does not remember it, and the leader executes the command again. Every member
 * has the same head at the same entry, so all agree. Safety rests on this check alone. With the first
 * effect, the state gets a format that 0.7.0 refuses, and is synced before the next entry.
 *
 * **Commands.** `Outcomes` (apply/) keeps what each has changed, and may reject a replay that differs.
 *
 * **Pauses.** The machine *pauses* before such a replay, and before an entry that it cannot apply. It then
 * accepts entries without applying them, so that its node keeps voting and replicating. `resume`
 * later takes them from the log.
 */
import type { Clock } from '@ds/clock';
import { invokeSafely } from '@ds/internal';
import type { KeyValueStore, Transaction } from '@ds/storage';
import { ignoreResourceExhaustion } from '@ds/storage/engine';
import { Listeners, type Unsubscribe } from '@ds/transport';
import {
  digestAfter,
  digestStore,
  type GuardedMachine,
  NetChanges,
  type Outcomes,
  type Pause,
} from '../apply/index.ts';
import { RaftError } from '../errors.ts';
import type { RaftNode } from '../interfaces/node.ts';
import type { ApplyResult } from '../interfaces/state-machine.ts';
import type { CommittedEntry, SessionTag } from '../log/entry.ts';
import type { RaftLog } from '../log/raft-log.ts';
import { refusalFrom } from '../refusal.ts';
import {
  decodeEffect,
  type Effect,
  isDeletingEffect,
  isDigestEffect,
  isEffect,
  isSameEffect,
  NO_EFFECT,
} from '../state-machine/effect.ts';
import { KeyValueMachine, type KvStateMachineOptions } from '../state-machine/kv-state-machine.ts';
import { Lineage } from '../state-machine/lineage.ts';
import { encodePosition, POSITION_KEY } from '../state-machine/store-keys.ts';
import { ownCopy, type WriteSet } from '../state-machine/write-set.ts';

export interface MemberMachineOptions {
  readonly store: KeyValueStore;
  /** Runs a command on a transaction of the store, or on a draft of the object. */
  readonly apply:
    | ((state: never, command: Uint8Array, entry: CommittedEntry) => Uint8Array)
    | undefined;
  /** False if commands are any bytes, so that none is an effect. */
  readonly hasEffects: boolean;
  readonly outcomes: Outcomes;
}

/** What an entry has changed: an object's patches as JSON, or a store's keys and values in turn. */
export interface EntryChanges {
  readonly index: number;
  /** Undefined if the whole state has been replaced. */
  readonly changes: readonly Uint8Array[] | undefined;
}

/** The result of a void effect. Compare it by identity. */
export const VOID: Uint8Array = Uint8Array.of(0xff);

/** The value of a delete among the changes of `apply`, whose puts may be empty. Compare it by identity. */
export const DELETED: Uint8Array = new Uint8Array(0);

const NOTHING = new Uint8Array(0);
const PAUSED = Uint8Array.of(0xfe);
/** Only a proposer of `node` itself can see this. To it, the outcome is unknown. */
const SKIPPED: ApplyResult = { ok: false, code: 'RAFT_SESSION_STALE' };
const NO_RESULT: ApplyResult = { ok: true, result: NOTHING };
const READ_BYTES = 2 ** 20;
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

export class MemberMachine extends KeyValueMachine implements GuardedMachine {
  lineage!: Lineage;
  pause: Pause | undefined;
  /** The last entry that the node has handed over. It is ahead of `appliedIndex` during a pause. */
  offeredIndex = 0;

  /** Called when the machine pauses by itself, and when it has restored a snapshot of the leader. */
  onPause: (() => void) | undefined;
  onRestored: (() => void) | undefined;

  readonly changeListeners: Listeners<[EntryChanges]> = new Listeners();
  readonly outcomes: Outcomes;
  protected readonly options: MemberMachineOptions;

  /** The hash and, if anybody listens, the changes of the entry that is being applied. */
  protected hash = 0;
  protected changed: readonly Uint8Array[] | undefined;
  /** The changes that subscribers get once their batch is written. */
  #unannounced: EntryChanges[] = [];
  #announcedIndex = 0;
  /** Whether commands have run whose changes have not been announced, and who waits for that. */
  #isMidBatch = false;
  readonly #betweenBatches: (() => void)[] = [];
  /** The effect that the current entry has applied, from `perform` until `settle`. */
  #effect: Effect | undefined;
  #clock!: Clock;
  /** The digest of the store before the batch that needs one. */
  #digestBefore = 0;
  /** Settles when no apply of the node, restore or catch-up is running. */
  #busy: Promise<unknown> = Promise.resolve();

  constructor(options: MemberMachineOptions) {
    const apply: KvStateMachineOptions['apply'] = (transaction, command, entry) =>
      options.apply!(this.stateFor(transaction) as never, command, entry);
    const isFatal = (error: unknown): boolean => error instanceof LaterFormat;
    super({
      store: options.store,
      apply,
      isFatal,
      isDeletion: options.hasEffects ? isDeletingEffect : () => false,
    });
    this.options = options;
    this.outcomes = options.outcomes;
    this.onApplied(() => {
      this.#announce();
      this.#isMidBatch = false;
      for (const call of this.#betweenBatches.splice(0)) call();
    });
  }

  /** The hash of the state before the first entry. */
  protected get seed(): number {
    return 0;
  }

  /** The first argument of `apply`. */
  protected stateFor(transaction: Transaction): unknown {
    return transaction;
  }

  override opened(node: RaftNode, clock: Clock): void {
    super.opened(node, clock);
    this.#clock = clock;
  }

  override async recover(): Promise<void> {
    await super.recover();
    this.lineage = new Lineage(
      this.options.store,
      this.appliedIndex,
      this.appliedIndex === 0 ? this.seed : 0,
    );
    this.offeredIndex = Math.max(this.offeredIndex, this.appliedIndex);
    if (this.lineage.hasSkippedEffects) this.pause = { reason: 'skipped-effects' };
  }

  /** Whether the session would answer this command without running it. */
  isAnswered(tag: SessionTag): boolean {
    return this.table.wouldAnswer(tag);
  }

  override apply(
    entries: readonly CommittedEntry[],
    areOwn?: boolean,
  ): Promise<readonly ApplyResult[]> {
    this.offeredIndex = entries[entries.length - 1]!.index;
    if (this.pause !== undefined || !this.#needsDigest(entries)) {
      return this.#applyNow(entries, areOwn);
    }
    const applying = this.prepareDigest().then(() => this.#applyNow(entries, areOwn));
    this.#busy = applying;
    return applying;
  }

  #applyNow(
    entries: readonly CommittedEntry[],
    areOwn: boolean | undefined,
  ): Promise<readonly ApplyResult[]> {
    if (this.pause !== undefined) return Promise.resolve(entries.map(skipped));
    const applying = this.#applyBatch(entries, areOwn);
    this.#busy = applying;
    // The commands have run by now, and only their write is pending.
    if (this.pause === undefined) return applying;
    return applying.then((results) => {
      this.onPause?.();
      return entries.map((entry, at) => results[at] ?? skipped(entry));
    });
  }

  /** Syncs after the group's first effect, so that 0.7.0 refuses the directory from then on. */
  #applyBatch(
    entries: readonly CommittedEntry[],
    areOwn: boolean | undefined,
  ): Promise<readonly ApplyResult[]> {
    const wasExecuting = this.lineage.isExecuting;
    const applying = super.apply(entries, areOwn);
    if (wasExecuting || !this.lineage.isExecuting) return applying;
    return applying.then((results) => this.syncIfPossible().then(() => results));
  }

  protected override positionRecord(position: Position): Uint8Array {
    return encodePosition(position, this.lineage.isExecuting);
  }

  #needsDigest(entries: readonly CommittedEntry[]): boolean {
    return (
      this.options.hasEffects &&
      !this.lineage.isExecuting &&
      entries.some(({ kind, command }) => kind === 'command' && isDigestEffect(command))
    );
  }

  /** Reads the whole store, in slices. Nothing is applied meanwhile. */
  protected async prepareDigest(): Promise<void> {
    const snapshot = this.snapshot();
    try {
      this.#digestBefore = await digestStore(snapshot, this.#clock);
    } finally {
      snapshot.release();
    }
  }

  /** The digest of the state with the changes that the batch has made so far. */
  protected digest(changes: WriteSet): number {
    return digestAfter(this.#digestBefore, this, changes.operations());
  }

  protected override perform(entry: CommittedEntry, changes: WriteSet): Uint8Array {
    this.changed = this.#effect = undefined;
    if (this.options.hasEffects && isEffect(entry.command)) {
      return this.#performEffect(entry, changes);
    }
    if (this.lineage.isExecuting) {
      throw new TypeError(
        'the group has moved to execute; propose through a member, and not through its node',
      );
    }
    if (this.options.apply !== undefined) return this.performCommand(entry, changes);
    this.pause = { reason: 'no-apply', entry };
    return PAUSED;
  }

  /** Runs `apply`, and sets `hash` and `changed`. */
  protected performCommand(entry: CommittedEntry, changes: WriteSet): Uint8Array {
    const changed: Uint8Array[] | undefined = this.changeListeners.size > 0 ? [] : undefined;
    this.changed = changed;
    const net = new NetChanges();
    changes.onWrite = (key, value) => {
      net.write(key, value);
      changed?.push(key.slice(1), value?.slice() ?? DELETED);
    };
    try {
      return super.perform(entry, changes);
    } finally {
      changes.onWrite = undefined;
      this.hash = net.hash;
    }
  }

  /** Makes the changes of the command that has just run final. A store has them already. */
  protected commitCommand(): void {}

  #performEffect(entry: CommittedEntry, changes: WriteSet): Uint8Array {
    // Before the move to `execute`, it can only be the malformed command of an earlier release's client.
    const effect = (this.lineage.isExecuting ? decodeOrStop : decodeEffect)(entry.command);
    if (!isSameEffect(effect.base, this.lineage.head)) return VOID;
    if (effect.isRefusal) throw refusalFrom(decoder.decode(effect.outcome));
    if (isSameEffect(effect.id, NO_EFFECT) && !effect.isDigest) return effect.outcome;

    this.changed = this.applyEffect(effect, changes);
    if (this.changed === undefined) {
      this.pause = { reason: 'misfit', entry };
      return PAUSED;
    }
    this.#effect = effect;
    return effect.outcome;
  }

  /** Returns the changes for subscribers; undefined, and changes nothing, if the effect does not fit. */
  protected applyEffect({ changes: written }: Effect, changes: WriteSet): EntryChanges['changes'] {
    writeChanges(changes, written);
    return written;
  }

  protected override settle(
    entry: CommittedEntry,
    result: ApplyResult,
    changes: WriteSet,
  ): ApplyResult | undefined {
    if (this.pause !== undefined) return undefined;
    if (this.#effect !== undefined) {
      this.#settleEffect(entry.index, this.#effect, changes);
      return result;
    }
    // An effect that changed nothing, and a command after the move to `execute`, are in no checksum.
    const isEffectEntry = this.options.hasEffects && isEffect(entry.command);
    if (this.lineage.isExecuting || isEffectEntry) return result;
    return this.#settleCommand(entry, result, changes);
  }

  /** Makes an applied effect the head, and queues its changes for the subscribers. */
  #settleEffect(index: number, effect: Effect, changes: WriteSet): void {
    if (effect.isDigest && !this.lineage.isExecuting) {
      this.outcomes.restartChecksum(this.lineage, index, this.digest(changes));
    }
    if (!isSameEffect(effect.id, NO_EFFECT)) this.lineage.head = effect.id;
    if (effect.isInitial) this.lineage.forgetCommands();

    if (this.changeListeners.size === 0 || effect.changes.length === 0) return;
    this.#unannounced.push({
      index,
      changes: effect.isInitial ? undefined : this.changed!.map(ownCopy),
    });
  }

  /** Keeps an outcome of `apply`. Returns undefined if it pauses instead. */
  #settleCommand(
    entry: CommittedEntry,
    result: ApplyResult,
    changes: WriteSet,
  ): ApplyResult | undefined {
    const { index } = entry;
    if (!this.outcomes.record(this.lineage, index, result.ok ? this.hash : undefined)) {
      changes.rollBack();
      this.pause = { reason: 'replay', entry };
      return undefined;
    }

    if (!result.ok) return result;
    this.commitCommand();
    if (this.changed?.length) this.#unannounced.push({ index, changes: this.changed });
    return result;
  }

  protected override isRemembered(result: ApplyResult): boolean {
    return !result.ok || result.result !== VOID;
  }

  protected override finishBatch(index: number, changes: WriteSet): void {
    this.#isMidBatch = true;
    // The record would make the state look whole.
    if (!this.lineage.hasSkippedEffects) this.lineage.write(index, changes);
    this.outcomes.finishBatch(index);
  }

  /** Adds a listener, and first gives it a reset, once the state is the one that later changes build on. */
  listenFromReset(listener: (changes: EntryChanges) => void): Unsubscribe {
    let stop: Unsubscribe | undefined;
    let isStopped = false;
    const start = (): void => {
      if (isStopped) return;
      stop = this.changeListeners.add(listener);
      invokeSafely('@ds/raft: a subscriber', listener, {
        index: this.appliedIndex,
        changes: undefined,
      });
    };
    void Promise.resolve().then(() => {
      if (this.#isMidBatch || this.isRestoring) this.#betweenBatches.push(start);
      else start();
    });
    return () => {
      isStopped = true;
      stop?.();
    };
  }

  /** Gives the subscribers the changes of the batches that have been written. */
  #announce(): void {
    // A repair may go back to an earlier entry. Its reset waits, so that no command is announced twice.
    if (this.#unannounced.length === 0 || this.appliedIndex < this.#announcedIndex) return;
    this.#announcedIndex = this.appliedIndex;
    const all = this.#unannounced;
    this.#unannounced = [];
    // A listener reads the state on a reset, and that has the later changes too.
    if (all.some(({ changes }) => changes === undefined)) {
      this.changeListeners.emit({ index: this.appliedIndex, changes: undefined });
    } else for (const each of all) this.changeListeners.emit(each);
  }

  override sync(): Promise<number> {
    return this.outcomes.syncWith(() => this.syncState());
  }

  /** On a full disk, it leaves that to the next sync. */
  async syncIfPossible(): Promise<void> {
    await this.sync().catch(ignoreResourceExhaustion);
  }

  protected syncState(): Promise<number> {
    return super.sync();
  }

  /** Installs a snapshot of the leader, for the node. */
  override async restore(meta: Position, chunks: Chunks): Promise<void> {
    this.pause = { reason: 'repair' };
    await this.#exclusively(() => this.#replace(meta, chunks));
    this.offeredIndex = meta.index;
    if (!this.lineage.hasSkippedEffects) this.pause = undefined;
    this.onRestored?.();
  }

  /** Replaces the state with a snapshot from within the log. The machine stays paused until `resume`. */
  repair(meta: Position, chunks: Chunks): Promise<void> {
    this.pause = { reason: 'repair' };
    return this.#exclusively(() => this.#replace(meta, chunks));
  }

  async #replace(meta: Position, chunks: Chunks): Promise<void> {
    this.#unannounced =
      this.changeListeners.size > 0 ? [{ index: meta.index, changes: undefined }] : [];
    this.outcomes.forget();
    await super.restore(meta, chunks);
    if (!this.lineage.isExecuting) return;
    const value = this.positionRecord(meta);
    await this.options.store.write([{ type: 'put', key: POSITION_KEY, value }]);
  }

  /** Applies the entries that were accepted during the pause, and ends that. One of them may cause another. */
  resume(log: RaftLog): Promise<void> {
    return this.#exclusively(async () => {
      const paused = this.pause;
      while (
        paused !== undefined &&
        this.pause === paused &&
        this.appliedIndex < this.offeredIndex
      ) {
        const entries = log.read(this.appliedIndex + 1, this.offeredIndex, READ_BYTES);
        if (this.#needsDigest(entries)) await this.prepareDigest();
        if (this.pause !== paused) break;
        // The commands run synchronously, so the node's own entries still find the machine paused.
        this.pause = undefined;
        const applying = this.#applyBatch(entries, true);
        this.pause ??= paused;
        await applying;
      }
      if (this.pause === paused && !this.lineage.hasSkippedEffects) this.pause = undefined;
      else this.onPause?.();
    });
  }

  #exclusively(work: () => Promise<void>): Promise<void> {
    const running = this.#busy.then(work, work);
    this.#busy = running;
    return running;
  }

  override async close(): Promise<void> {
    await Promise.allSettled([this.#busy]);
    await this.outcomes.closeWith(() => this.closeState(), this.lineage);
  }

  protected closeState(): Promise<void> {
    return super.close();
  }
}

type Position = { readonly index: number; readonly term: number };
type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** Applies the changes of a store's effect. No typed value is empty, so that stands for a delete. */
export function writeChanges(
  target: Pick<Transaction, 'put' | 'delete'>,
  changes: readonly Uint8Array[],
): void {
  for (let at = 0; at < changes.length; at += 2) {
    if (changes[at + 1]!.length === 0) target.delete(changes[at]!);
    else target.put(changes[at]!, changes[at + 1]!);
  }
}

/** Stops the node, because the other members can apply what this one cannot read. */
class LaterFormat extends RaftError {}

function decodeOrStop(command: Uint8Array): Effect {
  try {
    return decodeEffect(command);
  } catch (error) {
    throw error instanceof RaftError ? new LaterFormat(error.code, error.message) : error;
  }
}

function skipped({ kind }: CommittedEntry): ApplyResult {
  return kind === 'command' ? SKIPPED : NO_RESULT;
}
