/**
 * Group commit. A commit is visible to other transactions immediately, and reaches the store with
 * the next durable batch, which holds the last value of each key.
 *
 * One batch is in flight at a time. Later commits may have read from it, so they must not reach the
 * store if it fails. After a crash the store therefore holds a prefix of the commit order.
 */

import { type KeyValueStore, type Operation, StorageError } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import type { Value } from '../attempt.ts';
import { publish } from '../diagnostics.ts';
import { TxnError } from '../errors.ts';
import { RESOLVED } from '../execution.ts';
import { bytesOfKey, type Key } from '../keys.ts';
import type { StartQueue } from '../start-queue.ts';
import type { Versions } from './mvcc.ts';

/** Waits for a sync. */
export interface Waiter {
  /** @param mayBeStored whether the failed batch can have reached the store */
  onSync(failure: TxnError | undefined, mayBeStored: boolean): void;
}

interface Group {
  /** Its last commit. */
  sequence: number;
  bytes: number;
  isSealed: boolean;
  readonly writes: Map<Key, Value>;
  readonly waiters: Waiter[];
}

/** A group of this size takes no further commits. */
const GROUP_BYTES = 1024 * 1024;
const DURABLE = { durable: true };

export class CommitPipeline {
  /** Set when a batch has failed. The versions in memory are then ahead of the store. */
  failure: TxnError | undefined;
  /** Whether the failure left the store intact and usable, so that a new pipeline can take over. */
  isReplaceable = false;
  syncs = 0;
  readonly #store: KeyValueStore;
  readonly #versions: Versions;
  readonly #queue: StartQueue;
  /** The commits that are not durable, oldest first. */
  readonly #groups: Group[] = [];
  #durable = 0;

  constructor(store: KeyValueStore, versions: Versions, queue: StartQueue) {
    this.#store = store;
    this.#versions = versions;
    this.#queue = queue;
  }

  /** Makes `writes` visible and returns their sequence number. */
  commit(writes: ReadonlyMap<Key, Value>): number {
    let group = this.#groups.at(-1);
    if (group === undefined || group.isSealed || group.bytes >= GROUP_BYTES) {
      group = { sequence: 0, bytes: 0, isSealed: false, writes: new Map(), waiters: [] };
      if (this.#groups.push(group) === 1) this.#schedule();
    }
    group.sequence = ++this.#versions.sequence;
    for (const [key, value] of writes) {
      this.#versions.add(key, value);
      group.writes.set(key, value);
      group.bytes += key.length + (value?.length ?? 0);
    }
    return group.sequence;
  }

  /** Registers `waiter` for the sync of commit `sequence`. Returns false if that is durable. */
  wait(sequence: number, waiter: Waiter): boolean {
    if (sequence <= this.#durable) return false;
    if (this.failure) throw this.failure;
    for (const group of this.#groups) {
      if (group.sequence < sequence) continue;
      group.waiters.push(waiter);
      break;
    }
    return true;
  }

  /** Resolves when no batch is pending. Failures are reported to the transactions. */
  drain(): Promise<void> {
    return new Promise((resolve) => {
      if (this.failure || !this.wait(this.#versions.sequence, { onSync: () => resolve() })) {
        resolve();
      }
    });
  }

  /** The batch queues behind the transactions that are ready to start, so that they share it. */
  #schedule(): void {
    void RESOLVED.then(() => this.#queue.add({ start: () => void this.#flush(), progress: -1 }));
  }

  async #flush(): Promise<void> {
    const group = this.#groups[0]!;
    group.isSealed = true;
    const keys: Key[] = [];
    const batch: Operation[] = [];
    for (const [text, value] of group.writes) {
      keys.push(text);
      const key = bytesOfKey(text);
      batch.push(value === undefined ? { type: 'delete', key } : { type: 'put', key, value });
    }
    let isSent = false;
    try {
      this.#versions.preserve(keys);
      isSent = true;
      await this.#store.write(batch, DURABLE);
    } catch (cause) {
      this.#fail(cause, isSent && !isRefusal(cause));
      return;
    }
    this.syncs += 1;
    this.#durable = group.sequence;
    this.#groups.shift();
    this.#versions.synced(group.sequence, keys);
    if (this.#groups.length > 0) this.#schedule();
    for (const waiter of group.waiters) waiter.onSync(undefined, true);
    publish('sync', { transactions: group.waiters.length, keys: keys.length, bytes: group.bytes });
  }

  #fail(cause: unknown, mayBeStored: boolean): void {
    const detail = cause instanceof Error ? ` (${cause.message})` : '';
    this.isReplaceable = isResourceExhausted(cause);
    const message = this.isReplaceable
      ? `the store rejected a commit${detail}; free resources, and run the transaction again`
      : `the store failed${detail}; close the transactions and the store, and reopen both`;
    const failure = new TxnError('TXN_FAILED', message, { cause });
    this.failure = failure;
    for (const [index, { waiters }] of this.#groups.splice(0).entries()) {
      for (const waiter of waiters) waiter.onSync(failure, mayBeStored && index === 0);
    }
    publish('error', { error: failure });
  }
}

/** Whether the store rejected the batch without writing it. */
function isRefusal(error: unknown): boolean {
  if (isResourceExhausted(error)) return true;
  return error instanceof StorageError && /^STORAGE_(READ_ONLY|CLOSED|INVALID_)/.test(error.code);
}
