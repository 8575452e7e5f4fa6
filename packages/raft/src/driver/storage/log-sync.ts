/**
 * Group commit for the log: one sync is in flight at a time, and writes made meanwhile share the
 * next. A write that fails on a full disk is retried, and later writes queue behind it.
 *
 * Invariants: writes reach the log in order; a write is reported as persisted only after a sync
 * that started after it.
 */
import type { Clock } from '@ds/clock';
import { isResourceExhausted } from '@ds/storage/internal';
import type { RaftEvent, SequencedWrite } from '../../core/events.ts';
import { diagnostics } from '../../diagnostics.ts';
import type { RaftLog } from '../../log/raft-log.ts';
import type { DiskFullRetry } from './disk-full.ts';

export interface LogSyncOptions {
  readonly self: string;
  readonly clock: Clock;
  readonly log: RaftLog;
  readonly diskFull: DiskFullRetry;
  /** Delivers the `persisted` event. Returns false if the node has stopped. */
  readonly step: (event: RaftEvent) => boolean;
  readonly fail: (error: unknown) => void;
}

export class LogSync {
  readonly #options: LogSyncOptions;
  #running: Promise<void> | undefined;
  /** The latest write that no sync covers yet. */
  #unsynced: SequencedWrite | undefined;
  /** The latest write covered by the sync in flight. */
  #covered: SequencedWrite | undefined;
  /** Writes waiting for disk space, in order. */
  readonly #held: SequencedWrite[] = [];
  /** Set only while the `sync` diagnostics channel has subscribers. */
  #startedMs: number | undefined;

  constructor(options: LogSyncOptions) {
    this.#options = options;
  }

  /** The sync in flight, if any. */
  get settled(): Promise<void> | undefined {
    return this.#running;
  }

  write(write: SequencedWrite): void {
    const { diskFull, fail } = this.#options;
    if (this.#held.length === 0) {
      try {
        this.#write(write);
        return;
      } catch (error) {
        if (!isResourceExhausted(error)) throw error;
        diskFull.retry(error, () => this.#writeHeld()).catch(fail);
      }
    }
    this.#held.push(write);
  }

  #write(write: SequencedWrite): void {
    this.#options.log.write(write);
    this.#unsynced = write;
    this.#start();
  }

  #writeHeld(): void {
    for (; this.#held.length > 0; this.#held.shift()) this.#write(this.#held[0]!);
  }

  #start(): void {
    if (this.#running !== undefined || this.#unsynced === undefined) return;
    this.#covered = this.#unsynced;
    this.#unsynced = undefined;
    const { clock } = this.#options;
    this.#startedMs = diagnostics.sync.hasSubscribers ? clock.monotonic() : undefined;
    this.#running = this.#options.log.sync().then(this.#synced, this.#failed);
  }

  // Allocated once, because every commit takes a sync on every member.
  readonly #synced = (): void => {
    const { sequence, term, index } = this.#covered!;
    this.#running = undefined;
    if (this.#startedMs !== undefined) this.#publishDuration(this.#startedMs);
    if (this.#options.step({ kind: 'persisted', sequence, term, index })) this.#start();
  };

  #publishDuration(startedMs: number): void {
    const { self, clock } = this.#options;
    diagnostics.sync.publish({ node: self, elapsedMs: clock.monotonic() - startedMs });
  }

  readonly #failed = (error: unknown): void => {
    this.#running = undefined;
    this.#options.fail(error);
  };
}
