/**
 * The apply loop: passes committed entries and snapshots to the state machine, in order and one
 * call at a time.
 *
 * After a disk-full error the same entries are retried, reread from the log because the state
 * machine may have mutated the first copy. If a snapshot has replaced those entries meanwhile, the
 * retry is dropped and the restore runs instead.
 */
import { sleep } from '@ds/clock';
import type { Apply, RaftEvent } from '../../core/events.ts';
import { diagnostics } from '../../diagnostics.ts';
import type { ApplyResult, StateMachine } from '../../interfaces/state-machine.ts';
import type { LogEntry } from '../../log/entry.ts';
import type { LogPosition } from '../../log/raft-log.ts';
import type { ResolvedOptions } from '../options.ts';
import type { DiskFullRetry } from './disk-full.ts';
import { recoverMachine } from './recovery.ts';

export interface ApplierOptions {
  readonly options: Pick<ResolvedOptions, 'self' | 'log' | 'machine' | 'clock'>;
  /** Last index that was compacted or replaced by a snapshot. */
  readonly baseIndex: () => number;
  readonly applied: (entries: readonly LogEntry[], results: readonly ApplyResult[]) => void;
  readonly restored: (position: LogPosition) => void;
  readonly diskFull: DiskFullRetry;
  readonly step: (event: RaftEvent) => void;
  readonly fail: (error: unknown) => void;
}

/** Maximum entry bytes per read from the log. */
const READ_BYTES = 2 ** 20;
const DONE = Promise.resolve();

export class Applier {
  readonly #context: ApplierOptions;
  readonly #stopped = new AbortController();
  #busy: Promise<void> = Promise.resolve();

  constructor(context: ApplierOptions) {
    this.#context = context;
  }

  /** Settles when the state machine is idle. */
  get settled(): Promise<void> {
    return this.#busy;
  }

  apply({ firstIndex, lastIndex, entries: cached, areOwn }: Apply): void {
    const { options, applied, diskFull, step, fail } = this.#context;
    const { self: node, log, machine, clock } = options;
    const committed = cached ?? log.read(firstIndex, lastIndex, READ_BYTES);
    const entries = untilCostly(committed, machine);
    const last = firstIndex + entries.length - 1;
    const done = (results: readonly ApplyResult[]): void => {
      applied(entries, results);
      if (!diagnostics.apply.hasSubscribers) return;
      diagnostics.apply.publish({ node, firstIndex, lastIndex: last });
    };
    const again = async (): Promise<void> => {
      const isReplaced = this.#context.baseIndex() >= last;
      // Report no progress, which marks the state machine as idle.
      if (isReplaced) step({ kind: 'applied', index: firstIndex - 1 });
      else done(await machine.apply(log.read(firstIndex, last, Number.POSITIVE_INFINITY), true));
    };
    const retry = (error: unknown): Promise<void> => diskFull.retry(error, again).catch(fail);
    // Deferred by a microtask, so that the sync of the latest log write starts first. In a
    // backlog of costly commands, timers and messages get a turn too.
    const turn = entries === committed ? DONE : sleep(clock, 0);
    this.#busy = turn.then(() => machine.apply(entries, areOwn)).then(done, retry);
  }

  restore(position: LogPosition): void {
    const { options, restored, diskFull, fail } = this.#context;
    const { self: node, log, machine, clock } = options;
    const restore = async (): Promise<void> => {
      // Yield, so that callers of just-resolved reads can read before the restore begins.
      await sleep(clock, 0);
      const signal = machine.isRestoreInterruptible ? this.#stopped.signal : undefined;
      const recover = (): Promise<void> => recoverMachine(log, machine, signal);
      await recover().catch((error) => diskFull.retry(error, recover));
      restored(position);
      if (diagnostics.restore.hasSubscribers) {
        diagnostics.restore.publish({ node, index: position.index });
      }
    };
    // Queue behind any apply in progress.
    this.#busy = this.#busy.then(restore).catch(fail);
  }

  /** Interrupts a restore, whose duration grows with the state. The next start repeats it. */
  stop(reason: Error): void {
    this.#stopped.abort(reason);
  }
}

/** The entries up to and including the first costly command. */
function untilCostly(entries: readonly LogEntry[], machine: StateMachine): readonly LogEntry[] {
  if (machine.isCostly === undefined) return entries;
  for (let count = 1; count < entries.length; count += 1) {
    const { kind, command } = entries[count - 1]!;
    if (kind === 'command' && machine.isCostly(command)) return entries.slice(0, count);
  }
  return entries;
}
