/**
 * Describes a storage engine to the fault tests: how to open it, and its features beyond the
 * `KeyValueStore` port.
 *
 * Only `open` is required, but faults are injected only into the features listed here.
 */
import type { Batch, Entry, FileSystem, KeyValueStore, Reader } from '@ds/storage';
import type { Random } from '../kernel/random.ts';
import type { FaultName } from './fault-kinds.ts';

/** The file system and directory in which to open a store. */
export interface OpenContext {
  /** The simulated file system into which faults are injected. */
  readonly fileSystem: FileSystem;
  /** Location of the store. */
  readonly directory: string;
  /**
   * The seed of the workload. Use it to vary the engine's size limits from run to run. Keep those
   * limits small, so that the short workload reaches them.
   */
  readonly seed: number;
}

/**
 * An engine under test. It must take files and randomness only from its {@link OpenContext}, and
 * must not use clocks or timers.
 */
export interface Engine<Store extends KeyValueStore = KeyValueStore> {
  /** Opens or creates the store, running crash recovery if needed. */
  open(context: OpenContext): Promise<Store>;
  /**
   * Classifies a file for coverage. Returns `undefined` for irrelevant files.
   * @default the file name with each number replaced by `N`
   */
  fileKind?(name: string): string | undefined;
  /** Chooses the length of a value to write, in bytes. @default uniform from 0 to 300 */
  valueBytes?(random: Random): number;
  /** The engine's own integrity check. Throws or rejects on failure. */
  verify?(store: Store): unknown;
  /**
   * Checks engine-specific reads, such as counting, and returns a description of any mismatch.
   * `reader` is a store, snapshot or copy; `entries` is its full contents in order.
   */
  check?(reader: Reader, entries: readonly Entry[]): string | undefined;
  /** Named alternatives to `write`, such as a transaction or a bulk load. */
  readonly writers?: Readonly<Record<string, BatchWriter<Store>>>;
  /** Up to 8 named actions that each workload runs once, such as a compaction or a checkpoint. */
  readonly actions?: Readonly<Record<string, Action<Store>>>;
  /** How to make an online backup of a store. */
  readonly copy?: CopyAbility<Store>;
  /** The faults that the engine must tolerate. @default all */
  readonly faults?: readonly FaultName[];
}

/** An alternative to `write`, such as a transaction or a bulk load. */
export interface BatchWriter<Store extends KeyValueStore = KeyValueStore> {
  /** Whether the writer accepts only puts in ascending key order. @default false */
  readonly ascendingPuts?: boolean;
  /** Whether every write is durable on resolution, even if not requested. @default false */
  readonly isDurable?: boolean;
  /**
   * Writes the batch atomically. The workload awaits it. Any error other than a `StorageError`
   * fails the test.
   */
  write(store: Store, batch: Batch, options: BatchWriterOptions): Promise<unknown>;
}

/** The third argument of {@link BatchWriter.write}. */
export interface BatchWriterOptions {
  /** Whether the batch must survive a power loss once the write resolves. */
  readonly durable: boolean;
  /** The only source of randomness that the writer may use. */
  readonly random: Random;
}

/** Background work of an engine, such as a compaction, that each workload runs once. */
export interface Action<Store extends KeyValueStore = KeyValueStore> {
  /** Whether to run the action while a snapshot is held. @default at a random step */
  readonly afterSnapshot?: boolean;
  /**
   * Starts the action. A returned promise is not awaited, so writes continue concurrently. Any
   * error other than a `StorageError` fails the test.
   */
  run(store: Store, random: Random): unknown;
}

/** How an engine makes and opens an online backup. */
export interface CopyAbility<Store extends KeyValueStore = KeyValueStore> {
  /** Resolves when the copy is durable. It must hold a state that the store had during the call. */
  make(store: Store, directory: string): Promise<unknown>;
  /** Opens a copy. An incomplete copy must fail to open. */
  open(context: OpenContext): Promise<StoreCopy>;
  /** Like `Engine.verify`, for a copy. */
  verify?(copy: StoreCopy): unknown;
}

/** An opened backup. */
export interface StoreCopy extends Reader {
  /** Releases its files. */
  close(): Promise<void>;
}
