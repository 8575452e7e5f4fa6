/**
 * Lease extensions and progress reports that wait for a commit. Like outcomes, they join the next
 * append of this process, whatever its purpose, so one append that wins renews every lease.
 */
import type { Instant } from './backlog.ts';
import type { Decision, Outcome } from './job-transitions.ts';
import { isHeld, type Run } from './worker.ts';

interface Update {
  readonly run: Run;
  readonly outcome: Outcome;
  resolve(atMs: number | undefined): void;
  reject(error: unknown): void;
}

export class LeaseUpdates {
  readonly #pending = new Set<Update>();

  get size(): number {
    return this.#pending.size;
  }

  /** Resolves to the monotonic time of the change, or undefined if it was not committed. */
  add(run: Run, outcome: Outcome): Promise<number | undefined> {
    return new Promise((resolve, reject) => {
      this.#pending.add({ run, outcome, resolve, reject });
    });
  }

  /**
   * Of the leases that wait to be extended, the time at which the first one expires, on the
   * monotonic clock. Infinity if none is waiting.
   */
  get deadlineMs(): number {
    let firstMs = Number.POSITIVE_INFINITY;
    for (const { run, outcome } of this.#pending) {
      if (outcome.type === 'extend') firstMs = Math.min(firstMs, run.deadlineMs);
    }
    return firstMs;
  }

  /** Puts the updates that fit into a decision. Returns the function to call once it commits. */
  settle(decision: Decision, { monotonicMs }: Instant): () => void {
    const settled: [Update, boolean][] = [];
    for (const update of this.#pending) {
      if (!decision.hasRoom) break;
      const { run, outcome } = update;
      const { sequence, token } = run.grant;
      settled.push([update, isHeld(run, monotonicMs) && decision.settle(sequence, token, outcome)]);
    }
    return () => {
      for (const [update, isAccepted] of settled) {
        this.#pending.delete(update);
        update.resolve(isAccepted ? monotonicMs : undefined);
      }
    };
  }

  /**
   * Lets the handlers that await a progress report continue, so that contention does not use up
   * their leases. The latest report of each still joins the next commit.
   */
  releaseProgress(): void {
    const latest = new Map<Run, Update>();
    for (const update of this.#pending) {
      if (update.outcome.type !== 'progress') continue;
      const superseded = latest.get(update.run);
      if (superseded) this.#pending.delete(superseded);
      latest.set(update.run, update);
      update.resolve(undefined);
    }
  }

  /** Ends all updates, after a failure of the journal or when no worker is left. */
  clear(failure?: { readonly error: unknown }): void {
    for (const update of this.#pending) {
      if (failure) update.reject(failure.error);
      else update.resolve(undefined);
    }
    this.#pending.clear();
  }
}
