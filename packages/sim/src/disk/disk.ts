/**
 * An in-memory disk with fault injection that loses unsynced data in a crash.
 *
 * It also works without a world. Give an engine `disk.fileSystem()`, then call `disk.crash()`, or
 * `disk.failAt(i, 'crash')` for each i up to `disk.calls`, and reopen the engine on the new
 * `disk.fileSystem()`.
 *
 * Invariants: changes covered by a resolved `datasync` or `syncDirectory` survive every crash. A
 * crash invalidates all earlier file systems, files and locks. Syncing a directory also makes the
 * existence of that directory and its ancestors durable.
 */
import { argument, checkFunctions, oneOf } from '@ds/internal';
import type { FileSystem } from '@ds/storage';
import { drawChance, drawInteger, drawOne, type Random } from '../kernel/random.ts';
import { drawLatency } from '../network/latency.ts';
import { FreedSpace, type Loss, MAX_FREED_BYTES } from './crash-model.ts';
import { DirectoryImage } from './disk-image.ts';
import {
  type DiskCall,
  type DiskFault,
  type DiskOperation,
  type DiskOptions,
  resolveDiskOptions,
} from './disk-options.ts';
import type { FileImage } from './file-image.ts';
import { type Device, SimFileSystem } from './file-system.ts';

/** The options of `new SimDisk`. */
export interface SimDiskOptions extends Partial<DiskOptions> {
  /** RNG that decides which changes survive a crash and where writes tear. */
  readonly random: Random;
  /** Schedules the completion of a sync. @default a microtask, ignoring the delay */
  readonly defer?: (delayMs: number, fire: () => void) => void;
  /** Can veto a random `failSync` or `failCall` failure. @default allows all */
  readonly allow?: () => boolean;
  /** Called at the start of every crash. */
  readonly onCrash?: (loss: Loss) => void;
}

/** The result of {@link SimDisk.status}. */
export interface DiskStatus {
  /** Number of calls so far. */
  readonly calls: number;
  /** Number of crashes so far. */
  readonly crashes: number;
  /** Number of files. */
  readonly files: number;
  /** Total size of the files. */
  readonly bytes: number;
  /** The size at which the disk is full. */
  readonly capacityBytes: number;
  /** Changes to file contents and directory entries that no sync has covered. */
  readonly unsyncedChanges: number;
  /** Number of calls that failed by an injected fault. */
  readonly failures: number;
  /**
   * Coverage counts per operation (`'write'`) and per injected fault (`'write short'`, `'datasync
   * crash'`).
   */
  readonly reached: Readonly<Record<string, number>>;
}

/** A snapshot of a disk, from {@link SimDisk.copy}. It can be mounted often, in any world. */
export interface DiskCopy {
  /** Total size of the files. */
  readonly bytes: number;
}

const COPIES = new WeakMap<DiskCopy, DirectoryImage>();

/**
 * The simulated disk of one machine. It also works without a world.
 *
 * @example
 * ```ts
 * const disk = new SimDisk({ random: seededRandom(7) });
 * await writeData(disk.fileSystem());
 * disk.crash(); // keeps a random subset of the unsynced changes
 * await recover(disk.fileSystem());
 * ```
 */
export class SimDisk implements Device {
  readonly #random: Random;
  readonly #defer: (delayMs: number, fire: () => void) => void;
  readonly #allow: () => boolean;
  readonly #onCrash: ((loss: Loss) => void) | undefined;
  readonly #reached: Record<string, number> = {};
  readonly #freed: FreedSpace;
  #root = new DirectoryImage();
  readonly #faults = new Map<number, DiskFault>();
  readonly #next = new Map<DiskOperation, DiskFault>();
  #options: DiskOptions;
  #decide: ((call: DiskCall) => DiskFault | 'ok') | undefined;
  #view: SimFileSystem;
  /** The views of the living processes of `startProcess`. */
  readonly #otherViews = new Set<SimFileSystem>();
  #calls = 0;
  #crashes = 0;
  #failures = 0;
  #grownBytes = 0;
  #ids = 0;

  constructor(given: SimDiskOptions) {
    checkFunctions('SimDisk', given, 'random');
    const { random, defer = inMicrotask, allow = () => true, onCrash, ...options } = given;
    this.#allow = allow;
    this.#random = random;
    this.#defer = defer;
    this.#onCrash = onCrash;
    this.#options = resolveDiskOptions(options);
    this.#freed = new FreedSpace(random, () => this.#options.staleTail);
    this.#view = new SimFileSystem(this, this.#root);
  }

  /** Number of calls so far, which is also the index of the next call. */
  get calls(): number {
    return this.#calls;
  }

  /** Returns the file system, which is valid until the next crash. */
  fileSystem(): FileSystem {
    return this.#view;
  }

  /**
   * Starts a further process on this disk. `kill` ends only that one: its file system, files, locks
   * and claims stop working, and what it has written stays in the page cache. A crash ends it too.
   */
  startProcess(): { readonly fileSystem: FileSystem; kill(): void } {
    const fileSystem = new SimFileSystem(this, this.#root, `process ${this.newId()}`);
    this.#otherViews.add(fileSystem);
    return { fileSystem, kill: () => void this.#otherViews.delete(fileSystem) };
  }

  /** Injects `fault` into the call with this index. */
  failAt(callIndex: number, fault: DiskFault): void {
    this.#faults.set(callIndex, fault);
  }

  /** Injects `fault` into the next call of this operation. */
  failNext(operation: DiskOperation, fault: DiskFault): void {
    this.#next.set(operation, fault);
  }

  /** Cancels the failures set by {@link failAt} and {@link failNext}. */
  clearFaults(): void {
    this.#faults.clear();
    this.#next.clear();
  }

  /** Lets `decide` choose the fault of every later call. `undefined` removes the hook. */
  onCall(decide: ((call: DiskCall) => DiskFault | 'ok') | undefined): void {
    this.#decide = decide;
  }

  /** Changes the options for later calls. */
  configure(options: Partial<DiskOptions>): void {
    this.#options = resolveDiskOptions(options, this.#options);
  }

  /**
   * Simulates a power loss. Earlier file systems, files and locks stop working, and a random subset
   * of the unsynced data survives (`'random'`) or none does (`'none'`). `'process'` kills only the
   * process: the page cache survives, so unsynced data stays readable. `'lost'` replaces the disk
   * with an empty one.
   */
  crash(loss: Loss = 'random'): void {
    argument('crash: the loss', loss, oneOf('random', 'none', 'process', 'lost'));
    this.#crashes += 1;
    this.#otherViews.clear();
    this.#onCrash?.(loss);
    if (loss === 'lost') this.#root = new DirectoryImage();
    else if (loss !== 'process') {
      this.#root.crash({ survival: loss, random: this.#random, freed: this.#freed });
    }
    this.#view = new SimFileSystem(this, this.#root);
  }

  /** Takes a volume snapshot: all files at one instant, as a killed process would leave them. */
  copy(): DiskCopy {
    const copy = Object.freeze({ bytes: totalBytes(this.#root.files()) });
    COPIES.set(copy, this.#root.copy());
    return copy;
  }

  /** Crashes the machine, and replaces the disk's contents with those of `copy`. */
  mount(copy: DiskCopy): void {
    const root = COPIES.get(copy);
    if (root === undefined) throw new TypeError('mount: the copy must come from SimDisk.copy()');
    this.crash('lost');
    this.#root = root.copy();
    this.#grownBytes = copy.bytes;
    this.#view = new SimFileSystem(this, this.#root);
  }

  /**
   * Flips one bit on disk. By default it picks a random file and bit, preferring synced bytes.
   * @throws {RangeError} if there is no byte to corrupt
   */
  flipBit(target: { path?: string; position?: number; bit?: number } = {}): void {
    const files = [...new Set(this.#root.files())].filter((file) => file.size > 0);
    const file = target.path === undefined ? drawOne(this.#random, files) : this.#find(target.path);
    if (file === undefined || file.size === 0)
      throw new RangeError('there is no byte to corrupt: the file is missing or empty');
    const position = target.position ?? this.#drawSynced(file, 0, file.size);
    file.flipBit(position, target.bit ?? drawInteger(this.#random, 0, 7));
  }

  /** Returns the disk's usage, and the counts of calls and injected faults. */
  status(): DiskStatus {
    const files = new Set(this.#root.files());
    let unsyncedChanges = 0;
    for (const file of files) unsyncedChanges += file.unsyncedChanges;
    for (const directory of this.#root.directories()) unsyncedChanges += directory.unsyncedChanges;
    return {
      calls: this.#calls,
      crashes: this.#crashes,
      files: files.size,
      bytes: this.#usedBytes(),
      capacityBytes: this.#options.capacityBytes,
      unsyncedChanges,
      failures: this.#failures,
      reached: { ...this.#reached },
    };
  }

  /** @private */
  newId(): number {
    this.#ids += 1;
    return this.#ids;
  }

  /** @private */
  isCurrent(view: SimFileSystem): boolean {
    return this.#view === view || this.#otherViews.has(view);
  }

  /** @private */
  views(): SimFileSystem[] {
    return [this.#view, ...this.#otherViews];
  }

  /** @private */
  admit(operation: DiskOperation, path: string): DiskFault | 'ok' {
    const call: DiskCall = { index: this.#calls, operation, path };
    this.#calls += 1;
    const fault = this.#faults.get(call.index) ?? this.#takeNext(operation) ?? this.#decided(call);
    const { failSync, failCall } = this.#options;
    const isSync = operation === 'datasync' || operation === 'syncDirectory';
    const unlucky = fault === 'ok' && drawChance(this.#random, isSync ? failSync : failCall);
    const outcome = unlucky && this.#allow() ? 'fail' : fault;
    this.#reach(operation);
    if (outcome !== 'ok') {
      this.#failures += 1;
      this.#reach(`${operation} ${outcome}`);
    }
    return outcome;
  }

  /** @private */
  freeBytes(): number {
    return Math.max(0, this.#options.capacityBytes - this.#usedBytes());
  }

  /** @private */
  reserve(bytes: number): number {
    // Recounting is linear in the number of files, so do it only when the disk may be full.
    this.#grownBytes += bytes;
    const { capacityBytes } = this.#options;
    if (this.#grownBytes <= capacityBytes) return bytes;
    const free = capacityBytes - this.#usedBytes();
    this.#grownBytes = capacityBytes - Math.max(0, free - bytes);
    if (bytes <= free) return bytes;
    this.#reach('no space left');
    return Math.max(0, free);
  }

  /** @private */
  partOf(length: number, fault: DiskFault): number {
    return fault === 'short' && length >= 2
      ? drawInteger(this.#random, 1, length - 1)
      : drawInteger(this.#random, 0, length);
  }

  /** @private */
  unlinked(file: FileImage): void {
    if (this.#freed.matters && ![...this.#root.files()].includes(file)) this.cut(file, 0);
  }

  /** @private */
  cut(file: FileImage, position: number): void {
    if (this.#freed.matters) this.#freed.add(file.tail(position, MAX_FREED_BYTES));
  }

  /** @private */
  rot(file: FileImage, position: number, length: number): void {
    const end = Math.min(file.size, position + length);
    if (position >= end) return;
    file.flipBit(this.#drawSynced(file, position, end), drawInteger(this.#random, 0, 7));
  }

  /** @private */
  misdirect(file: FileImage, position: number, data: Uint8Array): void {
    file.misdirect(position, data, this.#random);
  }

  /** @private */
  afterSync(bytes: number, fire: () => void): void {
    const { sync, bytesPerMs, slowdown } = this.#options;
    this.#defer((drawLatency(this.#random, sync) + bytes / bytesPerMs) * slowdown, fire);
  }

  /** @private */
  failSync(file: FileImage, end: number): void {
    file.failSync(end, this.#random);
  }

  #takeNext(operation: DiskOperation): DiskFault | undefined {
    const fault = this.#next.get(operation);
    this.#next.delete(operation);
    return fault;
  }

  #decided(call: DiskCall): DiskFault | 'ok' {
    return this.#decide?.(call) ?? 'ok';
  }

  #reach(what: string): void {
    this.#reached[what] = (this.#reached[what] ?? 0) + 1;
  }

  /** Picks a random offset in [start, end), retrying a few times to find a synced one. */
  #drawSynced(file: FileImage, start: number, end: number): number {
    let position = drawInteger(this.#random, start, end - 1);
    for (let tries = 0; tries < 16 && !file.isSynced(position); tries += 1) {
      position = drawInteger(this.#random, start, end - 1);
    }
    return position;
  }

  #usedBytes(): number {
    const open = this.views().flatMap(({ openFiles }) => [...openFiles.values()]);
    return totalBytes([...this.#root.files(), ...open]);
  }

  #find(path: string): FileImage | undefined {
    return this.#view.find(path);
  }
}

function inMicrotask(_delayMs: number, fire: () => void): void {
  void Promise.resolve().then(fire);
}

/** Counts a file once, however many links and handles it has. */
function totalBytes(files: Iterable<FileImage>): number {
  let bytes = 0;
  for (const file of new Set(files)) bytes += file.size;
  return bytes;
}
