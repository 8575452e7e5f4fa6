/**
 * The callers that wait for the result or the progress of a saga, such as those of `handle.result()`.
 *
 * This file brings each waiter the state of its saga, and result-rules.ts decides what that state
 * means for the waiter. The state comes from one of three sources:
 *
 *  1. Memory. While the saga runs in this worker, the driver calls `notify` after each append.
 *  2. A tail. While the saga is not in memory, another worker may finish it. So its history is read
 *     to the end, and then each new record as it is appended. The waiters of an id share one tail.
 *  3. A lookup. If either source shows that a later run may have taken the id, the waiter is handed
 *     to run-lookups.ts. That settles it from the stored outcome of its own run, or hands it back.
 *
 * A tail answers only the waiters that arrived before it began. A later waiter may belong to a run
 * that started after the read, and would be shown an earlier run as the current one. So the late
 * waiters share the next tail. That begins once this one has reached the end of the history, because
 * a stream of new waiters would otherwise restart the read forever.
 */
import type { Clock } from '@ds/clock';
import { InFlightMap } from '@ds/internal';
import type { RunReference } from '../../core/acceptance.ts';
import { type IndexState, indexStateOf } from '../../core/index-entry.ts';
import type { ProgressSearch } from '../../core/progress-search.ts';
import type { RunCore } from '../../core/run-core.ts';
import type { Committed } from '../../run/run-contract.ts';
import { NO_LONGER_NEEDED } from '../../store/constants.ts';
import type { HistoryStore } from '../../store/history-store.ts';
import type { ReplacedRun } from '../../store/replaced-runs.ts';
import { answerFromReplaced, answerFromState } from './result-rules.ts';
import { RunLookups } from './run-lookups.ts';
import { isWorthRetrying, Waiter } from './waiter.ts';

/** The waiters of one id. It exists for as long as it has a waiter. */
interface Watch {
  /** Each waiter has the number of its arrival. The numbers rise. */
  readonly waiters: Map<Waiter, number>;
  tail: Tail | undefined;
}

interface Tail {
  readonly stop: AbortController;
  /** The number of the last waiter that arrived before the tail began. */
  readonly lastArrival: number;
  /** True from its first state on, because a tail yields none before the end of the stored history. */
  hasReachedEnd: boolean;
}

type Histories<Tx> = Pick<HistoryStore<Tx>, 'tail' | 'replay' | 'inbox' | 'replaced' | 'pause'>;

/** Returns the run of a saga that is in memory. Its state is undefined while it reads or appends. */
type FindRun = (id: string) => { readonly committed: Committed | undefined } | undefined;

export class ResultWaiters<Tx> {
  readonly #histories: Histories<Tx>;
  /** Whether other processes may write to the journal, so that the state in memory may be outdated. */
  readonly #isShared: boolean;
  readonly #findRun: FindRun;
  readonly #lookups: RunLookups<Tx>;
  readonly #watches = new InFlightMap<string, Watch>();
  #arrivals = 0;

  constructor(histories: Histories<Tx>, clock: Clock, isShared: boolean, findRun: FindRun) {
    this.#histories = histories;
    this.#isShared = isShared;
    this.#findRun = findRun;
    this.#lookups = new RunLookups(histories, clock, (id, waiters) => this.#takeBack(id, waiters));
  }

  /**
   * Resolves with the result or the progress. Rejects if the run is compensated, abandoned or parked.
   * @param reference undefined for the current run of the id
   */
  wait(
    id: string,
    reference: RunReference | undefined,
    signal?: AbortSignal,
    progress?: ProgressSearch,
  ): Promise<unknown> {
    if (signal?.aborted) return Promise.reject(signal.reason);
    // Another process may have cancelled the saga, which withdraws its progress. Only a tail can tell,
    // so result-rules.ts reports no progress to this waiter until a tail has cleared `needsTail`.
    const needsTail = this.#isShared && progress !== undefined;
    const waiter = new Waiter({ id, reference, signal, progress, needsTail }, this.#remove);

    this.#add(id, [waiter]);
    this.#bringFirstState(waiter);
    return waiter.promise;
  }

  /** Answers a new waiter from memory, or starts a tail if memory is not enough. */
  #bringFirstState(waiter: Waiter): void {
    const run = this.#findRun(waiter.id);
    const committed = run?.committed;
    // An operator in another process may have resumed a saga that is parked here.
    const mayBeOutdated = this.#isShared && committed?.indexState.state === 'parked';
    if (run === undefined || mayBeOutdated) this.startTail(waiter.id);
    else if (committed) this.notify(committed.core, committed.indexState);

    // A busy run notifies after its next append. That may be a long step away, while the progress
    // is already stored.
    if (waiter.progress && !waiter.isSettled) this.startTail(waiter.id);
  }

  // Source 1: the saga in memory.

  /** Answers the waiters of a saga from its durable state. */
  notify(core: RunCore, indexState: IndexState): void {
    for (const waiter of this.#waitersOf(core.id)) this.#answer(waiter, core, indexState);
  }

  /** Answers the waiters of a run that this worker has just replaced with the next one. */
  notifyReplaced(id: string, replaced: ReplacedRun): void {
    for (const waiter of this.#waitersOf(id)) {
      if (waiter.run === replaced.run) waiter.answer(() => answerFromReplaced(waiter, replaced));
    }
  }

  /** Rejects the waiters of a saga whose history cannot be read or written. */
  fail(id: string, error: unknown): void {
    for (const waiter of this.#waitersOf(id)) waiter.reject(error);
  }

  failAll(error: unknown): void {
    for (const { waiters } of this.#watches.values()) {
      for (const waiter of waiters.keys()) waiter.reject(error);
    }
    this.#lookups.failAll(error);
  }

  // Source 2: the tail.

  /** Starts a tail, unless the id has a tail or has no waiters. Call it when a saga leaves memory. */
  startTail(id: string): void {
    const watch = this.#watches.get(id);
    if (watch === undefined || watch.tail !== undefined) return;
    watch.tail = { stop: new AbortController(), lastArrival: this.#arrivals, hasReachedEnd: false };
    void this.#runTail(id, watch, watch.tail);
  }

  #restartTail(id: string, watch: Watch): void {
    watch.tail?.stop.abort(NO_LONGER_NEEDED);
    watch.tail = undefined;
    this.startTail(id);
  }

  async #runTail(id: string, watch: Watch, tail: Tail): Promise<void> {
    const { signal } = tail.stop;

    /** Answers the waiters that arrived before the tail began, and starts the next tail for the others. */
    const deliver = (answer: (waiter: Waiter) => void): void => {
      let hasLateWaiters = false;
      for (const [waiter, arrival] of watch.waiters) {
        if (arrival <= tail.lastArrival) answer(waiter);
        else hasLateWaiters = true;
      }
      tail.hasReachedEnd = true;
      if (hasLateWaiters && !signal.aborted) this.#restartTail(id, watch);
    };

    while (!signal.aborted) {
      try {
        for await (const core of this.#histories.tail(id, signal)) {
          if (signal.aborted) return;
          const indexState = indexStateOf(core);
          deliver((waiter) => {
            waiter.needsTail = false;
            this.#answer(waiter, core, indexState);
          });
          if (signal.aborted) return;
        }
      } catch (error) {
        if (signal.aborted) return;
        if (isWorthRetrying(error)) await this.#histories.pause(error);
        else deliver((waiter) => waiter.reject(error));
      }
    }
  }

  // Source 3: the lookup.

  /** Gives a waiter a state from source 1 or 2, and hands the waiter to a lookup if that is not enough. */
  #answer(waiter: Waiter, core: RunCore, indexState: IndexState): void {
    const answer = waiter.answer(() => answerFromState(waiter, core, indexState));
    if (answer.do !== 'look-up') return;
    this.#remove(waiter);
    this.#lookups.add(waiter);
  }

  /** A lookup has found that the runs of these waiters continue. */
  #takeBack(id: string, waiters: readonly Waiter[]): void {
    this.#add(id, waiters);
    // Even if the saga is in memory, it may be behind the history that the lookup has read.
    this.startTail(id);
  }

  // The waiters of each id.

  #waitersOf(id: string): Iterable<Waiter> {
    return this.#watches.get(id)?.waiters.keys() ?? [];
  }

  #add(id: string, waiters: readonly Waiter[]): void {
    const watch: Watch = this.#watches.get(id) ?? { waiters: new Map(), tail: undefined };
    for (const waiter of waiters) watch.waiters.set(waiter, ++this.#arrivals);
    this.#watches.set(id, watch);
    // A tail that has reached the end only waits for appends, so the new waiters need a new read.
    if (watch.tail?.hasReachedEnd) this.#restartTail(id, watch);
  }

  /** The last waiter of an id takes the tail with it. */
  readonly #remove = (waiter: Waiter): void => {
    const watch = this.#watches.get(waiter.id);
    if (!watch?.waiters.delete(waiter) || watch.waiters.size > 0) return;
    this.#watches.delete(waiter.id);
    watch.tail?.stop.abort(NO_LONGER_NEEDED);
  };
}
