/**
 * Reads this member's own state linearizably, in two steps:
 *
 * 1. The node obtains a *read index*, and waits until this member has applied the log up to it.
 * 2. `readinessOf` (query-rules.ts) says whether the state may answer. Only a group with `apply`, and
 *    a group that has not logged its first effect, ever has to wait here.
 */
import { type Clock, sleep } from '@ds/clock';
import type { Waiters } from '@ds/internal';
import type { ApplyProtocol } from '../../apply/index.ts';
import { DEPOSED } from '../../driver/requests/pending-reads.ts';
import type { ReadOptions } from '../../interfaces/node.ts';
import { RaftNodeHandle } from '../../node/open-node.ts';
import { InterruptibleCalls } from '../interruptible-calls.ts';
import { type NoAnswer, type Readiness, readinessOf } from './query-rules.ts';

export interface LocalReadsParts {
  readonly node: RaftNodeHandle;
  readonly clock: Clock;
  readonly apply: Pick<
    ApplyProtocol,
    'isUsable' | 'isConfirmed' | 'confirm' | 'awaitsCopy' | 'refusal'
  >;
  /** Checked whenever the state has changed. */
  readonly changed: Waiters;
  /** See `StateFacts`. */
  readonly isInitialized: () => boolean;
  /** Runs the user's `query` on the state as it is. */
  readonly runQuery: (query: Uint8Array) => Uint8Array;
}

export class LocalReads {
  readonly #parts: LocalReadsParts;
  /** The leader's queries that wait in step 2. */
  readonly #leaderQueries = new InterruptibleCalls<Uint8Array | NoAnswer>();

  constructor(parts: LocalReadsParts) {
    this.#parts = parts;
  }

  /** Whether the state may answer a query that has its read index, without waiting in step 2. */
  get isReady(): boolean {
    return this.#readiness() === 'ready';
  }

  /** With `whileLeading`, it gives up as soon as this member does not lead. */
  async answer(
    query: Uint8Array,
    options: ReadOptions | undefined,
    { whileLeading }: { readonly whileLeading: boolean },
  ): Promise<Uint8Array | NoAnswer> {
    const { node, runQuery } = this.#parts;
    if ((await RaftNodeHandle.read(node, options, whileLeading)) === DEPOSED) return 'start-over';
    if (this.isReady) return runQuery(query);

    const answer = this.#answerWhenReady(query, options);
    return whileLeading ? this.#leaderQueries.run(answer) : answer;
  }

  /** Call it when this member does not lead. */
  releaseLeaderQueries(): void {
    this.#leaderQueries.interrupt(() => 'start-over');
  }

  #readiness(): Readiness {
    const { apply, isInitialized } = this.#parts;
    const { isUsable, isConfirmed } = apply;
    return readinessOf({ isUsable, isInitialized: isInitialized(), isConfirmed });
  }

  async #answerWhenReady(
    query: Uint8Array,
    options: ReadOptions | undefined,
  ): Promise<Uint8Array | NoAnswer> {
    const { apply, changed, runQuery } = this.#parts;
    const hasFirstEffect = (): boolean => this.#readiness() !== 'wait-for-first-effect';
    while (!hasFirstEffect()) await changed.until(hasFirstEffect, { signal: options?.signal });

    const readiness = this.#readiness();
    if (readiness === 'unusable') return 'ask-others';
    if (readiness === 'ready') return runQuery(query);

    // The answer is computed first and its state confirmed afterwards. In the other order, a command
    // could change the state between the two. An error of the query, too, counts only if confirmed.
    const [outcome, isConfirmed] = await Promise.allSettled([
      new Promise<Uint8Array>((resolve) => resolve(runQuery(query))),
      apply.confirm(options),
    ]);
    if (isConfirmed.status === 'rejected') throw isConfirmed.reason;
    if (!isConfirmed.value) return 'ask-others';
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  }

  /**
   * Resolves with the read index once the local state is current and confirmed. The caller then reads
   * the state machine itself, so no other member can answer instead.
   */
  async readIndex(options: ReadOptions | undefined): Promise<number> {
    const { node, clock, apply } = this.#parts;
    for (;;) {
      const index = await RaftNodeHandle.read(node, options);
      if (await apply.confirm(options)) return index;
      if (apply.refusal) throw apply.refusal;
      // A diverged follower copies the leader's state, with a growing backoff between copies. The
      // caller does not wait out that backoff, and so reads this member's own, diverged state.
      if (!apply.isUsable && !apply.awaitsCopy) return index;
      await sleep(clock, node.options.heartbeatIntervalMs, options?.signal);
    }
  }
}
