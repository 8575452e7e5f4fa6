/**
 * Group commit: durable writes share one sync, and the next group accumulates while it runs.
 *
 * Invariant: a write is acknowledged only by a sync that started after its record reached the file.
 *
 * A lone writer may opt into a blocking sync, which saves the round trip to the thread pool. A loop
 * of such writes would never return to the event loop, so after a few milliseconds of blocking
 * syncs the next one is asynchronous.
 *
 * The shared `CommitQueue` does not fit, because the records are already in the log, and a failed
 * sync must never be retried.
 *
 * Cost: one sync per group. Source: Gray and Reuter, "Transaction Processing" (1993), 9.4.
 */
import { isResourceExhausted, type StorageError } from '../errors.ts';
import type { WriteAheadLog } from './write-ahead-log.ts';
import type { YielderClock } from './yielder.ts';

interface Waiter {
  readonly mayBlock: boolean;
  readonly resolve: () => void;
  readonly reject: (error: StorageError) => void;
}

/**
 * How many microtasks to wait before a sync, so that writers woken by the previous sync can send
 * their next write and share this one. A writer behind several async layers needs several
 * microtasks to get here, and a microtask is cheap.
 */
const GATHERING_TURNS = 16;

/** The limits of consecutive blocking syncs: their total duration and their number. */
const MAX_BLOCKED_MS = 5;
const MAX_BLOCKING_SYNCS = 64;

/** The options of `new GroupCommit`. */
export interface GroupCommitOptions {
  /** The log to flush and sync. */
  readonly log: WriteAheadLog;
  /** The sequence of the newest operation in the log. */
  lastSequence(): number;
  /** Marks the store as failed; returns the error for its writers. */
  onFailure(cause: unknown): StorageError;
  /** The default of `request`'s `mayBlock`. @default false */
  readonly blockingSync?: boolean | undefined;
  /** Times the blocking syncs. @default only their number is limited */
  readonly clock?: Pick<YielderClock, 'monotonic'> | undefined;
}

/** Shares one sync of a {@link WriteAheadLog} among all durable writes that wait for it. */
export class GroupCommit {
  readonly #options: GroupCommitOptions;
  #waiters: Waiter[] = [];
  #running: Promise<void> | undefined;
  #syncs = 0;
  #hasFailed = false;
  /** The duration and number of the blocking syncs since the last asynchronous one. */
  #blockedMs = 0;
  #blockingSyncs = 0;

  constructor(options: GroupCommitOptions) {
    this.#options = options;
  }

  /** How many groups have been synced. */
  get syncs(): number {
    return this.#syncs;
  }

  /**
   * Resolves once all records currently in the log are durable.
   * @param mayBlock allows a blocking sync, if no other request joins the group
   */
  request(mayBlock: boolean = this.#options.blockingSync === true): Promise<void> {
    const { log, lastSequence } = this.#options;
    if (lastSequence() <= log.syncedSequence) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#waiters.push({ mayBlock, resolve, reject });
      this.#running ??= this.#run();
    });
  }

  /** After a failure: rejects all pending writers and stops syncing. */
  reject(error: StorageError): void {
    this.#hasFailed = true;
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const { reject } of waiters) reject(error);
  }

  /** Resolves once no sync is in flight. Never rejects. */
  async idle(): Promise<void> {
    await this.#running;
  }

  /**
   * Syncs the log, then writes and syncs a sync marker, an empty record that says how far the log
   * is durable. Call it on close, when there are no writers.
   */
  async finish(): Promise<void> {
    await this.request();
    await this.idle();
    const { log } = this.#options;
    this.#mark();
    await log.sync();
  }

  async #run(): Promise<void> {
    const { log, lastSequence, onFailure } = this.#options;
    let group: Waiter[] = [];
    try {
      await gather();
      while (this.#waiters.length > 0) {
        // Writes that arrive during the sync are not covered by it, and form the next group.
        log.flush();
        group = this.#waiters;
        this.#waiters = [];
        const target = lastSequence();

        if (!this.#trySyncBlocking(group)) {
          this.#blockedMs = 0;
          this.#blockingSyncs = 0;
          await log.sync();
        }
        this.#syncs += 1;

        log.advance(target);
        for (const { resolve } of group) resolve();
        group = [];

        // The resolved writers may write again, and their records then make a sync marker needless.
        await gather();
        if (this.#waiters.length === 0 && !this.#hasFailed) this.#mark();
      }
    } catch (cause) {
      const error = onFailure(cause);
      for (const { reject } of group) reject(error);
    } finally {
      this.#running = undefined;
    }
  }

  /** Syncs on this thread for a lone writer that allows it; returns whether it did. */
  #trySyncBlocking(group: readonly Waiter[]): boolean {
    if (group.length > 1 || !group[0]!.mayBlock) return false;
    if (this.#blockedMs >= MAX_BLOCKED_MS || this.#blockingSyncs >= MAX_BLOCKING_SYNCS) {
      return false;
    }
    const { log, clock } = this.#options;
    const startMs = clock?.monotonic() ?? 0;
    if (!log.trySyncBlocking()) return false;
    this.#blockedMs += (clock?.monotonic() ?? 0) - startMs;
    this.#blockingSyncs += 1;
    return true;
  }

  /**
   * Appends a sync marker, an empty record that says how far the log is durable. Without it,
   * recovery would mistake later corruption of the last synced writes for a torn write. If the disk
   * is full, the marker is skipped, and a later one covers those writes.
   */
  #mark(): void {
    const { log, lastSequence } = this.#options;
    try {
      log.append([], lastSequence() + 1);
    } catch (error) {
      if (isResourceExhausted(error)) return;
      throw error;
    }
    log.flush();
  }
}

async function gather(): Promise<void> {
  for (let turn = 0; turn < GATHERING_TURNS; turn += 1) await undefined;
}
