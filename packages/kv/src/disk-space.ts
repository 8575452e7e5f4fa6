/**
 * A store's writes to an engine whose disk may fill up.
 *
 * An engine rejects growth with `STORAGE_FULL`, changes nothing, and keeps a reserve for deletions.
 * A store's deletion also puts small records (a header, a tombstone, a log entry), so it must ask
 * for that reserve. While the disk is full, a periodic probe detects free space, because a node
 * that has stepped down or receives no puts would never notice it.
 *
 * Invariant: `isFull` holds from a rejected write until growth or a probe succeeds.
 */
import type { Clock, Timer } from '@ds/clock';
import { callable, checkOptions, object, required } from '@ds/internal';
import type { Batch, KeyValueStore, StorageError } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { KvError } from './errors.ts';
import type { KvProblem } from './problem.ts';

const PROBE_INTERVAL_MS = 1000;
const MAX_PROBE_BYTES = 64 * 1024;
/** Put and deleted in one batch, so it is never stored. */
const PROBE_KEY = /* @__PURE__ */ new TextEncoder().encode('\0ds.probe');
const REMEDY = 'delete keys or free disk space; writes then resume without a restart';

/** Options of {@link DiskSpace}. */
export interface DiskSpaceOptions {
  /** The engine to write to. */
  readonly store: KeyValueStore;
  /** Schedules the probes. */
  readonly clock: Pick<Clock, 'setTimer'>;
  /** Called after `isFull` has changed. */
  readonly onChange?: (() => void) | undefined;
}

/**
 * For implementers: wraps the writes to an engine and tracks whether its disk is full. After
 * `STORAGE_FULL`, a probe tries a write every second until one succeeds.
 */
export class DiskSpace {
  readonly #options: DiskSpaceOptions;
  #rejection: StorageError | undefined;
  #probeBytes = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: DiskSpaceOptions) {
    this.#options = checkOptions('DiskSpace', options, {
      store: required(object<KeyValueStore>('a KeyValueStore', 'get', 'write')),
      clock: required(object<Clock>('a Clock', 'setTimer')),
      onChange: callable,
    });
  }

  /**
   * Whether the engine has rejected a write for lack of space, and no probe has succeeded since.
   */
  get isFull(): boolean {
    return this.#rejection !== undefined;
  }

  /** For `status().problems`. */
  get problems(): KvProblem[] {
    if (this.#rejection === undefined) return [];
    const message = `the disk is full (${this.#rejection.message}); reads and deletes continue`;
    return [{ kind: 'disk-full', message, remedy: REMEDY }];
  }

  /**
   * Like `store.write`, and rejects with the engine's error. `useReserve` is for deletions and for
   * the small records without which a node cannot start, vote or step down.
   */
  async write(
    batch: Batch,
    options: {
      /** Whether to sync before resolving, as in `store.write`. */
      durable?: boolean;
      /** Lets the write use the space reserved for deletions. */
      useReserve?: boolean;
    },
  ): Promise<void> {
    const { durable = false, useReserve = false } = options;
    try {
      await this.#options.store.write(batch, useReserve ? { durable, useReserve } : { durable });
    } catch (error) {
      if (isResourceExhausted(error) && isDiskFull(error)) this.#onRejected(error, putBytes(batch));
      throw error;
    }
    if (this.isFull && !useReserve && putBytes(batch) > 0) this.#onAccepted();
  }

  /** Checks for free space now. Never rejects. */
  async probe(): Promise<void> {
    const { store } = this.#options;
    try {
      // `MemoryStore` charges only a batch's net growth, so it would accept every probe.
      const { freeBytes = Number.POSITIVE_INFINITY } = store.status() as { freeBytes?: number };
      if (freeBytes < this.#probeBytes) return this.#scheduleProbe();
      await store.write([
        { type: 'put', key: PROBE_KEY, value: new Uint8Array(this.#probeBytes) },
        { type: 'delete', key: PROBE_KEY },
      ]);
    } catch (error) {
      // After any other error the engine is closed or failed, which the next write reports.
      if (isResourceExhausted(error)) this.#scheduleProbe();
      return;
    }
    if (this.isFull && !this.#isClosed) this.#onAccepted();
  }

  /** The error for a caller whose write was not stored because resources are exhausted. */
  refusal(cause: StorageError | undefined = this.#rejection): KvError {
    const remedy = cause && !isDiskFull(cause) ? 'free resources and retry' : REMEDY;
    const message = `the write had no effect (${cause?.message ?? 'the disk is full'}); ${remedy}`;
    return new KvError('KV_UNAVAILABLE', message, { cause });
  }

  /** Stops probing. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #onRejected(error: StorageError, bytes: number): void {
    const wasFull = this.isFull;
    this.#rejection = error;
    this.#probeBytes = Math.min(bytes, MAX_PROBE_BYTES, this.#options.store.maxValueBytes);
    if (wasFull) return;
    this.#scheduleProbe();
    this.#options.onChange?.();
  }

  #onAccepted(): void {
    this.#rejection = undefined;
    this.#timer?.cancel();
    this.#options.onChange?.();
  }

  #scheduleProbe(): void {
    this.#timer?.cancel();
    if (this.#isClosed || !this.isFull) return;
    this.#timer = this.#options.clock.setTimer(PROBE_INTERVAL_MS, () => void this.probe());
  }
}

function isDiskFull(error: StorageError): boolean {
  return error.code === 'STORAGE_FULL';
}

function putBytes(batch: Batch): number {
  let bytes = 0;
  for (const each of batch) if (each.type === 'put') bytes += each.key.length + each.value.length;
  return bytes;
}
