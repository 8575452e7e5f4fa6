/**
 * Reports a problem when the watches and change feeds of a store cannot reach a shard. They do not
 * fail during an outage, but wait and then catch up. Without this report, their consumers could not
 * tell an outage from a period without changes.
 *
 * Cost: while any watch or feed is open, one quorum-confirmed read per shard every five seconds.
 */
import type { Timer } from '@ds/clock';
import { messageOf } from '../waiting.ts';
import type { Router } from './router.ts';
import { ShardRemoved } from './shard-link.ts';

const INTERVAL_MS = 5_000;
/** Longer than a failover. */
const PATIENCE_MS = 5_000;
const CONFIRMED = Uint8Array.of(1);

export class CutOffAlarm {
  readonly #router: Router;
  readonly #onProblem: (problem: string) => void;
  #streams = 0;
  #timer: Timer | undefined;
  #isChecking = false;
  #isCutOff = false;

  constructor(router: Router, onProblem: (problem: string) => void) {
    this.#router = router;
    this.#onProblem = onProblem;
  }

  /** Yields what `stream` does. */
  async *guard<T>(stream: AsyncIterable<T>): AsyncGenerator<T> {
    this.#streams += 1;
    this.#schedule();
    try {
      yield* stream;
    } finally {
      if (--this.#streams === 0) this.close();
    }
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  get #isNeeded(): boolean {
    return this.#streams > 0 && !this.#router.closed.aborted;
  }

  #schedule(): void {
    if (this.#isChecking || !this.#isNeeded) return;
    this.#timer ??= this.#router.clock.setTimer(INTERVAL_MS, () => void this.#check());
  }

  async #check(): Promise<void> {
    const { config, clock, name } = this.#router;
    this.#timer = undefined;
    this.#isChecking = true;
    const deadlineMs = clock.monotonic() + PATIENCE_MS;
    const results = await Promise.allSettled(
      Array.from({ length: config.layout.shards }, (_, shard) =>
        this.#router.route(shard).link.request('describe', CONFIRMED, deadlineMs, true),
      ),
    );
    this.#isChecking = false;
    const [cause] = results.flatMap((result) =>
      result.status === 'rejected' && !(result.reason instanceof ShardRemoved)
        ? [result.reason]
        : [],
    );
    if (cause !== undefined && !this.#isCutOff && this.#isNeeded) {
      this.#onProblem(
        `the watches and feeds of store '${name}' are cut off, and may be missing changes until ` +
          `they catch up: ${messageOf(cause)}`,
      );
    }
    this.#isCutOff = cause !== undefined;
    this.#schedule();
  }
}
