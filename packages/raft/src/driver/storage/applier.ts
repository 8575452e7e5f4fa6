/**
 * Feeds the machine: committed entries in order, snapshots in place of them, one call at a time.
 *
 * A machine that found no room gets the same entries again, read from the log: it may have changed
 * the bytes that it was given first. While it waits, a snapshot can take the place of all that the
 * log holds. Then the machine is not asked again, but restored.
 */
import { sleep } from '@ds/clock';
import type { Apply, RaftEvent } from '../../core/events.ts';
import type { LogEntry } from '../../log/entry.ts';
import type { LogPosition } from '../../log/raft-log.ts';
import type { ResolvedOptions } from '../../node/options.ts';
import type { ApplyResult } from '../../state-machine/state-machine.ts';
import { diagnostics } from '../monitoring/diagnostics.ts';
import type { DiskFullRetry } from './disk-full.ts';
import { recoverMachine } from './recovery.ts';

export interface ApplierOptions {
  readonly options: Pick<ResolvedOptions, 'self' | 'log' | 'machine' | 'clock'>;
  /** How far the log has been forgotten, or replaced by a snapshot. */
  readonly baseIndex: () => number;
  readonly applied: (entries: readonly LogEntry[], results: readonly ApplyResult[]) => void;
  readonly restored: (position: LogPosition) => void;
  readonly diskFull: DiskFullRetry;
  readonly step: (event: RaftEvent) => void;
  readonly fail: (error: unknown) => void;
}

/** The most entry bytes read from the log at once. */
const READ_BYTES = 2 ** 20;
const DONE = Promise.resolve();

export class Applier {
  readonly #context: ApplierOptions;
  #busy: Promise<void> = Promise.resolve();

  constructor(context: ApplierOptions) {
    this.#context = context;
  }

  /** Settles when the machine is not busy. */
  get settled(): Promise<void> {
    return this.#busy;
  }

  apply({ firstIndex, lastIndex, entries: cached, areOwn }: Apply): void {
    const { options, applied, diskFull, step, fail } = this.#context;
    const { self: node, log, machine } = options;
    const entries = cached ?? log.read(firstIndex, lastIndex, READ_BYTES);
    const last = firstIndex + entries.length - 1;
    const done = (results: readonly ApplyResult[]): void => {
      applied(entries, results);
      if (!diagnostics.apply.hasSubscribers) return;
      diagnostics.apply.publish({ node, firstIndex, lastIndex: last });
    };
    const again = async (): Promise<void> => {
      const isReplaced = this.#context.baseIndex() >= last;
      // Says that the machine is free, and no further than before.
      if (isReplaced) step({ kind: 'applied', index: firstIndex - 1 });
      else done(await machine.apply(log.read(firstIndex, last, Number.POSITIVE_INFINITY), true));
    };
    const retry = (error: unknown): Promise<void> => diskFull.retry(error, again).catch(fail);
    // A moment later: what was written to the log just now is on its way to the disk before that.
    this.#busy = DONE.then(() => machine.apply(entries, areOwn)).then(done, retry);
  }

  restore(position: LogPosition): void {
    const { options, restored, diskFull, fail } = this.#context;
    const { self: node, log, machine, clock } = options;
    const restore = async (): Promise<void> => {
      // Reads that were served a moment ago must be able to look before the machine changes.
      await sleep(clock, 0);
      const recover = (): Promise<void> => recoverMachine(log, machine);
      await recover().catch((error) => diskFull.retry(error, recover));
      restored(position);
      if (diagnostics.restore.hasSubscribers) {
        diagnostics.restore.publish({ node, index: position.index });
      }
    };
    // An apply may still be under way: the machine does one thing at a time.
    this.#busy = this.#busy.then(restore).catch(fail);
  }
}
