/**
 * Runs background checkpoints, one at a time, which merge the write buffer into the tree.
 *
 * A checkpoint freezes the memtable, applies it in slices (yielding in between), commits the tree
 * and releases the old log segments. Counting needs all entries in the tree, so it applies the
 * remainder synchronously, even in the middle of a checkpoint.
 *
 * Random writes replace every leaf, and the freed pages are reusable only after a commit. A
 * checkpoint that has freed many pages therefore makes an intermediate commit, which pairs the
 * partly updated tree with the old log position. Recovery replays the whole segment over that tree,
 * which is idempotent. The log must be synced first, or a crash could leave changes in the tree
 * that the log has lost.
 *
 * Invariants: the final commit contains exactly the writes made before the freeze, and the log
 * continues from there; a request is satisfied only by a checkpoint that starts after it. After an
 * I/O failure all requests reject and nothing is retried. After resource exhaustion the waiting
 * requests reject, the data stays in the log, and the next checkpoint retries.
 */
import type { Batch, StorageError } from '@ds/storage';
import {
  ignoreResourceExhaustion,
  isFull,
  isResourceExhausted,
  type LogSegment,
  type SpaceReserve,
  type WriteAheadLog,
} from '@ds/storage/internal';
import type { Changes } from '../write/changes.ts';
import { changesOf } from '../write/memtable-changes.ts';
import type { WorkingTree } from '../write/working-tree.ts';
import type { OpenedData } from './data-file.ts';
import type { WriteBuffer } from './write-buffer.ts';

/** Maximum number of leaves rewritten before yielding: about 3 ms of work. */
const MAX_SLICE_PAGES = 128;
const SLICE_SHARE_OF_BUFFER = 1 / 16;
/**
 * Write throttling: during a checkpoint, a writer waits for one slice per this share of the buffer.
 */
const PACED_SHARE_OF_BUFFER = 1 / 64;
/** Thresholds of freed pages for an intermediate commit: in slices, and as a share of the file. */
const SLICES_PER_COMMIT = 4;
const COMMIT_SHARE_OF_FILE = 1 / 16;
/** Freeing fewer pages does not pay for a commit, which writes several pages itself. */
const MIN_PAGES_PER_COMMIT = 6;

/** A bulk load waits for a sync after this many bytes. */
const LOADED_BYTES_PER_SYNC = 4 * 1024 * 1024;

const DONE: Promise<void> = Promise.resolve();

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (error: StorageError) => void;
}

/** The checkpoint in progress. */
interface Current {
  readonly changes: Changes;
  /** Sequence number of the last frozen operation. */
  readonly sequence: number;
  /** The log segment that starts after `sequence`. */
  readonly segment: LogSegment;
  /** The final commit. Set once all changes have been applied to the tree. */
  written: Promise<void> | undefined;
}

export interface CheckpointerOptions {
  readonly data: OpenedData;
  readonly log: WriteAheadLog;
  readonly buffer: WriteBuffer;
  readonly working: WorkingTree;
  readonly reserve: SpaceReserve;
  /** The memtable size that triggers a checkpoint. */
  readonly bufferBytes: number;
  /** Marks the store as failed and returns the error to report to writers. */
  onFailure(cause: unknown): StorageError;
}

export class Checkpointer {
  readonly #options: CheckpointerOptions;
  readonly #slicePages: number;
  #waiters: Waiter[] = [];
  #paced: (() => void)[] = [];
  #isDue = false;
  #failure: StorageError | undefined;
  #running: Promise<void> | undefined;
  #current: Current | undefined;
  #unpacedBytes = 0;
  /** The value of `writer.written` at the last bulk load sync. */
  #loadedPages = 0;

  constructor(options: CheckpointerOptions) {
    this.#options = options;
    const { bufferBytes, data } = options;
    const share = Math.ceil((bufferBytes * SLICE_SHARE_OF_BUFFER) / data.writer.pageBytes);
    this.#slicePages = Math.min(share, MAX_SLICE_PAGES);
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Resolves when all writes made so far are durable in the tree. */
  request(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.schedule();
    });
  }

  /** Schedules a checkpoint without waiting for it. */
  schedule(): void {
    if (this.#failure !== undefined) return;
    this.#isDue = true;
    this.#running ??= this.#run();
  }

  /** Applies backpressure to a write during a checkpoint, so that the checkpoint keeps up. */
  throttle(batch: Batch): Promise<void> {
    const { buffer, bufferBytes } = this.#options;
    if (buffer.active.bytes >= bufferBytes) return this.idle();
    for (const operation of batch) {
      if (operation.type === 'deleteRange') continue;
      this.#unpacedBytes += operation.key.length;
      if (operation.type === 'put') this.#unpacedBytes += operation.value.length;
    }
    if (this.#unpacedBytes < bufferBytes * PACED_SHARE_OF_BUFFER) return DONE;
    this.#unpacedBytes = 0;
    return new Promise((resolve) => this.#paced.push(resolve));
  }

  /** Syncs during a bulk load once enough pages have been written. */
  async keepUpWithLoad(): Promise<void> {
    const { writer, checkpoints } = this.#options.data;
    // A load that overwrites existing keys frees pages, which only a commit makes reusable.
    // On a nearly full disk, the commit also shows whether the pages have fitted.
    if (this.needsIntermediateCommit || this.#options.reserve.isMissing) await this.request();
    const pages = writer.written - this.#loadedPages;
    if (pages * writer.pageBytes < LOADED_BYTES_PER_SYNC) return;
    this.#loadedPages = writer.written;
    await checkpoints.settle();
  }

  /** Resolves when no checkpoint is running or scheduled. Never rejects. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
  }

  /** After a failure, rejects all waiting requests and prevents further checkpoints. */
  reject(error: StorageError): void {
    this.#failure = error;
    this.#isDue = false;
    for (const { reject } of this.#waiters.splice(0)) reject(error);
    this.#resumeWriters();
  }

  /**
   * Synchronously applies all buffered writes to the tree. Cost: proportional to the buffer.
   * @throws {StorageError} if the store has failed
   */
  applyAll(): void {
    const { buffer, working } = this.#options;
    if (this.#failure !== undefined) throw this.#failure;
    const current = this.#current;
    while (current !== undefined && current.written === undefined) this.#slice(current);
    if (buffer.memtables.length === 0) return;
    working.apply(changesOf(buffer.active));
    buffer.drop();
  }

  async #run(): Promise<void> {
    let group: Waiter[] = [];
    try {
      // Yield first, because the caller is in the middle of a write.
      await undefined;
      while (this.#isDue) {
        this.#isDue = false;
        group = this.#waiters.splice(0);
        await this.#checkpoint();
        for (const { resolve } of group.splice(0)) resolve();
      }
    } catch (cause) {
      const error = this.#abort(cause);
      for (const { reject } of group) reject(error);
    } finally {
      this.#running = undefined;
      this.#current = undefined;
      this.#resumeWriters();
      // Requests that arrived during a failed checkpoint get a new one.
      if (this.#waiters.length > 0) this.schedule();
    }
  }

  /**
   * Aborts the checkpoint and returns the error for its waiters. On resource exhaustion the frozen
   * memtable is still applied in full, and pages that do not fit on disk stay in memory.
   */
  #abort(cause: unknown): StorageError {
    const { onFailure } = this.#options;
    if (!isResourceExhausted(cause)) return onFailure(cause);
    const current = this.#current;
    try {
      while (current !== undefined && current.written === undefined) this.#slice(current);
      return cause;
    } catch (failure) {
      return onFailure(failure);
    }
  }

  async #checkpoint(): Promise<void> {
    const { data, log, buffer, reserve } = this.#options;
    if (reserve.isShort) await reserve.take().catch(ignoreResourceExhaustion);
    const { memtable, segment } = this.#freeze();
    const sequence = buffer.lastSequence;
    const current: Current = {
      changes: changesOf(memtable),
      sequence,
      segment,
      written: undefined,
    };
    this.#current = current;
    this.#slice(current);
    let syncBefore: Promise<void> = Promise.resolve();
    while (current.written === undefined) {
      // Yields, and starts a sync that overlaps with building the next slice.
      if (this.needsIntermediateCommit) await this.#commitIntermediate(current);
      else {
        const sync = data.checkpoints.settle();
        // A sync error is not lost: the commit is queued behind this sync and rejects with it.
        sync.catch(() => {});
        await syncBefore;
        syncBefore = sync;
      }
      this.#resumeWriters();
      // `applyAll` may have applied the remainder during the await.
      if (current.written === undefined) this.#slice(current);
    }
    await current.written;
    this.#current = undefined;
    log.advance(sequence);
    for (const each of [...log.segments]) if (each.number < segment.number) log.release(each);
    if (reserve.isMissing) log.removeSpareSegments();
  }

  #freeze(): ReturnType<WriteBuffer['freeze']> {
    const { buffer, reserve } = this.#options;
    try {
      return buffer.freeze();
    } catch (error) {
      if (!isFull(error) || !reserve.give()) throw error;
      return buffer.freeze();
    }
  }

  /** Whether enough pages were freed since the last commit to justify an intermediate one. */
  get needsIntermediateCommit(): boolean {
    const { bufferBytes, data } = this.#options;
    const { checkpoints, writer } = data;
    const freed = writer.space.waitingAfter(checkpoints.durableVersion);
    // On a full disk, every freed page must be reclaimed promptly.
    if (this.#options.reserve.isMissing) return freed > 0;
    // Capped at the buffer size, so the space reserve (twice that) suffices if the disk fills up.
    const most = bufferBytes / writer.pageBytes;
    const ofFile = Math.min(most, writer.space.usedPages * COMMIT_SHARE_OF_FILE);
    const slices = this.#slicePages * SLICES_PER_COMMIT;
    return freed >= Math.max(slices, ofFile, MIN_PAGES_PER_COMMIT);
  }

  /** Makes an intermediate commit of the partly updated tree. */
  #commitIntermediate({ segment, sequence }: Current): Promise<void> {
    const { data, log, working } = this.#options;
    const { checkpoints } = data;
    const position = { ...checkpoints.last.log, syncedSequence: sequence };
    const logIsReady = (): Promise<void> => log.syncBefore(segment);
    return checkpoints.write(working.tree, working.nextVersion(), position, logIsReady);
  }

  /** Applies one slice. After the last, it captures the tree to commit before any other write. */
  #slice(current: Current): void {
    const { data, log, buffer, working } = this.#options;
    if (this.#failure !== undefined) throw this.#failure;
    const { changes, segment, sequence } = current;
    if (!changes.isDone) working.apply(changes, this.#slicePages);
    if (!changes.isDone) return;
    buffer.dropFrozen();
    const version = working.nextVersion();
    const position = {
      logNumber: segment.number,
      appliedSequence: sequence,
      syncedSequence: sequence,
    };
    const logIsReady = (): Promise<void> => log.syncHeader(segment);
    current.written = data.checkpoints.write(working.tree, version, position, logIsReady);
    // `#checkpoint` awaits this promise later. Until then a rejection must not count as unhandled.
    current.written.catch(() => {});
  }

  #resumeWriters(): void {
    for (const resolve of this.#paced.splice(0)) resolve();
  }
}
