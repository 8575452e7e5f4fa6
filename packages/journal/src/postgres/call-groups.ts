/**
 * Lets independent calls share a statement: those that arrive while one group is in flight form the
 * next group.
 *
 * Invariant: a call joins only a group that has not been sent. It therefore sees every commit that
 * preceded it, as it would with a statement of its own.
 *
 * Unlike appends, these calls have no order. A group that is slow, or whose connection has gone
 * silent, therefore holds up the next one only for `MAX_WAIT_MS`.
 */
import { systemClock } from '@ds/clock';
import { CommitQueue } from '@ds/internal';

const MAX_WAIT_MS = 100;
/**
 * The microtasks that a group waits for. The callers that one reply has answered take different numbers
 * of them to make their next calls, and would otherwise be split over two statements.
 */
export const GATHERING_TICKS = 32;

/** Returns one result for each request, in order. If it rejects, so does every call of the group. */
type RunGroup<Request, Result> = (
  requests: readonly Request[],
) => Promise<readonly (Result | Promise<Result>)[]>;

interface Call<Request, Result> {
  readonly request: Request;
  readonly resolve: (result: Result | Promise<Result>) => void;
  readonly reject: (error: unknown) => void;
}

export class CallGroups<Request, Result> {
  readonly #maxSize: number;
  readonly #runGroup: RunGroup<Request, Result>;
  readonly #queue = new CommitQueue<Call<Request, Result>>(
    () => this.#sendWaiting(),
    GATHERING_TICKS,
  );

  constructor(maxSize: number, runGroup: RunGroup<Request, Result>) {
    this.#maxSize = maxSize;
    this.#runGroup = runGroup;
  }

  call(request: Request): Promise<Result> {
    return new Promise((resolve, reject) => this.#queue.add({ request, resolve, reject }));
  }

  #sendWaiting(): Promise<void> {
    const waiting = this.#queue.takeAll();
    const groups: Promise<void>[] = [];
    for (let at = 0; at < waiting.length; at += this.#maxSize) {
      groups.push(this.#send(waiting.slice(at, at + this.#maxSize)));
    }

    return new Promise((resolve) => {
      // The system clock, because the network does not follow a test clock.
      const timer = systemClock.setTimer(MAX_WAIT_MS, resolve);
      void Promise.all(groups).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  async #send(group: readonly Call<Request, Result>[]): Promise<void> {
    try {
      const results = await this.#runGroup(group.map(({ request }) => request));
      for (const [at, { resolve }] of group.entries()) resolve(results[at]!);
    } catch (error) {
      for (const { reject } of group) reject(error);
    }
  }
}
