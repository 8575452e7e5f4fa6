/**
 * Active-passive failover: campaigns for a lock, whose holder is the only ready gateway.
 *
 * Invariant: `isActive` is read from the lock on every probe and never stored. So a process that
 * was suspended beyond its lease does not claim to be ready before its timers have run.
 */
import { sleep, systemClock } from '@ds/clock';
import { offAbort, onAbort } from '@ds/internal';

/** A held lock. */
export interface HeldLock {
  /** Aborts as soon as another process may hold the lock. */
  readonly signal: AbortSignal;
}

/** A leader election, such as a member or client of `@ds/cluster`. */
export interface Election {
  /** Runs `work` while this process holds the lock `name`. */
  lead(
    name: string,
    work: (held: HeldLock) => Promise<void>,
    options: {
      /** Ends the campaign. */
      readonly signal: AbortSignal;
    },
  ): Promise<unknown>;
}

const RETRY_MS = 1_000;

export class Candidacy {
  readonly #resigning = new AbortController();
  readonly #campaign: Promise<void>;
  #held: HeldLock | undefined;

  constructor(election: Election, lock: string, onProblem: (problem: string) => void) {
    this.#campaign = this.#run(election, lock, onProblem);
  }

  get isActive(): boolean {
    return this.#held?.signal.aborted === false;
  }

  /** Releases the lock. It waits only briefly, because the lease ends without it anyway. */
  async resign(): Promise<void> {
    this.#resigning.abort();
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise((resolve) => (timer = setTimeout(resolve, RETRY_MS)));
    await Promise.race([this.#campaign, late]);
    clearTimeout(timer);
  }

  async #run(election: Election, lock: string, onProblem: (text: string) => void): Promise<void> {
    const { signal } = this.#resigning;
    let reported = '';
    while (!signal.aborted) {
      try {
        await election.lead(lock, this.#hold, { signal });
        reported = '';
      } catch (error) {
        const problem = `cannot campaign for the lock '${lock}': ${(error as Error)?.message}`;
        if (!signal.aborted && problem !== reported) onProblem(problem);
        reported = problem;
      }
      // It rejects only on resigning, which ends the loop.
      await sleep(systemClock, RETRY_MS, signal).catch(() => {});
    }
  }

  readonly #hold = async (held: HeldLock): Promise<void> => {
    const signals = [held.signal, this.#resigning.signal];
    if (signals.some(({ aborted }) => aborted)) return;
    this.#held = held;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        for (const signal of signals) offAbort(signal, end);
        if (this.#held === held) this.#held = undefined;
        resolve();
      };
      for (const signal of signals) onAbort(signal, end);
    });
  };
}
