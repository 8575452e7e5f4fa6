/**
 * Triggers log compaction. Once the log is large enough, it syncs the state machine and reports the
 * durably applied index to the core.
 *
 * Those thresholds are never reached once the writes stop. So a quiet node also discards its log if
 * a snapshot would bring a lagging follower up to date about as cheaply, as after a mass deletion.
 *
 * Invariants: at most one such sync is in flight; the log holds at most about 1.5 times
 * `snapshotEveryBytes`, unless more entries are still needed.
 */
import type { Timer } from '@ds/clock';
import { isResourceExhausted } from '@ds/storage/internal';
import type { RaftCore } from '../../core/core.ts';
import type { RaftEvent } from '../../core/events.ts';
import { diagnostics } from '../../diagnostics.ts';
import { entryBytes, type LogEntry } from '../../log/entry.ts';
import type { ResolvedOptions } from '../options.ts';

export interface CompactionOptions {
  readonly options: ResolvedOptions;
  readonly core: RaftCore;
  readonly step: (event: RaftEvent) => void;
  readonly fail: (error: unknown) => void;
}

/** A smaller log is not worth forcing snapshots on lagging followers. */
const MIN_URGENT_BYTES = 8 * 2 ** 20;
/** A node is quiet if it applies fewer than `QUIET_BYTES` in `QUIET_MS`. */
const QUIET_MS = 3_000;
const QUIET_BYTES = 2 ** 16;
/** A quiet node keeps a smaller log, which would free at most a segment. */
const MIN_QUIET_LOG_BYTES = 2 * 2 ** 20;
const CHEAP_SNAPSHOT_BYTES = 16 * 2 ** 20;

export class Compaction {
  readonly #context: CompactionOptions;
  /** Resolves when the compaction in progress has ended. */
  #running: Promise<void> | undefined;
  /** Entry bytes applied since the last compaction. Those of earlier processes count too. */
  #newBytes: number;
  /** Runs while the log is large enough for a quiet node to discard. */
  #quietTimer: Timer | undefined;
  #bytesSinceTimer = 0;
  #isClosed = false;

  constructor(context: CompactionOptions) {
    this.#context = context;
    this.#newBytes = context.options.log.bytes;
  }

  /** Starts a compaction if a threshold is reached. Cheap otherwise. */
  afterApply(entries: readonly LogEntry[], isLowOnSpace = false): void {
    let bytes = 0;
    for (const entry of entries) bytes += entryBytes(entry);
    this.#newBytes += bytes;
    this.#bytesSinceTimer += bytes;
    if (this.#quietTimer === undefined) this.#awaitQuiet();
    const { core, options } = this.#context;
    const { log, snapshotEveryBytes, snapshotEveryEntries } = options;
    const held = core.appliedIndex - core.baseIndex;
    // Require new bytes, or a log that could not shrink would trigger a sync on every entry.
    const isLarge = log.bytes >= snapshotEveryBytes && this.#newBytes * 4 >= snapshotEveryBytes;
    const isLong = held >= snapshotEveryEntries + options.compactionTailEntries;
    // On a full disk, the log holds copies of values that have been deleted.
    const isUrgent = isLowOnSpace && log.bytes >= MIN_URGENT_BYTES;
    if (this.#running || held <= 1 || !(isLarge || isLong || isUrgent)) return;
    // With large entries the log may hold fewer than the tail. Keep half of them in that case.
    void this.#compact(Math.min(options.compactionTailEntries, held >> 1));
  }

  close(): void {
    this.#isClosed = true;
    this.#quietTimer?.cancel();
  }

  #awaitQuiet(): void {
    const { core, options } = this.#context;
    const { log, machine, clock } = options;
    if (machine.snapshotBytes === undefined || this.#isClosed) return;
    const { appliedIndex, baseIndex } = core;
    if (log.bytes < MIN_QUIET_LOG_BYTES || appliedIndex <= baseIndex) return;
    this.#bytesSinceTimer = 0;
    this.#quietTimer = clock.setTimer(QUIET_MS, () => {
      this.#quietTimer = undefined;
      const isQuiet = this.#bytesSinceTimer < QUIET_BYTES && !this.#running && !core.restoring;
      // The entries since the timer was set stay, because a follower may still be receiving them.
      if (isQuiet && machine.snapshotBytes!() <= Math.max(log.bytes, CHEAP_SNAPSHOT_BYTES)) {
        void this.#compact(core.appliedIndex - appliedIndex);
      }
      this.#awaitQuiet();
    });
  }

  /** Compacts regardless of the thresholds. Resolves with the index that is durably applied. */
  async now(): Promise<number> {
    const { core } = this.#context;
    // A sync in flight may have started before the caller's last command was applied.
    while (this.#running !== undefined) await this.#running;
    if (this.#isClosed) return core.baseIndex;
    const followers = Object.values(core.status().peers).filter(({ active }) => active);
    const tailEntries = Math.max(
      0,
      ...followers.map((each) => core.appliedIndex - each.matchIndex),
    );
    return this.#compact(tailEntries);
  }

  /** Handles its own failure, so the result may be ignored. */
  #compact(tailEntries: number): Promise<number> {
    const { core, step, options } = this.#context;
    this.#newBytes = 0;
    const synced = options.machine.sync();
    this.#running = synced.then(
      (durable) => {
        this.#running = undefined;
        const before = core.baseIndex;
        step({ kind: 'compact', index: Math.min(durable, core.appliedIndex), tailEntries });
        if (diagnostics.compact.hasSubscribers && core.baseIndex > before) {
          diagnostics.compact.publish({ node: options.self, index: core.baseIndex });
        }
      },
      (error: unknown) => {
        this.#running = undefined;
        this.#failUnlessExhausted(error);
      },
    );
    return synced;
  }

  /** Deletes an obsolete staged snapshot, unless a restart would need it. */
  discardStaged(): void {
    const { core, options } = this.#context;
    const { log, machine } = options;
    const staged = log.stagedSnapshot()?.index;
    machine
      .sync()
      .then((durable) => {
        if (core.restoring || log.stagedSnapshot()?.index !== staged) return;
        if (durable >= core.baseIndex) log.discardSnapshot();
      })
      .catch(this.#failUnlessExhausted);
  }

  /** A full disk is not fatal: a later compaction syncs again. */
  readonly #failUnlessExhausted = (error: unknown): void => {
    if (!isResourceExhausted(error)) this.#context.fail(error);
  };
}
