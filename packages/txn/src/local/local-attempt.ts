/**
 * An attempt on one store, at any level. Writes are buffered until the commit.
 *
 * | Level             | Reads        | Commit is refused if                        |
 * | ----------------- | ------------ | ------------------------------------------- |
 * | serializable      | a snapshot   | it would close a cycle of dependencies      |
 * | snapshot          | a snapshot   | a written key changed since the snapshot    |
 * | read committed    | latest       | never                                       |
 * | two-phase locking | latest, lock | never; a lock request can end in a deadlock |
 * | serial            | latest       | never                                       |
 *
 * While any lock exists, every commit first locks the keys it writes. Validation and installation
 * are one synchronous step. Locks are released before the sync, which is safe because a transaction
 * is acknowledged only when everything it has read or written is durable.
 */

import { SortedKeys } from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import {
  type Attempt,
  type AttemptContext,
  type Maybe,
  type Row,
  type Scan,
  scannedSpan,
  type Value,
  writesWithin,
} from '../attempt.ts';
import { TxnError } from '../errors.ts';
import { ALL_KEYS, bytesOfKey, type Key, keyError } from '../keys.ts';
import { type ConflictGraph, ReadSet } from '../ssi-conflict-graph.ts';
import type { Isolation } from '../transactions.ts';
import type { CommitPipeline, Waiter } from './commit-pipeline.ts';
import type { Locks } from './concurrency-control.ts';
import type { Versions } from './mvcc.ts';

/** The state that all attempts on one store share. */
export interface Engine {
  readonly store: KeyValueStore;
  readonly versions: Versions;
  readonly pipeline: CommitPipeline;
  readonly graph: ConflictGraph;
  readonly locks: Locks;
}

/** Later attempts use locks. The oldest transaction wins every deadlock, so none starves. */
const OPTIMISTIC_ATTEMPTS = 3;
/** Limits the memory of the values that an attempt keeps for detecting a foreign writer. */
const MAX_STORED_BYTES = 4 * 1024 * 1024;
const ENTRY_OVERHEAD_BYTES = 256;

export class LocalAttempt implements Attempt, Waiter {
  readonly age: number;
  readonly #engine: Engine;
  readonly #writes = new Map<Key, Value>();
  /** Keys that earlier attempts wrote. Reads lock them exclusively, because upgrades deadlock. */
  readonly #expectedWrites: ReadonlySet<Key> | undefined;
  /** The values read from the store itself, for detecting a foreign writer. */
  readonly #stored: { readonly key: Key; readonly bytes: Uint8Array; readonly value: Value }[] = [];
  #writeOrder: SortedKeys | undefined;
  #storedBytes = 0;
  #level: Isolation | 'serial';
  #reads: ReadSet | undefined;
  /**
   * The snapshot that the attempt's first operation opens. Every isolation level opens one, because
   * it keeps later commits in memory, and so lets them be told from foreign writes.
   */
  #snapshot: number | undefined;
  #graphSnapshot: number | undefined;
  /** The latest commit that must be durable before the outcome is reported. */
  #dependency = 0;
  #hasWritten = false;
  #abort: { readonly reason: unknown } | undefined;
  #sync: { resolve(): void; reject(reason: unknown): void } | undefined;

  constructor(engine: Engine, { isolation, attempt, age, previous }: AttemptContext) {
    if (engine.pipeline.failure) throw engine.pipeline.failure;
    this.age = age;
    this.#engine = engine;
    this.#level = attempt > OPTIMISTIC_ATTEMPTS ? 'two-phase-locking' : isolation;
    if (previous instanceof LocalAttempt) {
      this.#expectedWrites = new Set(previous.#expectedWrites);
      for (const key of previous.#writes.keys()) (this.#expectedWrites as Set<Key>).add(key);
    }
  }

  prepareSerial(): Promise<void> | undefined {
    this.#level = 'serial';
    const { locks } = this.#engine;
    // The function runs only once and cannot wait, so it needs every lock in advance.
    return locks.size === 0 ? undefined : locks.lockSpan(this, ALL_KEYS, 'exclusive');
  }

  get(key: Key): Maybe<Value> {
    this.#enter();
    if (this.#writes.has(key)) return this.#writes.get(key);
    if (this.#level === 'two-phase-locking') {
      const mode = this.#expectedWrites?.has(key) ? 'exclusive' : 'shared';
      const wait = this.#engine.locks.lockKey(this, key, mode);
      if (wait) return wait.then(() => this.#read(key, this.#enter()));
    }
    return this.#read(key, this.#readPoint());
  }

  range(scan: Scan): Maybe<Row[]> {
    const at = this.#enter();
    this.#writeOrder ??= new SortedKeys(this.#writes.keys());
    const writes = writesWithin(scan, this.#writes, this.#writeOrder);
    const rows = this.#engine.versions.range(scan, at, writes);
    const span = scannedSpan(scan, rows);
    if (this.#level === 'two-phase-locking') {
      // Only the scanned part is locked. The rows can change during the wait, so scan again.
      const wait = this.#engine.locks.lockSpan(this, span, 'shared');
      if (wait) return wait.then(() => this.range(scan));
    }
    this.#reads?.addRange(span.lower, span.upper);
    this.#dependency = at;
    return rows;
  }

  write(key: Key, value: Value): Maybe<void> {
    this.#enter();
    this.#writes.set(key, value);
    this.#writeOrder?.add(key);
    if (this.#level !== 'two-phase-locking') return undefined;
    return this.#engine.locks.lockKey(this, key, 'exclusive');
  }

  commit(): Maybe<void> {
    const isCovered = this.#level === 'two-phase-locking' || this.#level === 'serial';
    if (isCovered || this.#engine.locks.size === 0) return this.#install();
    // In key order, so that two commits cannot deadlock with each other.
    return this.#lockAndInstall([...this.#writes.keys()].sort().reverse());
  }

  rollback(): Maybe<void> {
    this.#release();
    return this.#awaitSync();
  }

  abort(reason: unknown): void {
    this.#abort ??= { reason };
    this.#release(reason);
    if (!this.#hasWritten) this.#sync?.reject(reason);
    else if (reason instanceof TxnError && reason.code === 'TXN_TIMEOUT') {
      this.#sync?.reject(uncertain('the commit was not synced within timeoutMs', reason));
    }
  }

  onSync(failure: TxnError | undefined, mayBeStored: boolean): void {
    if (failure === undefined) this.#sync?.resolve();
    else if (!(this.#hasWritten && mayBeStored)) this.#sync?.reject(failure);
    else this.#sync?.reject(uncertain('the store failed during the commit', failure.cause));
  }

  /** Begins a call, or resumes one after a lock wait. Returns the commit that reads see. */
  #enter(): number {
    const { versions, graph, pipeline } = this.#engine;
    if (this.#abort) throw this.#abort.reason;
    if (pipeline.failure) throw pipeline.failure;
    if (this.#snapshot === undefined) {
      const level = this.#level;
      this.#snapshot = versions.openSnapshot();
      if (level === 'serializable') this.#graphSnapshot = graph.begin();
      if (level === 'two-phase-locking' || (graph.active && level.startsWith('serial'))) {
        this.#reads = new ReadSet();
      }
    }
    return this.#readPoint();
  }

  #readPoint(): number {
    const isFixed = this.#level === 'serializable' || this.#level === 'snapshot';
    return isFixed ? this.#snapshot! : this.#engine.versions.sequence;
  }

  #read(key: Key, at: number): Value {
    this.#reads?.addKey(key);
    const version = this.#engine.versions.find(key, at);
    if (version !== undefined) {
      if (version.sequence > this.#dependency) this.#dependency = version.sequence;
      return version.value;
    }
    const bytes = bytesOfKey(key);
    const value = this.#engine.store.get(bytes);
    if (this.#level !== 'serial' && this.#storedBytes < MAX_STORED_BYTES) {
      this.#stored.push({ key, bytes, value });
      this.#storedBytes += key.length + (value?.length ?? 0) + ENTRY_OVERHEAD_BYTES;
    }
    return value;
  }

  /** @param keys the keys still to lock, last first */
  #lockAndInstall(keys: Key[]): Maybe<void> {
    if (this.#abort) throw this.#abort.reason;
    for (let key = keys.pop(); key !== undefined; key = keys.pop()) {
      const wait = this.#engine.locks.lockKey(this, key, 'exclusive');
      if (wait) return wait.then(() => this.#lockAndInstall(keys));
    }
    return this.#install();
  }

  #install(): Maybe<void> {
    const { graph, pipeline } = this.#engine;
    const writes = this.#writes;
    if (pipeline.failure) throw pipeline.failure;
    if (writes.size > 0) this.#checkForeignWrites();
    if (this.#level === 'snapshot') this.#checkFirstCommitter();
    const cycle = graph.commit(this.#reads, writes.keys(), this.#graphSnapshot);
    if (cycle) {
      throw keyError('TXN_CONFLICT', 'the transaction conflicts with concurrent commits', cycle);
    }
    // Waiters for the released locks resume later, and so see the writes.
    this.#release();
    if (writes.size > 0) {
      this.#dependency = pipeline.commit(writes);
      this.#hasWritten = true;
    }
    return this.#awaitSync();
  }

  #checkFirstCommitter(): void {
    const { versions } = this.#engine;
    if (versions.sequence === this.#snapshot) return;
    const keys = [...this.#writes.keys()];
    const lost = keys.filter((key) => (versions.lastWrite(key) ?? 0) > this.#snapshot!);
    if (lost.length === 0) return;
    throw keyError('TXN_CONFLICT', 'a concurrent transaction committed first', lost);
  }

  /**
   * Throws if a key that this attempt read and now writes was changed in the store by a foreign
   * writer. If the key has no version in memory, no transaction has written it since this attempt
   * began, so a different stored value can only come from outside.
   */
  #checkForeignWrites(): void {
    const { store, versions } = this.#engine;
    for (const { key, bytes, value } of this.#stored) {
      if (!this.#writes.has(key) || versions.lastWrite(key) !== undefined) continue;
      const now = store.get(bytes);
      if (now && value ? compareBytes(now, value) === 0 : now === value) continue;
      const remedy = 'write to this store only through its transactions';
      throw keyError('TXN_FOREIGN_WRITE', 'another writer modified the store', [key], remedy);
    }
  }

  #awaitSync(): Maybe<void> {
    if (!this.#engine.pipeline.wait(this.#dependency, this)) return undefined;
    return new Promise((resolve, reject) => {
      this.#sync = { resolve, reject };
    });
  }

  #release(reason?: unknown): void {
    const { versions, graph, locks } = this.#engine;
    if (this.#snapshot !== undefined) versions.closeSnapshot(this.#snapshot);
    if (this.#graphSnapshot !== undefined) graph.end(this.#graphSnapshot);
    this.#snapshot = undefined;
    this.#graphSnapshot = undefined;
    if (locks.size > 0) locks.release(this, reason);
  }
}

function uncertain(reason: string, cause: unknown): TxnError {
  const message = `${reason}, so it may or may not take effect; read its keys before you repeat it`;
  return new TxnError('TXN_UNCERTAIN', message, { cause });
}
