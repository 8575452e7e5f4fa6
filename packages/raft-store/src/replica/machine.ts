/**
 * The Raft state machine of one shard. `openKvStateMachine` supplies the atomic batches, client
 * sessions and snapshots. This class runs the operations, and keeps the state in memory in step
 * with the stored one.
 *
 * A batch changes the memory first and the engine a moment later. `isSettled` is false in between
 * if a reader could notice: a lock is gone but its write is not there yet, or the layout has changed.
 */

import type { Clock } from '@ds/clock';
import {
  type ApplyResult,
  type CommittedEntry,
  type KvStateMachine,
  type KvStateMachineSnapshot,
  openKvStateMachine,
  type RaftNode,
  type StateMachine,
} from '@ds/raft';
import { unusedIndex } from '@ds/raft/internal';
import type { KeyValueStore, Reader, Transaction } from '@ds/storage';
import { Decoder, decode, type Encoder, encode } from '../format/codec.ts';
import { MAX_KEY_BYTES } from '../format/keys.ts';
import { addsData, type Operation, readCommand, startsWithSweep } from '../format/operations.ts';
import { CONTENDED, type Outcome, writeOutcome } from '../format/outcomes.ts';
import { assert, InvariantViolation } from '../invariant.ts';
import { paced } from '../pacer.ts';
import { CommitProtocol } from './commit-protocol.ts';
import { configure, importItems, sweep } from './maintenance.ts';
import { type ShardEvent, ShardState } from './shard-state.ts';

/**
 * How long applied changes may stay in memory before they are written to the engine. It is longer
 * than the records of a transaction usually exist.
 */
const WRITE_BACK_MS = 100;
/**
 * The longest pause after each 64 KiB of a snapshot that is being restored. It is short, because
 * the shard may lack redundancy until the restore ends.
 */
const MAX_RESTORE_REST_MS = 20;

export class ShardMachine implements StateMachine {
  /** Every value is copied on its way to a user (`entryOf` in items.ts). */
  readonly acceptsViews = true;
  readonly isRestoreInterruptible = true;
  readonly state: ShardState;
  /** A sequence number that the engine has reached. */
  visibleSequence = 0;
  isSettled = true;
  isApplying = false;
  /** Called after each batch and each restore. */
  onApplied: (events: readonly ShardEvent[]) => void = () => {};
  readonly #protocol: CommitProtocol;
  #inner!: KvStateMachine;
  /** Paces restores. The node's clock would round each rest up to a heartbeat tick. */
  readonly #clock: Clock;
  /** False while the node recovers, which serves nothing yet. */
  #isServing = false;
  #lastRunIndex = 0;
  #isCacheValid = true;

  private constructor(shard: number, clock: Clock) {
    this.#clock = clock;
    this.state = new ShardState(shard);
    this.#protocol = new CommitProtocol(this.state);
  }

  static async open(store: KeyValueStore, shard: number, clock: Clock): Promise<ShardMachine> {
    const machine = new ShardMachine(shard, clock);
    machine.#inner = await openKvStateMachine({
      store,
      maxKeyBytes: MAX_KEY_BYTES,
      writeBackMs: WRITE_BACK_MS,
      isDeletion: (command) => machine.isDeletion(command),
      isFatal: (error) => error instanceof InvariantViolation,
      apply: (changes, command, { index }) => machine.#run(changes, command, index),
    });
    machine.#load(machine.#inner);
    machine.visibleSequence = machine.state.counters.sequence;
    return machine;
  }

  /** The stored state. */
  get reader(): KvStateMachine {
    return this.#inner;
  }

  get appliedIndex(): number {
    return this.#inner.appliedIndex;
  }

  get appliedTerm(): number {
    return this.#inner.appliedTerm;
  }

  get isLowOnSpace(): boolean {
    return this.#inner.isLowOnSpace === true;
  }

  opened(node: RaftNode, clock: Clock): void {
    this.#inner.opened?.(node, clock);
    this.#isServing = true;
  }

  /**
   * A forced promotion may have lost writes, whose versions and offsets in the change log programs still
   * hold. If new writes got them again, a stale conditional write would succeed, and a feed would skip
   * changes. So both continue at unused numbers. This runs before the survivor starts, because the calls
   * that have waited for it are the first to write.
   *
   * The change log is reset, which expires every earlier position. Its former entries are *abandoned*:
   * a move that is past its commit still replays them, and then the janitor deletes them.
   */
  skipLostNumbers(changes: Transaction): void {
    const { state } = this;
    const { counters } = state;
    const unused = (last: number): number => unusedIndex(last, this.#clock.now()).number;
    counters.sequence = state.lastDeletion = this.visibleSequence = unused(counters.sequence);
    counters.logStart = counters.logEnd = unused(counters.logEnd);
    state.saveCounters(changes);
  }

  snapshotBytes(): number {
    return this.#inner.health?.().usedBytes ?? Number.POSITIVE_INFINITY;
  }

  probeSpace(): void {
    this.#inner.probeSpace?.();
  }

  isDeletion(command: Uint8Array): boolean {
    try {
      return !decode(readCommand, command).operations.some(addsData);
    } catch (error) {
      // A malformed command changes nothing, and its proposer learns why when it is applied.
      if (error instanceof RangeError || error instanceof TypeError) return true;
      throw error;
    }
  }

  /** A sweep is a command of a few bytes, but applying it can rewrite thousands of keys. */
  isCostly(command: Uint8Array): boolean {
    try {
      return startsWithSweep(new Decoder(command));
    } catch (error) {
      // Applying a malformed command reports it.
      if (error instanceof RangeError) return false;
      throw error;
    }
  }

  /** The commands are only read, so the inner machine need not copy them. */
  async apply(entries: readonly CommittedEntry[]): Promise<readonly ApplyResult[]> {
    this.isApplying = true;
    const results = await this.#inner.apply(entries, true);
    if (!this.#isCacheValid) this.#load(this.#inner);
    this.#publish(this.state.events?.splice(0) ?? []);
    return results;
  }

  sync(): Promise<number> {
    return this.#inner.sync();
  }

  snapshot(): KvStateMachineSnapshot {
    return this.#inner.snapshot();
  }

  /** Paced, because the member serves other shards meanwhile. */
  async restore(...[position, chunks]: Parameters<StateMachine['restore']>): Promise<void> {
    this.isApplying = true;
    this.isSettled = false;
    await this.#inner.restore(
      position,
      this.#isServing ? paced(chunks, this.#clock, MAX_RESTORE_REST_MS) : chunks,
    );
    this.#load(this.#inner);
    this.state.events?.splice(0);
    this.#publish(['reset']);
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #load(reader: Reader): void {
    this.state.load(reader);
    this.#protocol.load(reader);
    this.#isCacheValid = true;
  }

  #publish(events: readonly ShardEvent[]): void {
    this.visibleSequence = this.state.counters.sequence;
    this.isApplying = false;
    this.isSettled = true;
    this.onApplied(events);
  }

  #run(changes: Transaction, bytes: Uint8Array, index: number): Uint8Array {
    const { operations, refused, timeMs } = decode(readCommand, bytes);
    // The memory may be ahead of the stored state in two cases, and is then loaded again:
    // - The previous command threw, so its changes to the engine were rolled back.
    // - This entry has run before, because the engine failed a read and the batch is repeated.
    if (!this.#isCacheValid || index <= this.#lastRunIndex) {
      this.#load(changes);
      this.state.events?.splice(0, Infinity, 'reset');
    }
    this.#lastRunIndex = index;
    this.#isCacheValid = false;
    const skipped = refused.length > 0 ? new Set(refused) : undefined;
    const eventCount = this.state.events?.length ?? 0;
    const { sequence } = this.state.counters;
    try {
      const outcomes = operations.map((operation, position) =>
        skipped?.has(position) ? CONTENDED : this.#perform(changes, operation, timeMs),
      );
      assert(
        this.state.counters.sequence >= sequence,
        'the sequence number of a shard never falls',
      );
      this.state.saveCounters(changes);
      this.#isCacheValid = true;
      return encode(writeOutcomes, outcomes);
    } catch (error) {
      this.isSettled = false;
      this.state.events?.splice(eventCount);
      throw error;
    }
  }

  #perform(changes: Transaction, operation: Operation, timeMs: number): Outcome {
    switch (operation.type) {
      case 'commit':
        return this.#protocol.commit(changes, operation, timeMs);
      case 'resolve':
        this.isSettled = false;
        return this.#protocol.resolve(changes, operation, timeMs);
      case 'inquire':
        return this.#protocol.inquire(changes, operation, timeMs);
      case 'forget':
        return this.#protocol.forget(changes, operation);
      case 'configure':
        this.isSettled = false;
        return configure(this.state, changes, operation, timeMs);
      case 'import':
        return importItems(this.state, changes, operation);
      case 'sweep':
        return sweep(this.state, changes, operation);
    }
  }
}

function writeOutcomes(out: Encoder, outcomes: readonly Outcome[]): void {
  out.list(outcomes, writeOutcome);
}
