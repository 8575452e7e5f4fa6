/**
 * The store's background loop. It seals full data files, merges old ones to reclaim the space of
 * dead (overwritten or deleted) entries, and removes merged files. It also keeps the reserve
 * allocated, the disk space held back for a full disk. There is only one loop, so updates of the
 * manifest never overlap.
 *
 * Merging proceeds in passes over the files, oldest first. A pass ends with the file that was
 * active when it began. Unless a caller asked for the pass, it also ends as soon as the dead bytes
 * are within `maxDeadRatio`. Only a write starts another pass, so the loop ends even if record
 * headers alone exceed that ratio.
 *
 * Closing cancels the merge, and a cancelled merge frees nothing. So if a merge was already due at
 * the open, and the process has finished none, the close merges one file. Writes that nobody awaited
 * have escaped the throttle, so that close also merges the files that they were waiting for.
 *
 * On a full disk the loop frees the reserve and continues. If that is not enough, it stops until
 * the next write. Any other error fails the store.
 */
import { orAborted } from '@ds/internal';
import type { StorageError } from '@ds/storage';
import { isFull, isResourceExhausted, type SpaceReserve } from '@ds/storage/internal';
import type { DataFile } from './hints.ts';
import { type MergeContext, mergeFile } from './merge.ts';

/** Writers may be this many merge slices ahead before they are throttled. */
const MAX_DEBT_SLICES = 4;

export interface BackgroundOptions extends Omit<MergeContext, 'onSlice'> {
  readonly reserve: SpaceReserve;
  /** Marks the store as failed; returns the error for its callers. */
  onFailure(cause: unknown): StorageError;
}

interface Request {
  /** The newest file to merge. */
  readonly lastFile: number;
  readonly signal: AbortSignal | undefined;
  readonly resolve: () => void;
  readonly reject: (error: StorageError) => void;
}

export class Background {
  readonly #context: BackgroundOptions;
  readonly #wasDueAtOpen: boolean;
  #running: Promise<void> | undefined;
  #isStopped = false;
  #requests: Request[] = [];
  /** The newest file of the automatic pass, or 0. */
  #passEnd = 0;
  #wantsReserve = false;
  /** The bytes that the merge must visit to keep up with the writes. */
  #debtBytes = 0;
  /** The debt that was unpaid when the loop was halted. */
  #unpaidBytes = 0;
  #throttled: (() => void)[] = [];
  mergedFiles = 0;

  constructor(context: BackgroundOptions) {
    this.#context = context;
    this.#wasDueAtOpen = this.#isMergeDue();
  }

  get isMerging(): boolean {
    return this.#running !== undefined && this.#lastFileToMerge() > 0;
  }

  /** Starts the loop if there is work. */
  wake(): void {
    if (this.#isStopped || this.#running !== undefined || !this.#hasWork()) return;
    this.#running = this.#run();
  }

  /** Called after a write of `bytes`. Returns a promise if the writer must wait for the merge. */
  onWrite(bytes: number): Promise<void> | undefined {
    const { log, options } = this.#context;
    if (this.#passEnd === 0 && this.#isMergeDue()) this.#passEnd = log.active.number;
    this.wake();
    if (this.#passEnd === 0 || this.#running === undefined) return undefined;
    // Visiting a byte frees `maxDeadRatio` bytes on average. Twice that rate catches up.
    this.#debtBytes += (2 * bytes) / options.maxDeadRatio;
    if (this.#debtBytes <= MAX_DEBT_SLICES * options.mergeSliceBytes) return undefined;
    return new Promise((resolve) => this.#throttled.push(resolve));
  }

  /** Resolves once every file that exists now has been merged. */
  mergeAll(signal?: AbortSignal): Promise<void> {
    const merged = new Promise<void>((resolve, reject) => {
      this.#requests.push({ lastFile: this.#context.log.active.number, signal, resolve, reject });
    });
    this.wake();
    return orAborted(merged, signal);
  }

  /** Tries to allocate the reserve after the disk was full. Resolves when the loop has ended. */
  async retakeReserve(): Promise<void> {
    this.#wantsReserve = true;
    this.wake();
    while (this.#wantsReserve && this.#running !== undefined) await this.#running;
  }

  /** Starts no further task, cancels the merge at its next slice, and rejects the requests. */
  halt(error: StorageError): void {
    this.#isStopped = true;
    this.#unpaidBytes = this.#debtBytes;
    for (const { reject } of this.#requests.splice(0)) reject(error);
  }

  async idle(): Promise<void> {
    await this.#running;
  }

  /**
   * Merges the oldest files on close, if that is overdue. The loop must have stopped. Dead entries
   * cost little, so the bound is on the copies: no merge starts once they would fill a file.
   */
  async catchUp(): Promise<void> {
    const { log, options, reserve } = this.#context;
    if (!this.#wasDueAtOpen || reserve.isMissing) return;

    const unpaidFiles = Math.floor(this.#unpaidBytes / options.fileBytes);
    const wantedFiles = Math.max(1, this.mergedFiles + unpaidFiles);
    let copiedBytes = 0;
    while (
      this.mergedFiles < wantedFiles &&
      copiedBytes < options.fileBytes &&
      this.#isMergeDue()
    ) {
      if (log.sealed.length === 0) log.rotate();
      if (log.hasFullFiles) await log.seal();
      const file = this.#nextToMerge();
      if (file === undefined) return;

      const otherBytes = log.bytes - file.bytes;
      await mergeFile(file, { ...this.#context, onSlice: () => this.#yield().then(() => true) });
      copiedBytes += log.bytes - otherBytes;
      this.mergedFiles += 1;
    }
  }

  /**
   * Always the oldest file. A merge drops the file's deletions, so a value in an older file would
   * come back after a restart.
   */
  #nextToMerge(): DataFile | undefined {
    return this.#context.log.sealed[0];
  }

  #isMergeDue(): boolean {
    const { log, options } = this.#context;
    // The minimum keeps a small store from starting a new file after every few writes.
    return log.deadBytes > Math.max(log.bytes * options.maxDeadRatio, options.fileBytes / 2);
  }

  #lastFileToMerge(): number {
    const wanted = this.#requests.findLast(({ signal }) => !signal?.aborted);
    return Math.max(this.#passEnd, wanted?.lastFile ?? 0);
  }

  #hasWork(): boolean {
    const { log, values, reserve } = this.#context;
    if (this.#passEnd > 0 || this.#requests.length > 0 || this.#wantsReserve) return true;
    return log.hasFullFiles || values.canRemoveFile || reserve.isShort;
  }

  async #run(): Promise<void> {
    const { reserve, values, onFailure } = this.#context;
    // Defer the work, because the caller is in the middle of a write.
    await undefined;
    let hasReleasedFiles = false;
    while (!this.#isStopped && this.#hasWork()) {
      try {
        await this.#step();
      } catch (cause) {
        if (!isResourceExhausted(cause)) this.halt(onFailure(cause));
        else if (isFull(cause) ? reserve.give() : !hasReleasedFiles && values.closeFiles()) {
          hasReleasedFiles ||= !isFull(cause);
          continue;
        } else for (const { reject } of this.#requests.splice(0)) reject(cause);
        break;
      }
    }
    this.#passEnd = 0;
    this.#wantsReserve = false;
    this.#running = undefined;
    this.#pay(Number.POSITIVE_INFINITY);
  }

  /** Runs the most urgent task. */
  async #step(): Promise<void> {
    const { log, values, reserve } = this.#context;
    if (values.canRemoveFile) {
      values.removeFile();
      await this.#yield();
    } else if (log.hasFullFiles) await log.seal();
    else if (reserve.isShort) await this.#takeReserve();
    else if (this.#passEnd > 0 || this.#requests.length > 0) await this.#mergeNext();
    else {
      await this.#takeReserve();
      this.#wantsReserve = false;
    }
  }

  /**
   * Allocates the disk space that is held back for a full disk. If there is no room, the reserve is
   * marked as missing. The store then rejects puts, but keeps merging.
   */
  async #takeReserve(): Promise<void> {
    try {
      await this.#context.reserve.take();
    } catch (error) {
      if (!isFull(error)) throw error;
    }
  }

  /** Ends the passes that are complete, and merges one file for the others. */
  async #mergeNext(): Promise<void> {
    const { log } = this.#context;
    const { active, oldestNumber } = log;
    const isEmpty = log.sealed.length === 0 && active.firstSequence === active.nextSequence;
    const isComplete = (lastFile: number): boolean => isEmpty || oldestNumber > lastFile;
    if (isComplete(this.#passEnd) || !this.#isMergeDue()) {
      this.#passEnd = 0;
      this.#pay(Number.POSITIVE_INFINITY);
    }
    this.#requests = this.#requests.filter(({ lastFile, signal, resolve }) => {
      const isOver = isComplete(lastFile) || signal?.aborted;
      if (isOver) resolve();
      return !isOver;
    });
    if (this.#lastFileToMerge() === 0) return;
    const file = this.#nextToMerge();
    if (file === undefined) return log.rotate();
    const onSlice = async (bytes: number): Promise<boolean> => {
      this.#pay(bytes);
      await this.#yield();
      // A long merge must not leave the hints of many full files in memory.
      if (log.hasFullFiles && !this.#isStopped) await log.seal();
      return !this.#isStopped;
    };
    if (await mergeFile(file, { ...this.#context, onSlice })) this.mergedFiles += 1;
  }

  #pay(bytes: number): void {
    this.#debtBytes = Math.max(0, this.#debtBytes - bytes);
    if (this.#debtBytes > MAX_DEBT_SLICES * this.#context.options.mergeSliceBytes) return;
    for (const resolve of this.#throttled.splice(0)) resolve();
  }

  /** Yields to the event loop through the file system, because an engine has no timers. */
  #yield(): Promise<void> {
    const { fileSystem, directory } = this.#context.options;
    return fileSystem.syncDirectory(directory);
  }
}
