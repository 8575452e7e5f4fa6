/**
 * Schedules the upkeep of the workers' streams: trimming this worker's own, pruning those of past
 * workers (past-workers.ts), and restoring deleted owners (deleted-owners.ts).
 *
 * The rule: a heartbeat begins this work, and never waits for it. A slow database would otherwise cost
 * a healthy worker its lease.
 */
import type { Shutdown } from '@ds/internal';
import { mailboxOf, workerStreamOf } from '../../store/stream-names.ts';
import { restoreDeletedOwners } from './deleted-owners.ts';
import type { Heartbeat } from './heartbeats.ts';
import { PastWorkers, type PastWorkersOptions } from './past-workers.ts';
import type { WorkerLiveness } from './worker-liveness.ts';

export interface HousekeepingOptions<Tx> extends PastWorkersOptions<Tx> {
  readonly onError: (error: unknown) => void;
}

/** Retention of a live worker's records, in lease periods. */
const KEPT_LEASES = 20;

export class WorkerHousekeeping<Tx> {
  readonly #options: HousekeepingOptions<Tx>;
  readonly #members: () => WorkerLiveness;
  readonly #closing: AbortSignal;
  readonly #past: PastWorkers<Tx>;
  #pruning: Promise<void> | undefined;
  #restoring: Promise<void> | undefined;
  /** Whether a period of heartbeats has ended since the last pruning began. */
  #isFullPruningDue = false;

  /** @param members returns the current view of the workers */
  constructor(
    options: HousekeepingOptions<Tx>,
    members: () => WorkerLiveness,
    closing: AbortSignal,
  ) {
    this.#options = options;
    this.#members = members;
    this.#closing = closing;
    this.#past = new PastWorkers(options);
  }

  /** Begins what is due, unless it is still in progress. */
  afterHeartbeat({ number, endsPeriod }: Heartbeat): void {
    if (this.#closing.aborted) return;
    // Once per lease. Short-lived workers check too, so this begins with the first heartbeat.
    if (number % 3 === 1) {
      this.#restoring ??= this.#reported(this.#restoreOwners()).then(
        () => (this.#restoring = undefined),
      );
    }

    this.#isFullPruningDue ||= endsPeriod;
    this.#pruning ??= this.#reported(this.#prune()).then(() => (this.#pruning = undefined));
  }

  /** Once the worker is closing, this resolves when the calls in flight have ended. */
  async idle(): Promise<void> {
    await Promise.all([this.#pruning, this.#restoring]);
  }

  /** For a worker that closes before its first heartbeat, as a cron job does. */
  pruneAtClose(shutdown: Shutdown): Promise<void> {
    const mayContinue = (): boolean => shutdown.mayBeginWork;
    return this.#past.prune(this.#members(), { mayContinue, signal: shutdown.givenUp });
  }

  async #prune(): Promise<void> {
    const { journal, clock, leaseMs } = this.#options;
    const isFull = this.#isFullPruningDue;
    this.#isFullPruningDue = false;
    if (isFull) {
      const { self } = this.#members();
      await journal.retain(workerStreamOf(self), { maxAgeMs: KEPT_LEASES * leaseMs });
      await journal.retain(mailboxOf(self), { maxAgeMs: leaseMs });
    }

    // A backlog is continued at the next heartbeat, on a fresh view of the workers.
    const endMs = clock.monotonic() + leaseMs / 6;
    const signal = this.#closing;
    const mayContinue = (): boolean => !signal.aborted && clock.monotonic() <= endMs;
    await this.#past.prune(this.#members(), { mayContinue, signal, isFull });
  }

  #restoreOwners(): Promise<void> {
    return restoreDeletedOwners(this.#options, (name) => this.#members().has(name), this.#closing);
  }

  async #reported(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      // Closing interrupts the work, which the other workers repeat.
      if (!this.#closing.aborted) this.#options.onError(error);
    }
  }
}
