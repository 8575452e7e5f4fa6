/**
 * When the log may shrink: the machine is asked to sync once the log has grown enough, and the core
 * is told how far the machine would survive without the log.
 *
 * Invariants: one sync of the machine at a time is under way for this; the log holds at most about
 * one and a half times `snapshotEveryBytes`, unless more is still needed.
 */
import { isShortage } from '@ds/storage';
import type { RaftCore } from '../core/core.ts';
import type { RaftEvent } from '../core/events.ts';
import { diagnostics } from '../driver/monitoring/diagnostics.ts';
import { entryBytes, type LogEntry } from '../log/entry.ts';
import type { ResolvedOptions } from '../node/options.ts';

export interface CompactionOptions {
  readonly options: ResolvedOptions;
  readonly core: RaftCore;
  readonly step: (event: RaftEvent) => void;
  readonly fail: (error: unknown) => void;
}

export class Compaction {
  readonly #context: CompactionOptions;
  #busy = false;
  /** Applied since the log was last compacted, in bytes. */
  #newBytes = 0;

  constructor(context: CompactionOptions) {
    this.#context = context;
  }

  /** Compacts when there is reason to. Cheap when there is none. */
  afterApply(entries: readonly LogEntry[]): void {
    for (const entry of entries) this.#newBytes += entryBytes(entry);
    const { core, step, options } = this.#context;
    const { log, machine, snapshotEveryBytes, snapshotEveryEntries } = options;
    const held = core.appliedIndex - core.baseIndex;
    // What could not be freed last time must not be asked for again at every entry.
    const isLarge = log.bytes >= snapshotEveryBytes && this.#newBytes * 4 >= snapshotEveryBytes;
    const isLong = held >= snapshotEveryEntries + options.compactionTailEntries;
    if (this.#busy || held <= 1 || !(isLarge || isLong)) return;
    this.#busy = true;
    this.#newBytes = 0;
    // Large entries can fill the log before the tail is reached: then keep half of them.
    const tailEntries = Math.min(options.compactionTailEntries, held >> 1);
    machine.sync().then((durable) => {
      this.#busy = false;
      const before = core.baseIndex;
      step({ kind: 'compact', index: Math.min(durable, core.appliedIndex), tailEntries });
      if (diagnostics.compact.hasSubscribers && core.baseIndex > before) {
        diagnostics.compact.publish({ node: options.self, index: core.baseIndex });
      }
    }, this.#unlessShortage);
  }

  /** Drops a staged snapshot that came too late, unless a restart would need it. */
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
      .catch(this.#unlessShortage);
  }

  /** Without room the machine syncs another time. */
  readonly #unlessShortage = (error: unknown): void => {
    this.#busy = false;
    if (!isShortage(error)) this.#context.fail(error);
  };
}
