/**
 * Decides when the attempts of one transaction may run, and so guarantees its progress.
 *
 * 1. The first attempt reads without locks, and takes this process's locks only to commit.
 * 2. A retry first locks everything that earlier attempts used, and keeps the age of the first
 *    attempt. From then on, only another process or an older transaction can make it conflict.
 * 3. After two conflicts with other processes, or one if its function is slow, the transaction also
 *    joins the queue in the store (queue.ts).
 * 4. If it still conflicts at the head of that queue, some writers cannot tell that its claim covers
 *    their writes. The claim then grows from its index intervals to all keys.
 *
 * Deletes anywhere in the store can make the validation of a range fail. The writers of deletes are
 * paused only for the validation, which is repeated without running the function again.
 *
 * `queuedMs` counts a wait only up to the moment when a transaction ahead last finished. The
 * default timeout excludes that time, so it ends a wait that has stalled, but not one that is
 * merely long.
 */
import type { Clock } from '@ds/clock';
import type { Key, Span } from '../keys.ts';
import type { Protocol } from './context.ts';
import { LockRequest, Locks, lastAdvanceMs } from './locks.ts';
import { Queue } from './queue.ts';

const LOSSES_BEFORE_QUEUEING = 2;
const LOSSES_BEFORE_NOTICE = 4;

/** What the contenders of one process share. */
export class Contention {
  readonly locks: Locks = new Locks();
  readonly queue: Queue;
  readonly clock: Clock;
  /**
   * A function that runs longer than this is expensive to repeat. After a conflict, its retry waits
   * until the other processes have had time to see its claim in the queue.
   */
  readonly slowMs: number;

  constructor(protocol: Protocol) {
    this.queue = new Queue(protocol);
    this.clock = protocol.settings.clock;
    this.slowMs = protocol.recoveryMs / 20;
  }
}

export class Contender {
  readonly #contention: Contention;
  readonly #request: LockRequest;
  #losses = 0;
  #hasLostAtHead = false;
  #needsNotice = false;
  /** The spans that are claimed only until the attempt ends. */
  #pauses: Span[] = [];
  #queuedMs = 0;
  #wait: { readonly sinceMs: number; advancedMs(): number } | undefined;

  constructor(contention: Contention, age: number) {
    this.#contention = contention;
    this.#request = new LockRequest(age);
  }

  get queuedMs(): number {
    const wait = this.#wait;
    return this.#queuedMs + (wait ? Math.max(0, wait.advancedMs() - wait.sinceMs) : 0);
  }

  /** Whether it has waited for a transaction of this process that was then decided. */
  get hasFollowed(): boolean {
    return this.#request.advancedMs > Number.NEGATIVE_INFINITY;
  }

  /** Whether some writers have ignored its claim. */
  get hasLostAtHead(): boolean {
    return this.#hasLostAtHead;
  }

  addRead(key: Key): void {
    this.#contention.locks.addRead(this.#request, key);
  }

  addFootprint(writes: Iterable<Key>, spans: readonly Span[]): void {
    const request = this.#request;
    for (const key of writes) request.writes.add(key);
    request.spans = [...request.spans, ...this.#unclaimed(spans)];
  }

  #unclaimed(spans: readonly Span[]): Span[] {
    const byName = new Map(spans.map((span) => [JSON.stringify(span), span]));
    for (const span of this.#request.spans) byName.delete(JSON.stringify(span));
    return [...byName.values()];
  }

  /**
   * Makes other transactions hold back their writes into `spans` until this attempt ends. The
   * caller must have no intents in the store, because waiting while it has some could deadlock.
   * @param awaitsNotice whether to wait until other processes have had time to see the claim
   */
  async pauseWriters(
    spans: readonly Span[],
    awaitsNotice: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { queue } = this.#contention;
    const added = this.#unclaimed(spans);
    signal.throwIfAborted();
    this.#pauses.push(...added);
    this.addFootprint([], added);
    if (added.length > 0) queue.join(this.#request);
    await this.acquire(signal);
    await queue.waitUntilStored(this.#request, signal);
    if (awaitsNotice) await queue.waitUntilNoticed(this.#request, signal);
  }

  /** Notes a conflict with another process, after a function that ran for `durationMs`. */
  noteLoss(durationMs: number): void {
    const { queue, slowMs } = this.#contention;
    const isSlow = durationMs > slowMs;
    this.#losses += 1;
    if (this.#needsNotice && queue.isFirst(this.#request)) this.#hasLostAtHead = true;
    this.#needsNotice = isSlow || this.#losses >= LOSSES_BEFORE_NOTICE;
    const mustQueue = isSlow || this.#losses >= LOSSES_BEFORE_QUEUEING;
    if (mustQueue || queue.has(this.#request)) queue.join(this.#request);
  }

  /** @param signal aborts when the attempt ends */
  async admitRetry(signal: AbortSignal): Promise<void> {
    const { queue } = this.#contention;
    await this.#waitForTurn(signal);
    if (this.#needsNotice) await queue.waitUntilNoticed(this.#request, signal);
    await this.acquire(signal);
  }

  /**
   * Takes this process's locks for the transaction. If another process has priority on the keys, it
   * first waits for that process, without holding any lock. Returns true if it had to wait so.
   */
  async acquire(signal: AbortSignal): Promise<boolean> {
    const { locks, queue } = this.#contention;
    const request = this.#request;
    let hasYielded = false;
    do {
      if (request.writes.size > 0) queue.poll();
      if (queue.blocks(request)) {
        hasYielded = true;
        locks.release(request);
        await this.#waitForTurn(signal);
      }
      await this.#queued(locks.acquire(request, signal), () => lastAdvanceMs(request));
    } while (queue.blocks(request));
    return hasYielded;
  }

  #waitForTurn(signal: AbortSignal): Promise<void> {
    const { queue } = this.#contention;
    return this.#queued(queue.waitForTurn(this.#request, signal), () => queue.advancedMs);
  }

  async #queued(turn: Promise<void>, advancedMs: () => number): Promise<void> {
    this.#wait = { sinceMs: this.#contention.clock.monotonic(), advancedMs };
    try {
      await turn;
    } finally {
      this.#queuedMs = this.queuedMs;
      this.#wait = undefined;
    }
  }

  /**
   * Records that the transaction has finished: it committed, or it failed for good on a duplicate
   * key. Its waiters use this to see that the queue advances. Call it before `endAttempt`.
   */
  noteDecision(): void {
    this.#request.advancedMs = this.#contention.clock.monotonic();
    this.#contention.queue.noteDecision(this.#request);
  }

  endAttempt(): void {
    const { locks, queue } = this.#contention;
    const request = this.#request;
    locks.release(request);
    const pauses = this.#pauses.splice(0);
    if (pauses.length === 0) return;
    request.spans = request.spans.filter((span) => !pauses.includes(span));
    if (queue.has(request)) queue.join(request);
  }

  end(): void {
    this.#contention.queue.leave(this.#request);
  }
}
