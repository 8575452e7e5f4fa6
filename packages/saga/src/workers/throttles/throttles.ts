/** Holds back the due calls that lack a permit of their throttle. throttle-count.ts has the protocol. */
import type { SagaEvent } from '../../core/history.ts';
import { indexStateOf } from '../../core/index-entry.ts';
import type { Effect } from '../../core/steps-and-compensation.ts';
import type { ActiveRun } from '../../run/active-run.ts';
import { throttledEvents } from '../../run/throttled-calls.ts';
import { OpenCounts, type OpenCountsOptions } from './open-counts.ts';
import type { ThrottleCount } from './throttle-count.ts';

export interface Permitted {
  /** The calls that have a permit, need none, or are running. */
  readonly due: readonly Effect[];
  /** Record the other calls as waiting, where the history does not say so yet. */
  readonly events?: readonly SagaEvent[];
  /** Whether the saga must keep its slot, because a claim is about to answer it. */
  readonly isAsking?: boolean;
}

export class Throttles<Tx> {
  readonly counts: OpenCounts<Tx>;
  readonly #options: OpenCountsOptions<Tx>;
  /** By saga, the counts that have woken it, and at which it may therefore have its turn. */
  readonly #woken = new Map<string, Set<ThrottleCount<Tx>>>();

  constructor(options: OpenCountsOptions<Tx>) {
    this.#options = options;
    this.counts = new OpenCounts({
      ...options,
      wake: (saga, count) => {
        this.#woken.set(saga.id, (this.#woken.get(saga.id) ?? new Set()).add(count));
        options.wake(saga, count);
      },
    });
  }

  /**
   * Sorts the due calls of a saga. It joins the lines of those that must wait.
   * @param takeSlot called if the saga has its turn. It returns whether the saga has a slot now.
   */
  permit(
    run: ActiveRun<Tx>,
    offered: readonly Effect[],
    takeSlot: (run: ActiveRun<Tx>) => boolean,
  ): Permitted {
    const { id, core } = run;
    const needsPermit = (call: Effect): boolean =>
      call.node.throttle !== undefined && !run.isCalling(call);
    if (!this.#woken.has(id) && !offered.some(needsPermit)) return { due: offered };

    const byThrottle = Map.groupBy(offered.filter(needsPermit), ({ node }) => node.throttle!.name);
    const storedIn = indexStateOf(core).throttle;
    const waiting = new Set<Effect>();
    let isAsking = false;
    for (const [name, calls] of byThrottle) {
      const saga = { id, ...core.rank, isStored: storedIn === name };
      const count = this.counts.forSaga(name, saga);
      const hasTurnAndSlot = count?.hasTurn(id) === true && takeSlot(run);
      const held = count?.ask(saga, calls[0]!.node.throttle!, calls.length) ?? 0;
      isAsking ||= hasTurnAndSlot && held === 0;

      // The permits go first to the calls for which `permitted` has been recorded.
      const isWaiting = ({ step }: Effect): number => Number(core.throttled?.has(step) === true);
      for (const call of calls.sort((a, b) => isWaiting(a) - isWaiting(b)).slice(held)) {
        waiting.add(call);
      }
    }
    for (const count of this.#woken.get(id) ?? [])
      if (!byThrottle.has(count.name)) count.release(id);

    const events = throttledEvents([...waiting], ({ step, node: { throttle } }) =>
      core.throttled?.get(step) === throttle!.name ? undefined : throttle!.name,
    );
    return { due: offered.filter((call) => !waiting.has(call)), events, isAsking };
  }

  /** A call that `permit` has let through has started, and was not running before. */
  onStarted(id: string, { node }: Effect): void {
    if (node.throttle) this.counts.get(node.throttle.name)!.use(id);
  }

  /** A saga has given up its slot, and so loses its permits. It keeps its turns only while it is awake. */
  onSlotReleased(id: string): void {
    const counts = this.#woken.get(id);
    if (counts === undefined) return;
    const isAwake = this.#options.isAwake(id);
    if (!isAwake) this.#woken.delete(id);
    for (const count of counts) {
      if (isAwake) count.advanceSoon();
      else count.release(id);
    }
  }

  /** Resolves when the unused permits have been given back. */
  async close(): Promise<void> {
    await Promise.all([this.counts.close(), this.#options.log.close()]);
  }
}
