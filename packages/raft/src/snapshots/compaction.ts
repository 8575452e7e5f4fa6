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
import { isResourceExhausted } from '@ds/storage';
import type { RaftCore } from '../core/core.ts';
import type { RaftEvent } from '../core/events.ts';
import { diagnostics } from '../diagnostics.ts';
import { entryBytes, type LogEntry } from '../log/entry.ts';
import type { ResolvedOptions } from '../node/options.ts';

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
  #busy = false;
  /** Entry bytes applied since the last compaction. */
  #newBytes = 0;
  /** Runs while the log is large enough for a quiet node to discard. */
  #quietTimer: Timer | undefined;
  #bytesSinceTimer = 0;
  #isClosed = false;

  constructor(context: CompactionOptions) {
    this.#context = context;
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
    if (this.#busy || held <= 1 || !(isLarge || isLong || isUrgent)) return;
    // With large entries the log may hold fewer than the tail. Keep half of them in that case.
    this.#compact(Math.min(options.compactionTailEntries, held >> 1));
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
      const isQuiet = this.#bytesSinceTimer < QUIET_BYTES && !this.#busy && !core.restoring;
      // The entries since the timer was set stay, because a follower may still be receiving them.
      if (isQuiet && machine.snapshotBytes!() <= Math.max(log.bytes, CHEAP_SNAPSHOT_BYTES)) {
        this.#compact(core.appliedIndex - appliedIndex);
      }
      this.#awaitQuiet();
    });
  }

  #compact(tailEntries: number): void {
    const { core, step, options } = this.#context;
    this.#busy = true;
    this.#newBytes = 0;
    options.machine.sync().then((durable) => {
      this.#busy = false;
      const before = core.baseIndex;
      step({ kind: 'compact', index: Math.min(durable, core.appliedIndex), tailEntries });
      if (diagnostics.compact.hasSubscribers && core.baseIndex > before) {
        diagnostics.compact.publish({ node: options.self, index: core.baseIndex });
      }
    }, this.#failUnlessExhausted);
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
    this.#busy = false;
    if (!isResourceExhausted(error)) this.#context.fail(error);
  };
}
