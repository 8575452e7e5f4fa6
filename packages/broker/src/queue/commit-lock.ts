/**
 * Orders the commits of processes that share a queue, if the journal offers an advisory lock.
 *
 * Backing off after conflicts leaves the log idle most of the time, and is unfair. With the lock,
 * each process waits in line, catches up, commits and passes it on, so no attempt is wasted.
 *
 * 1. A process that is alone never locks. It starts to after a conflict, or when asked to yield.
 * 2. It stops after a few commits in a row between which no other process has written.
 * 3. If the lock is refused, or the process was too slow and lost it, it backs off for a while
 *    instead (contention.ts).
 *
 * Safety never depends on the lock: every commit is still a compare-and-set.
 */
import type { Clock } from '@ds/clock';
import type { Policy } from './job-transitions.ts';

type Unlock = () => Promise<boolean>;

/** The method of the PostgreSQL journal. It resolves to undefined if the lock is refused. */
export type LockStream = (
  stream: string,
  limits: { readonly waitMs: number; readonly holdMs: number },
) => Promise<Unlock | undefined>;

const COMMITS_BEFORE_ALONE = 3;
const SUSPEND_MS = 5_000;
/**
 * The lock is held for at most this many commit latencies; an attempt takes about four. A holder
 * that takes longer, as when its event loop is blocked, loses the lock.
 */
const HOLD_LATENCIES = 16;
const MIN_HOLD_MS = 500;

export class CommitLock {
  readonly #lock: LockStream | undefined;
  readonly #stream: string;
  readonly #clock: Clock;
  readonly #waitMs: number;
  readonly #report: (error: unknown) => void;
  #unlock: Unlock | undefined;
  /** Commits left until this process counts as alone. */
  #sharedFor = 0;
  #suspendedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(
    journal: { readonly lockStream?: LockStream },
    stream: string,
    { leaseMs, timeoutMs }: Policy,
    clock: Clock,
    report: (error: unknown) => void,
  ) {
    this.#lock = 'lockStream' in journal ? journal.lockStream?.bind(journal) : undefined;
    this.#stream = stream;
    this.#clock = clock;
    // Leaves an outcome, an extension or a call time to commit without the lock.
    this.#waitMs = Math.min(leaseMs, timeoutMs) / 8;
    this.#report = report;
  }

  get isHeld(): boolean {
    return this.#unlock !== undefined;
  }

  get isAvailable(): boolean {
    return this.#lock !== undefined && this.#clock.monotonic() >= this.#suspendedUntilMs;
  }

  /** Whether a process that has something to commit should take the lock first. */
  get isAdvised(): boolean {
    return this.#sharedFor > 0 && this.isAvailable;
  }

  /** Records that another process competes for the log. */
  contended(): void {
    this.#sharedFor = COMMITS_BEFORE_ALONE;
  }

  /** Records a commit, and whether other processes have written since the previous one. */
  committed(hasRead: boolean): void {
    if (this.#sharedFor > 0) this.#sharedFor = hasRead ? COMMITS_BEFORE_ALONE : this.#sharedFor - 1;
  }

  /** Resolves when the lock is held or refused. */
  async acquire(latencyMs: number): Promise<void> {
    const holdMs = Math.max(MIN_HOLD_MS, HOLD_LATENCIES * latencyMs);
    try {
      this.#unlock = await this.#lock?.(this.#stream, { waitMs: this.#waitMs, holdMs });
    } catch (error) {
      this.#report(error);
    }
    if (this.#unlock === undefined) this.#suspend();
  }

  /** Does nothing unless the lock is held. */
  release(): void {
    this.#unlock?.().then((wasHeld) => wasHeld || this.#suspend(), this.#report);
    this.#unlock = undefined;
  }

  #suspend(): void {
    this.#suspendedUntilMs = this.#clock.monotonic() + SUSPEND_MS;
  }
}
