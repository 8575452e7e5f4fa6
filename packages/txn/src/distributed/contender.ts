/**
 * Decides when the attempts of one transaction may run, and so guarantees its progress.
 *
 * 1. The first attempt reads without locks, and takes this process's locks to commit.
 * 2. A retry first takes the locks of everything that earlier attempts used, with the age of the
 *    first. From then on, only another process or an older transaction can defeat it.
 * 3. After two losses to other processes, or one of a slow function, it also queues in the store.
 * 4. If it still loses at the head of that queue, the writers are of release 0.3.0, or slow to notice
 *    its claim. It pauses them all.
 *
 * Deletes anywhere in the store can defeat the validation of a range. Those writers are paused only
 * for the validation, which is repeated without running the function again.
 *
 * A wait counts as queued up to the last decision ahead of it. The default timeout leaves that time
 * out, so it ends a wait that has stalled, and not one that is merely long.
 */
import type { Clock } from '@ds/clock';
import type { Key, Span } from '../keys.ts';
import type { Protocol } from './context.ts';
import { LockRequest, Locks, lastAdvanceMs } from './locks.ts';
import { PriorityGate } from './priority.ts';
import { Queue } from './queue.ts';

const LOSSES_BEFORE_QUEUEING = 2;
const LOSSES_BEFORE_NOTICE = 4;
const LOSSES_BEFORE_PRIORITY = 2;

/** What the contenders of one process share. */
export class Contention {
  readonly locks: Locks = new Locks();
  readonly queue: Queue;
  readonly gate: PriorityGate;
  readonly clock: Clock;
  /** A function that runs longer than this is not retried before writers can know of its claim. */
  readonly slowMs: number;

  constructor(protocol: Protocol) {
    this.queue = new Queue(protocol);
    this.gate = new PriorityGate(protocol);
    this.clock = protocol.settings.clock;
    this.slowMs = protocol.recoveryMs / 20;
  }
}

export class Contender {
  readonly #contention: Contention;
  readonly #request: LockRequest;
  #losses = 0;
  #lossesAtHead = 0;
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
    return this.#lossesAtHead > 0;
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
   * Holds back the writers of `spans` until the attempt ends. The caller must have no intents.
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
    if (this.#needsNotice && queue.isFirst(this.#request)) this.#lossesAtHead += 1;
    this.#needsNotice = isSlow || this.#losses >= LOSSES_BEFORE_NOTICE;
    const mustQueue = isSlow || this.#losses >= LOSSES_BEFORE_QUEUEING;
    if (mustQueue || queue.has(this.#request)) queue.join(this.#request);
  }

  /** @param signal aborts when the attempt ends */
  async admitRetry(signal: AbortSignal): Promise<void> {
    const { queue, gate } = this.#contention;
    await this.#waitForTurn(signal);
    if (this.#lossesAtHead >= LOSSES_BEFORE_PRIORITY) await gate.lock(signal);
    else if (this.#needsNotice) await queue.waitUntilNoticed(this.#request, signal);
    await this.acquire(signal);
  }

  /** Takes the locks, and holds none while it waits for another process. Returns whether it did. */
  async acquire(signal: AbortSignal): Promise<boolean> {
    const { locks, queue, gate } = this.#contention;
    const request = this.#request;
    const isPaused = () => gate.isClosed && request.writes.size > 0 && !queue.isFirst(request);
    const mustYield = () => isPaused() || queue.blocks(request);
    let hasYielded = false;
    do {
      if (request.writes.size > 0) {
        queue.poll();
        gate.poll();
      }
      if (mustYield()) {
        hasYielded = true;
        locks.release(request);
        if (isPaused()) await gate.pass(signal);
        await this.#waitForTurn(signal);
      }
      await this.#queued(locks.acquire(request, signal), () => lastAdvanceMs(request));
    } while (mustYield());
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

  /** The transaction has committed, or its data has ruled that out. Precedes `endAttempt`. */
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
