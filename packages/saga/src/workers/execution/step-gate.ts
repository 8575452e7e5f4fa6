/**
 * Starts the due calls of a saga in memory, unless they must wait. These are the conditions, in their order:
 *
 *     the calls wait for ...              meanwhile the saga ...                  and continues when ...
 *     a worker that is not closing        is handed over                          another worker takes it
 *     its turn at their throttle          leaves memory                           the throttle has room
 *     a permit of that throttle           takes a slot, and stays with it         a claim has answered it
 *     a slot                              is handed over, and joins the line      the scheduler serves it
 *     the worker's lease                  stays, with its slot                    the next heartbeat is read
 *     room in the quarantine              stays, without a slot                   another saga leaves that
 *     an event that must precede them     appends it                              that is durable
 *
 * A timeout may have to wait too, for the signals of transactions (timeout-barrier.ts). That holds no call back.
 */
import type { SagaEvent } from '../../core/history.ts';
import type { Rank } from '../../core/rank.ts';
import type { ActiveRun } from '../../run/active-run.ts';
import { eventBeforeSteps } from '../../run/owner-transitions.ts';
import type { Ownership } from '../../run/ownership.ts';
import type { RunOutcome } from '../../run/run-contract.ts';
import type { Throttles } from '../throttles/throttles.ts';
import type { TimeoutBarrier } from '../transaction-requests/timeout-barrier.ts';
import { Quarantine } from './quarantine.ts';

/** What a run needs of the worker's slots. See scheduling/slot-pool.ts. */
export interface RunSlots<Run> {
  readonly maxRunning: number;
  has(run: Run): boolean;
  admit(run: Run, rank: Rank): boolean;
  release(run: Run): void;
  releaseIfOutranked(run: Run, rankMs: number): boolean;
}

export interface StepGateOptions<Tx> {
  readonly ownership: Ownership;
  readonly slots: RunSlots<ActiveRun<Tx>>;
  readonly throttles: Throttles<Tx>;
  readonly timeouts: TimeoutBarrier | undefined;
  readonly isClosing: () => boolean;
  readonly drive: (run: ActiveRun<Tx>) => void;
  readonly onSlotFree: () => void;
}

type Runnable = RunOutcome & { readonly type: 'runnable' };

/** Further sagas that wait at the timeout barrier are unloaded, and found again by a scan. */
const MAX_LOADED_AT_BARRIER = 10_000;

export class StepGate<Tx> {
  readonly #options: StepGateOptions<Tx>;
  /** Limits how many sagas run concurrently among those that may have crashed their worker. */
  readonly #quarantine: Quarantine<ActiveRun<Tx>>;
  readonly #takeSlot = (run: ActiveRun<Tx>): boolean => this.takeSlot(run);

  constructor(options: StepGateOptions<Tx>) {
    this.#options = options;
    this.#quarantine = new Quarantine(options.drive);
  }

  /** Whether the run has a slot, or will be driven when the quarantine has room. */
  isServed(run: ActiveRun<Tx>): boolean {
    return this.#options.slots.has(run) || this.#quarantine.has(run);
  }

  /**
   * Returns whether the run has a slot now. If `maxRunning` is reached, it is resumed later.
   * A slot from the line holds only for the rank that it was given for, because the line may be outdated,
   * and a later run or round with the same id must wait for its own turn.
   */
  takeSlot(run: ActiveRun<Tx>): boolean {
    if (run.core.rank.rankMs > run.servedRankMs && !run.hasRunningStep) {
      run.servedRankMs = Number.POSITIVE_INFINITY;
      this.offerSlot(run);
    }
    return !this.#options.isClosing() && this.#options.slots.admit(run, run.core.rank);
  }

  /** Gives the run's slot to a waiting saga that ranks before it, if there is one. */
  offerSlot(run: ActiveRun<Tx>): void {
    const { slots, onSlotFree } = this.#options;
    if (slots.releaseIfOutranked(run, run.core.rank.rankMs)) onSlotFree();
  }

  /** The header's table. */
  startDue(run: ActiveRun<Tx>, runnable: Runnable): RunOutcome | undefined {
    const { ownership, throttles, timeouts, isClosing } = this.#options;
    const { hasTurn, awaitsRequests, wakeAtMs } = runnable;
    const { quarantineLimit } = run.core.suspicion;
    if (quarantineLimit === undefined) this.#quarantine.leave(run);
    if (isClosing()) return run.handOver(wakeAtMs);

    const { due, events, isAsking } = throttles.permit(run, runnable.due, this.#takeSlot);
    if (events?.length) return append(run, events);

    if (awaitsRequests) timeouts!.hold(run.id);
    if (due.length === 0 && !hasTurn) {
      if (isAsking) return run.suspend(wakeAtMs, true);
      const stays = awaitsRequests && timeouts!.size <= MAX_LOADED_AT_BARRIER;
      return stays ? this.#keepWithoutSlot(run, wakeAtMs) : run.suspend(wakeAtMs);
    }

    if (!this.takeSlot(run)) return run.handOver(wakeAtMs);
    if (!ownership.holdsLease()) return run.suspend(wakeAtMs, true);
    if (quarantineLimit !== undefined && !this.#quarantine.enter(run, quarantineLimit)) {
      return this.#keepWithoutSlot(run, wakeAtMs);
    }
    const event = eventBeforeSteps(run.core, due, ownership.name);
    if (event) return append(run, [event]);

    for (const call of due) {
      // A step may close its own worker.
      if (isClosing()) break;
      const needsPermit = call.node.throttle !== undefined && !run.isCalling(call);
      run.start(call);
      if (needsPermit && run.isCalling(call)) throttles.onStarted(run.id, call);
    }
    return isClosing() ? run.handOver(wakeAtMs) : run.suspend(wakeAtMs, isAsking);
  }

  /** The run has left memory, and gives up all that it had. */
  onUnloaded(run: ActiveRun<Tx>): void {
    this.#options.slots.release(run);
    this.#quarantine.leave(run);
    this.#options.throttles.onSlotReleased(run.id);
  }

  /** Keeps a run in memory until it is driven again, and gives its slot to another saga. */
  #keepWithoutSlot(run: ActiveRun<Tx>, wakeAtMs: number): RunOutcome | undefined {
    this.#options.slots.release(run);
    this.#options.throttles.onSlotReleased(run.id);
    this.#options.onSlotFree();
    return run.suspend(wakeAtMs, true);
  }
}

function append<Tx>(run: ActiveRun<Tx>, events: readonly SagaEvent[]): RunOutcome | undefined {
  for (const event of events) run.enqueueIfOwner(() => event);
  return run.advance();
}
