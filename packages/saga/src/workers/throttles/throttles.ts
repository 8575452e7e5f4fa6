/**
 * Holds back the due calls that lack a permit of their throttle. The worker has a line (throttle-line.ts) for
 * each count that is in use, and none for an idle one.
 */
import type { SagaEvent } from '../../core/history.ts';
import { indexStateOf } from '../../core/index-entry.ts';
import type { Effect } from '../../core/steps-and-compensation.ts';
import type { ActiveRun } from '../../run/active-run.ts';
import { throttledEvents } from '../../run/throttled-calls.ts';
import { THROTTLE_LINE } from '../../store/run-index.ts';
import type { StoredLines } from '../lines/stored-lines.ts';
import { ThrottleLine, type ThrottleLineOptions } from './throttle-line.ts';

export interface ThrottlesOptions<Tx> extends ThrottleLineOptions<Tx> {
  /** Undefined for an index without lines, with which no step has a throttle. */
  readonly lines: StoredLines<Tx> | undefined;
}

export interface Permitted {
  /** The calls that have a permit, need none, or are running. */
  readonly due: readonly Effect[];
  /** Record the other calls as waiting, where the history does not say so yet. */
  readonly events?: readonly SagaEvent[];
}

export class Throttles<Tx> {
  readonly #options: ThrottlesOptions<Tx>;
  readonly #lines = new Map<string, ThrottleLine<Tx>>();
  /** By saga, the lines that have woken it, and whose permits it may therefore hold. */
  readonly #woken = new Map<string, Set<ThrottleLine<Tx>>>();
  #isClosed = false;

  constructor(options: ThrottlesOptions<Tx>) {
    this.#options = options;
  }

  /** Sorts the due calls of a saga. It joins the lines of those that must wait. */
  permit(run: ActiveRun<Tx>, offered: readonly Effect[]): Permitted {
    const { id, core } = run;
    const needsPermit = (call: Effect): boolean =>
      call.node.throttle !== undefined && !run.isCalling(call);
    if (!this.#woken.has(id) && !offered.some(needsPermit)) return { due: offered };

    const byThrottle = Map.groupBy(offered.filter(needsPermit), ({ node }) => node.throttle!.name);
    const unneeded = new Set(this.#woken.get(id));
    const storedIn = indexStateOf(core).throttle;
    const waiting = new Set<Effect>();
    for (const [name, calls] of byThrottle) {
      const line = this.#lineOf(name);
      unneeded.delete(line);
      const saga = { id, ...core.rank, isStored: storedIn === name };
      const held = line.ask(saga, calls[0]!.node.throttle!, calls.length);
      // The permits go first to the calls for which `permitted` has been recorded.
      const isWaiting = ({ step }: Effect): number => Number(core.throttled?.has(step) === true);
      for (const call of calls.sort((a, b) => isWaiting(a) - isWaiting(b)).slice(held)) {
        waiting.add(call);
      }
    }
    for (const line of unneeded) line.release(id);

    const events = throttledEvents([...waiting], ({ step, node: { throttle } }) =>
      core.throttled?.get(step) === throttle!.name ? undefined : throttle!.name,
    );
    return { due: offered.filter((call) => !waiting.has(call)), events };
  }

  /** A call that `permit` has let through has started, and was not running before. */
  onStarted(id: string, { node }: Effect): void {
    if (node.throttle) this.#lines.get(node.throttle.name)!.use(id);
  }

  /** A saga has left memory. Unless it waits for a slot, its lines take their permits back. */
  onUnloaded(id: string): void {
    const lines = this.#woken.get(id);
    if (lines === undefined || this.#options.isAwake(id)) return;
    this.#woken.delete(id);
    for (const line of lines) line.release(id);
  }

  /**
   * The index has a line for this throttle.
   * @param hasNewSagas see `Line.reread`. A saga joins a known line by itself.
   */
  async onFound(name: string, hasNewSagas: boolean): Promise<void> {
    if (this.#isClosed) return;
    const known = this.#lines.get(name);
    if (known && !hasNewSagas) known.advanceSoon();
    else await this.#lineOf(name).waiting.reread(true);
  }

  /** Resolves when the unused permits have been given back. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#lines.values(), this.#options.log].map((each) => each.close()));
  }

  #lineOf(name: string): ThrottleLine<Tx> {
    const known = this.#lines.get(name);
    if (known) return known;

    const { lines, wake } = this.#options;
    const options: ThrottleLineOptions<Tx> = {
      ...this.#options,
      wake: (saga) => {
        this.#woken.set(saga.id, (this.#woken.get(saga.id) ?? new Set()).add(line));
        wake(saga);
      },
    };
    // A line may advance once more after it has been discarded, and must then leave its successor alone.
    const discard = (): unknown => this.#lines.get(name) === line && this.#lines.delete(name);
    const line = new ThrottleLine(name, lines!.line(THROTTLE_LINE + name), options, discard);
    this.#lines.set(name, line);
    return line;
  }
}
