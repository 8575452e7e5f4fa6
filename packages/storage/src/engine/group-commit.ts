/**
 * Group commit: durable writes share one sync, and the next group accumulates while it runs.
 *
 * Invariant: a write is acknowledged only by a sync that started after its record reached the file.
 * Cost: one sync per group. Source: Gray and Reuter, "Transaction Processing" (1993), 9.4.
 */
import { isResourceExhausted, type StorageError } from '../errors.ts';
import type { WriteAheadLog } from './write-ahead-log.ts';

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (error: StorageError) => void;
}

/**
 * Microtasks to wait before a sync, so that writers woken by the previous sync can join the group.
 * A caller behind several async layers needs several, and a microtask is cheap.
 */
const GATHERING_TURNS = 16;

export interface GroupCommitOptions {
  readonly log: WriteAheadLog;
  /** The sequence of the newest operation in the log. */
  lastSequence(): number;
  /** Marks the store as failed; returns the error for its writers. */
  onFailure(cause: unknown): StorageError;
}

export class GroupCommit {
  readonly #options: GroupCommitOptions;
  #waiters: Waiter[] = [];
  #running: Promise<void> | undefined;
  #syncs = 0;
  #hasFailed = false;

  constructor(options: GroupCommitOptions) {
    this.#options = options;
  }

  /** How many groups have been synced. */
  get syncs(): number {
    return this.#syncs;
  }

  /** Resolves once all records currently in the log are durable. */
  request(): Promise<void> {
    const { log, lastSequence } = this.#options;
    if (lastSequence() <= log.syncedSequence) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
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
   * Syncs the log, then writes and syncs a sync marker. Call it on close, when there are no
   * writers.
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
        log.flush();
        group = this.#waiters;
        this.#waiters = [];
        const target = lastSequence();
        await log.sync();
        this.#syncs += 1;
        log.advance(target);
        for (const { resolve } of group) resolve();
        group = [];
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

  /**
   * Appends a sync marker, so that later corruption of the last group is not mistaken for a torn
   * write. If the disk is full, a later marker covers it.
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
