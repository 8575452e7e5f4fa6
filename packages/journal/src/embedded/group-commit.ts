/**
 * Group commit: all waiting appends are applied together and written in one durable batch. The next
 * group accumulates while that write is in flight.
 *
 * Invariants:
 *  - A group starts only after the previous one has finished, so it reads committed state.
 *  - A group holds the store's write lock, so no index write intervenes between the reads of `with`
 *    and its commit.
 *  - `end` advances only after the store has synced, and readers stop at `end`. They never see a
 *    record that power loss could roll back and whose position would then be reused.
 *  - Callers get their outcome after the commit, even a rejection, because it may depend on other
 *    appends of the group.
 *
 * Source: Gray and Reuter, "Transaction Processing" (1993), 9.4.
 */

import { CommitQueue } from '@ds/internal';
import {
  type Bounds,
  type KeyValueStore,
  type Operation,
  type WriteOptions,
  WriteSet,
} from '@ds/storage';
import { isResourceExhausted, type WriteLock, writeLockOf } from '@ds/storage/internal';
import { storageFailed } from '../diagnostics.ts';
import { JournalError } from '../errors.ts';
import { Appender, type Changed, type JournalEnd, readEnd } from './appender.ts';
import { StreamFilter } from './stream-filter.ts';

/** State shared by the steps of one group. */
export interface Group {
  readonly appender: Appender;
  readonly data: WriteSet;
  /** Store operations in addition to those of `appender` and `data`. */
  readonly operations: Operation[];
}

interface Step {
  readonly run: (group: Group) => unknown;
  readonly isExclusive: boolean;
  readonly resolve: (result: never) => void;
  readonly reject: (error: unknown) => void;
  /** The step's result or error, delivered after the commit. */
  outcome: unknown;
  isRejected: boolean;
}

/**
 * How many microtask ticks to wait before a commit group starts. Callers whose append has just
 * resolved often append again at once, and the wait lets them join this group.
 */
const GATHERING_TICKS = 4;
const MAX_GROUP_OPERATIONS = 8_192;
const MAX_GROUP_BYTES = 4 * 2 ** 20;
const DURABLE: WriteOptions = { durable: true };

export class GroupCommit {
  readonly #store: KeyValueStore;
  readonly #lock: WriteLock;
  readonly #onCommit: (changed: Changed) => void;
  readonly #onFailure: (failure: JournalError) => void;
  /** The write options for a group of one step. */
  readonly #loneWrite: WriteOptions;
  readonly #queue = new CommitQueue<Step>(() => this.#commitGroup(), GATHERING_TICKS);
  #failure: JournalError | undefined;
  #end: JournalEnd;
  #group: OpenGroup;
  /** The number of steps in the group that is being written. */
  #committing = 0;
  /** The number of unfinished steps that only read. */
  #reading = 0;

  /**
   * @param onFailure called on a permanent failure, after which nothing is committed
   * @param blockingSync whether a group of one step asks for a blocking sync
   */
  constructor(
    store: KeyValueStore,
    onCommit: (changed: Changed) => void,
    onFailure: (failure: JournalError) => void,
    blockingSync = false,
  ) {
    this.#loneWrite = blockingSync ? { durable: true, blockingSync } : DURABLE;
    this.#store = store;
    this.#lock = writeLockOf(store);
    this.#onCommit = onCommit;
    this.#onFailure = onFailure;
    this.#end = readEnd(store);
    this.#group = new OpenGroup(store, this.#end);
  }

  /** The last durable record. */
  get end(): JournalEnd {
    return this.#end;
  }

  /** The appender of the open group. Only a running step may use it. */
  get appender(): Appender {
    return this.#group.appender;
  }

  /**
   * Commits the changes of `run` atomically. If `run` throws, it must have changed nothing. It is
   * called again if the store had no space for the entire group.
   * @param isExclusive runs the step in its own group, because it would conflict with other steps
   */
  commit<T>(run: (group: Group) => T, isExclusive = false): Promise<T> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise<T>((resolve, reject) => {
      this.#queue.add({ run, isExclusive, resolve, reject, outcome: undefined, isRejected: false });
    });
  }

  /** Runs a step that changes nothing, and resolves when what it has seen is durable. */
  read<T>(run: (group: Group) => T): Promise<T> {
    this.#reading += 1;
    return this.commit(run).finally(() => (this.#reading -= 1));
  }

  /** The number of changes that are queued or being written. */
  get unconfirmed(): number {
    return Math.max(0, this.#queue.size + this.#committing - this.#reading);
  }

  /** Resolves when no commit is in flight. Never rejects. */
  idle(): Promise<void> {
    return this.#queue.idle();
  }

  async #commitGroup(): Promise<void> {
    const turn = this.#lock.acquire();
    if (turn !== undefined) await turn;

    const group = this.#group;
    const steps = this.#queue.take((step, earlier) => {
      const first = earlier[0];
      if (first && (group.isFull || first.isExclusive || step.isExclusive)) return false;
      decide(step, group);
      return true;
    });
    this.#committing = steps.length;
    try {
      const changed = group.appender.finish();
      const operations = group.take();
      const options = steps.length === 1 && this.#queue.size === 0 ? this.#loneWrite : DURABLE;
      if (operations.length > 0) await this.#store.write(operations, options);
      if (steps[0]!.isExclusive) group.appender.clearCache();
      this.#end = { ...group.appender.end };
      this.#queue.noteSuccess();
      this.#onCommit(changed);
      for (const step of steps) answer(step);
    } catch (cause) {
      this.#fail(cause, steps);
    } finally {
      this.#committing = 0;
      this.#lock.release();
    }
  }

  /**
   * Handles a failed commit. If the store ran out of a resource, such as disk space, it is
   * unchanged and can be used again. One large step may be the cause, so the group is retried in
   * halves until that step is alone and the others have succeeded.
   */
  #fail(cause: unknown, steps: readonly Step[]): void {
    // Discards the group's in-memory changes, which did not reach the store.
    this.#group = new OpenGroup(this.#store, this.#end);
    const isTransient = isResourceExhausted(cause);
    if (isTransient && steps.length > 1) {
      this.#queue.retryInHalves(steps);
      return;
    }
    const message = isTransient
      ? 'the store is out of space, so nothing was appended; free some space and retry'
      : 'the store failed and the outcome of the append is unknown; reopen the store to find out';
    const error = new JournalError('JOURNAL_FAILED', message, { cause });
    if (!isTransient) this.#failure = error;
    const failed = isTransient ? steps : [...steps, ...this.#queue.takeAll()];
    for (const { reject } of failed) reject(error);
    if (!isTransient) this.#onFailure(error);
    storageFailed.publish({ error });
  }
}

/** Accumulates the store operations of one group. Reused for the next group. */
class OpenGroup implements Group {
  readonly appender: Appender;
  readonly #store: KeyValueStore;
  #operations: Operation[] = [];
  #bytes = 0;
  #data: WriteSet | undefined;

  constructor(store: KeyValueStore, end: JournalEnd) {
    this.#store = store;
    const filter = new StreamFilter(store);
    const keys = {
      get: (key: Uint8Array) => filter.get(key),
      range: (bounds?: Bounds) => store.range(bounds),
      put: (key: Uint8Array, value: Uint8Array) => {
        filter.add(key);
        this.#operations.push({ type: 'put', key, value });
        this.#bytes += value.length;
      },
      delete: (key: Uint8Array) => this.#operations.push({ type: 'delete', key }),
    };
    this.appender = new Appender(keys, end, store.maxValueBytes);
  }

  get data(): WriteSet {
    this.#data ??= new WriteSet(this.#store);
    return this.#data;
  }

  get operations(): Operation[] {
    return this.#operations;
  }

  /** Whether a larger group would block the event loop for too long. */
  get isFull(): boolean {
    const operations = this.#operations.length + this.appender.added + (this.#data?.size ?? 0);
    return operations >= MAX_GROUP_OPERATIONS || this.#bytes >= MAX_GROUP_BYTES;
  }

  /** Returns all operations and resets for the next group. */
  take(): Operation[] {
    const operations = this.#operations;
    // Spreading them into one call would overflow the stack at about 120,000 keys.
    for (const operation of this.#data?.operations() ?? []) operations.push(operation);
    this.#operations = [];
    this.#bytes = 0;
    this.#data = undefined;
    return operations;
  }
}

function decide(step: Step, group: Group): void {
  try {
    step.outcome = step.run(group);
    step.isRejected = false;
  } catch (error) {
    step.outcome = error;
    step.isRejected = true;
  }
}

function answer({ isRejected, outcome, resolve, reject }: Step): void {
  if (isRejected) reject(outcome);
  else resolve(outcome as never);
}
