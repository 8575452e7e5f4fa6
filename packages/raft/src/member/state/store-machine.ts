/** Holds a member's state as keys and values in a storage engine; see state-holder.ts. */
import type { Clock } from '@ds/clock';
import type { KeyValueStore, Transaction } from '@ds/storage';
import { digestAfter, digestStore, NetChanges } from '../../apply/index.ts';
import type { RaftNode } from '../../interfaces/node.ts';
import type { ApplyResult } from '../../interfaces/state-machine.ts';
import type { CommittedEntry } from '../../log/entry.ts';
import type { LogPosition } from '../../log/raft-log.ts';
import { type Attempt, atomically } from '../../state-machine/apply-entry.ts';
import { isDeletingEffect } from '../../state-machine/effect.ts';
import {
  KeyValueMachine,
  type KvStateMachineOptions,
} from '../../state-machine/kv-state-machine.ts';
import { Lineage } from '../../state-machine/lineage.ts';
import { encodePosition } from '../../state-machine/store-keys.ts';
import type { WriteSet } from '../../state-machine/write-set.ts';
import type { EncodedChanges } from './change-feed.ts';
import { DELETED } from './changes.ts';
import { MemberMachine, type MemberMachineOptions } from './member-machine.ts';
import type { CommandRun, EntryRules, StateHolder } from './state-holder.ts';

export interface StoreMachineOptions extends Pick<MemberMachineOptions, 'hasEffects' | 'outcomes'> {
  readonly store: KeyValueStore;
  readonly apply: KvStateMachineOptions['apply'] | undefined;
}

export function openStoreMachine(options: StoreMachineOptions): Promise<MemberMachine> {
  const hasApply = options.apply !== undefined;
  return MemberMachine.open({ ...options, hasApply }, async (rules) => {
    const holder = new StoreMachine(options, rules);
    await holder.recover();
    return holder;
  });
}

class StoreMachine extends KeyValueMachine implements StateHolder {
  readonly kind = 'store';
  lineage!: Lineage;
  readonly #store: KeyValueStore;
  readonly #rules: EntryRules;
  #clock!: Clock;
  /** The digest of the store as of the last `prepareDigest`. */
  #storedDigest = 0;

  constructor({ store, apply, hasEffects }: StoreMachineOptions, rules: EntryRules) {
    // Without `apply`, the rules run no command.
    super({ store, apply: apply!, ...(hasEffects && { isDeletion: isDeletingEffect }) });
    this.#store = store;
    this.#rules = rules;
  }

  override opened(node: RaftNode, clock: Clock): void {
    super.opened(node, clock);
    this.#clock = clock;
  }

  override async recover(): Promise<void> {
    await super.recover();
    // A store begins empty, so the hash of its initial state is 0.
    this.lineage = new Lineage(this.#store, this.appliedIndex, 0);
  }

  protected override runCommand(entry: CommittedEntry, writes: WriteSet): ApplyResult | undefined {
    return this.#rules.applyEntry(entry, {
      applyEffect: ({ changes }) =>
        atomically(writes, () => {
          writeChanges(writes, changes);
          return changes;
        }),
      runCommand: (command, needsChanges) => this.#runApply(command, writes, needsChanges),
      digest: () => digestAfter(this.#storedDigest, this, writes.operations()),
    });
  }

  #runApply(entry: CommittedEntry, writes: WriteSet, needsChanges: boolean): Attempt<CommandRun> {
    const changes: Uint8Array[] = [];
    const net = new NetChanges();
    const onWrite: WriteSet['onWrite'] = (key, value) => {
      net.write(key, value);
      if (needsChanges) changes.push(key.slice(1), value?.slice() ?? DELETED);
    };
    // A `const` first, so that it dies young; see `inspectableProxy` in state-machine/object-state.ts.
    writes.onWrite = onWrite;
    const attempt = atomically(writes, () => this.callApply(entry, writes));
    writes.onWrite = undefined;

    // After an error of the store, the attempt is no outcome of the command. The node must stop.
    if (writes.failure !== undefined) throw writes.failure.cause;
    if (!attempt.ok) return attempt;
    const { result } = attempt;
    const discard = (): void => writes.rollBack();
    return { ok: true, result: { result, hash: net.hash, changes, keep() {}, discard } };
  }

  protected override finishBatch(index: number, writes: WriteSet): void {
    this.lineage.write(index, writes);
    this.#rules.finishBatch(index);
  }

  protected override positionRecord(position: LogPosition): Uint8Array {
    return encodePosition(position, this.lineage.isExecuting);
  }

  /** Reads the whole store, in slices. */
  async prepareDigest(): Promise<void> {
    const snapshot = this.snapshot();
    try {
      this.#storedDigest = await digestStore(snapshot, this.#clock);
    } finally {
      snapshot.release();
    }
  }
}

/** Applies the changes of a store's effect. No typed value is empty, so that stands for a delete. */
export function writeChanges(
  target: Pick<Transaction, 'put' | 'delete'>,
  changes: EncodedChanges,
): void {
  for (let at = 0; at < changes.length; at += 2) {
    if (changes[at + 1]!.length === 0) target.delete(changes[at]!);
    else target.put(changes[at]!, changes[at + 1]!);
  }
}
