/**
 * Group commit: all appends that wait are decided together and go to the store in one durable
 * batch. While it is under way, the next group gathers.
 *
 * Invariants:
 *  - A group is decided only when the one before it has ended, so it reads what is committed.
 *  - `end` moves only when the store has synced. Readers go no further: they never see a record
 *    that a power cut could take back, whose position would then be given to another.
 *  - Whoever waits is answered after the commit, also with a refusal: it may rest on what others of
 *    the group have appended.
 *
 * Source: Gray and Reuter, "Transaction Processing" (1993), 9.4.
 */
import { type Bounds, isShortage, type KeyValueStore, type Operation } from '@ds/storage';
import { JournalError } from '../errors.ts';
import { Appender, type Changed, type JournalEnd, readEnd } from './appender.ts';
import { WriteSet } from './write-set.ts';

/** What steps of one group share. */
export interface Group {
  readonly appender: Appender;
  readonly data: WriteSet;
  /** Operations beside those of the two. */
  readonly operations: Operation[];
}

interface Step {
  readonly run: (group: Group) => unknown;
  readonly isExclusive: boolean;
  readonly resolve: (result: never) => void;
  readonly reject: (error: unknown) => void;
  /** What it has come to in the group, to be told after the commit. */
  outcome: unknown;
  isRejected: boolean;
}

/** Turns of the promise queue in which callers that were just answered may join the next group. */
const GATHERING_TICKS = 3;
const MAX_GROUP_OPERATIONS = 8_192;
const MAX_GROUP_BYTES = 4 * 2 ** 20;

export class GroupCommit {
  readonly #store: KeyValueStore;
  readonly #onCommit: (changed: Changed) => void;
  readonly #onFailure: (failure: JournalError) => void;
  #steps: Step[] = [];
  #running: Promise<void> | undefined;
  #failure: JournalError | undefined;
  #end: JournalEnd;
  #group: OpenGroup;
  /** How many steps may share a group: fewer after the store had no room for one. */
  #maxGroupSize = Number.POSITIVE_INFINITY;

  /** @param onFailure hears of the failure after which nothing is committed any more */
  constructor(
    store: KeyValueStore,
    onCommit: (changed: Changed) => void,
    onFailure: (failure: JournalError) => void,
  ) {
    this.#store = store;
    this.#onCommit = onCommit;
    this.#onFailure = onFailure;
    this.#end = readEnd(store);
    this.#group = new OpenGroup(store, this.#end);
  }

  /** The last record that is durable. */
  get end(): JournalEnd {
    return this.#end;
  }

  /**
   * Commits what `run` does to a group, whole or not at all; it changes nothing when it throws. It
   * is called again when the store had no room for the whole group.
   * @param isExclusive for a step that reads or changes what other steps of a group would change
   */
  commit<T>(run: (group: Group) => T, isExclusive = false): Promise<T> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise<T>((resolve, reject) => {
      this.#steps.push({
        run,
        isExclusive,
        resolve,
        reject,
        outcome: undefined,
        isRejected: false,
      });
      this.#running ??= this.#run();
    });
  }

  /** Resolves when nothing is under way; never rejects. */
  async idle(): Promise<void> {
    await this.#running;
  }

  async #run(): Promise<void> {
    await gather();
    while (this.#steps.length > 0) {
      await this.#commitGroup();
      await gather();
    }
    this.#running = undefined;
  }

  async #commitGroup(): Promise<void> {
    const group = this.#group;
    const steps: Step[] = [];
    try {
      do {
        const step = this.#steps[steps.length]!;
        steps.push(step);
        decide(step, group);
      } while (!group.isFull && this.#mayJoin(steps));
      const changed = group.appender.finish();
      const operations = group.take();
      if (operations.length > 0) await this.#store.write(operations, { durable: true });
      if (steps[0]!.isExclusive) group.appender.clearCache();
      this.#end = { ...group.appender.end };
      this.#steps.splice(0, steps.length);
      this.#maxGroupSize *= 2;
      this.#onCommit(changed);
      for (const step of steps) answer(step);
    } catch (cause) {
      this.#fail(cause, steps.length);
    }
  }

  #mayJoin(steps: readonly Step[]): boolean {
    const next = this.#steps[steps.length];
    if (next === undefined || steps.length >= this.#maxGroupSize) return false;
    return !next.isExclusive && !steps[0]!.isExclusive;
  }

  /**
   * After a shortage nothing was written, and later groups may fare better. One step may be to
   * blame, so they are tried again in smaller groups, until it is alone.
   */
  #fail(cause: unknown, count: number): void {
    // What the group has changed in memory is not in the store.
    this.#group = new OpenGroup(this.#store, this.#end);
    const isTransient = isShortage(cause);
    if (isTransient && count > 1) {
      this.#maxGroupSize = count >> 1;
      return;
    }
    const message = isTransient
      ? 'the store has no room, so nothing was appended; make room and try again'
      : 'the store has failed, and whether the records are kept shows when it is opened again';
    const error = new JournalError('JOURNAL_FAILED', message, { cause });
    if (!isTransient) this.#failure = error;
    const failed = this.#steps.splice(0, isTransient ? count : this.#steps.length);
    for (const { reject } of failed) reject(error);
    if (!isTransient) this.#onFailure(error);
  }
}

/** What the steps of one group do to the store, and then those of the next. */
class OpenGroup implements Group {
  readonly appender: Appender;
  readonly #store: KeyValueStore;
  #operations: Operation[] = [];
  #bytes = 0;
  #data: WriteSet | undefined;

  constructor(store: KeyValueStore, end: JournalEnd) {
    this.#store = store;
    const keys = {
      get: (key: Uint8Array) => store.get(key),
      range: (bounds?: Bounds) => store.range(bounds),
      put: (key: Uint8Array, value: Uint8Array) => {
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

  /** Whether more would hold the event loop for too long. */
  get isFull(): boolean {
    const operations = this.#operations.length + this.appender.added;
    return operations >= MAX_GROUP_OPERATIONS || this.#bytes >= MAX_GROUP_BYTES;
  }

  /** Hands over all operations, and is ready for the next group. */
  take(): Operation[] {
    const operations = this.#operations;
    if (this.#data !== undefined) operations.push(...this.#data.operations());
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

function answer({ isRejected: isRefused, outcome, resolve, reject }: Step): void {
  if (isRefused) reject(outcome);
  else resolve(outcome as never);
}

async function gather(): Promise<void> {
  for (let turn = 0; turn < GATHERING_TICKS; turn += 1) await undefined;
}
