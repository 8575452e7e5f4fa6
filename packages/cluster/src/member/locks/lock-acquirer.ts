/**
 * Acquires locks in FIFO order, with queue keys under leases as in etcd's `concurrency` package.
 *
 *  1. If the lock is free and has no queue, the caller tries to create the lock's key.
 *  2. Otherwise it creates a queue key under its lease. The key's version is its ticket.
 *  3. When it has the lowest ticket and the lock is free (lock-queues.ts), it creates the lock's
 *     key and deletes its queue key.
 *  4. A holder that knows the next waiter hands the lock over instead of deleting it: one batch
 *     moves the lock's key to that waiter's lease and overwrites its queue key (lock-ticket.ts).
 *
 * Only the lock's key provides mutual exclusion. The oldest processes use the same key and
 * ignore the queue, so they can overtake a waiter but never share a lock with it.
 *
 * Cost: two commands per lock, including the release, or three after step 3. Between two holders
 * there is one commit with a hand-over, and two without.
 */
import { type Clock, sleep } from '@ds/clock';
import { eitherSignal, orAborted, Semaphore } from '@ds/internal';
import { RaftError } from '@ds/raft';
import { type Execute, type HeldLock, type Lease, tryAcquireLock } from '@ds/raft/coordination';
import { lockOf, ticketOf } from '../keys/value-format.ts';
import type { Due, Turn } from './lock-queues.ts';
import { Ticket } from './lock-ticket.ts';

export interface LockAcquirerOptions {
  readonly self: string;
  readonly execute: Execute;
  readonly clock: Clock;
  readonly random: () => number;
  /** Returns the process's lease, replacing it if it was lost. */
  readonly lease: () => Promise<Lease>;
  /** Defined if it is the caller's turn. With a ticket, it first waits for some time. */
  readonly due: (turn: Turn, signal: AbortSignal) => Promise<Due | undefined>;
}

/** This process's callers of one lock. */
interface Callers {
  readonly slots: Semaphore;
  /** Pending while the first caller is in step 1, so that later ones cannot queue before it. */
  opening: Promise<void> | undefined;
}

/** Queue keys per lock and process. They count towards the cluster's limit of leased keys. */
const MAX_TICKETS = 100;
/** Bounds a burst of lock commands, which would otherwise time out and delay lease renewals. */
const MAX_IN_FLIGHT = 128;
/** Mean delay between attempts while the cluster has no room for a queue key. */
const RETRY_MS = 500;

export class LockAcquirer {
  readonly #options: LockAcquirerOptions;
  readonly #callers = new Map<string, Callers>();
  readonly #inFlight = new Semaphore(MAX_IN_FLIGHT);
  #tickets = 0;
  /** The last lock that was acquired with waiters behind it. Its next caller skips step 1. */
  #contended: string | undefined;

  constructor(options: LockAcquirerOptions) {
    this.#options = options;
  }

  /** Waits for a lock. If the lease expires, as in a partition, it rejoins the queue at the end. */
  async acquire(lock: string, signal: AbortSignal): Promise<HeldLock> {
    const callers = this.#callers.getOrInsertComputed(lock, () => ({
      slots: new Semaphore(MAX_TICKETS),
      opening: undefined,
    }));
    const isContended = this.#contended === lock;
    if (isContended) this.#contended = undefined;
    let isFirst = callers.slots.isIdle && !isContended;
    let opened = (): void => {};
    if (isFirst) callers.opening = new Promise((resolve) => (opened = resolve));
    const attempt = async (lease: Lease): Promise<HeldLock | undefined> => {
      if (!isFirst) await orAborted(Promise.resolve(callers.opening), signal);
      const held = isFirst ? await this.#tryUnqueued(lock, lease, signal) : undefined;
      isFirst = false;
      opened();
      return held ?? this.#queued(lock, lease, signal);
    };
    const untilHeld = async (): Promise<HeldLock> => {
      for (;;) {
        const held = await this.#withLease(attempt, signal);
        if (held) return held;
        isFirst = true;
      }
    };
    try {
      return await callers.slots.run(untilHeld, signal);
    } finally {
      opened();
      if (callers.slots.isIdle && this.#callers.get(lock) === callers) this.#callers.delete(lock);
    }
  }

  /** Acquires a lock only if it is free and has no queue. */
  tryAcquire(lock: string, signal: AbortSignal): Promise<HeldLock | undefined> {
    return this.#withLease((lease) => this.#tryUnqueued(lock, lease, signal), signal);
  }

  /** Runs `attempt` again with a new lease whenever it fails because the current one was lost. */
  async #withLease<T>(attempt: (lease: Lease) => Promise<T>, signal: AbortSignal): Promise<T> {
    for (;;) {
      const lease = await orAborted(this.#options.lease(), signal);
      try {
        return await attempt(lease);
      } catch (error) {
        if (signal.aborted || !lease.lost.aborted) throw error;
      }
    }
  }

  async #tryUnqueued(
    lock: string,
    lease: Lease,
    signal: AbortSignal,
  ): Promise<HeldLock | undefined> {
    const due = await this.#options.due({ lock, name: '', ticket: 0, after: 0 }, signal);
    const taken = due && (await this.#take(lock, lease, signal));
    if (taken === 'full') throw tooManyLocks(lock);
    return taken;
  }

  /** Steps 2 to 4. Returns `undefined` if the limit of leased keys forces a new attempt. */
  async #queued(lock: string, lease: Lease, signal: AbortSignal): Promise<HeldLock | undefined> {
    const { self: owner, clock, random } = this.#options;
    const name = ticketOf(lock, lease.id, this.#tickets++);
    const ticket = new Ticket({ name, owner, lease, clock, random, execute: this.#execute });
    let isHeld = false;
    try {
      if (!(await ticket.join(signal))) {
        await sleep(clock, RETRY_MS * (0.5 + random()), signal);
        return undefined;
      }
      const waiting = eitherSignal(signal, lease.lost);
      for (;;) {
        waiting.throwIfAborted();
        const due = await this.#options.due(ticket.turn, waiting);
        const outcome = due && (await ticket.claim(due, signal));
        isHeld = outcome === 'held';
        if (isHeld && due?.next) this.#contended = lock;
        if (isHeld) return ticket;
        if (outcome === 'full') break;
      }
      // Deleting the queue key makes room for the lock's key.
      await orAborted(ticket.release(), signal);
      const taken = await this.#take(lock, lease, signal);
      return taken === 'full' ? undefined : taken;
    } finally {
      // Not awaited: it retries in the background.
      if (!isHeld) void ticket.withdraw();
    }
  }

  /** Creates the lock's key under the lease, unless it exists. */
  async #take(
    lock: string,
    lease: Lease,
    signal: AbortSignal,
  ): Promise<HeldLock | 'full' | undefined> {
    const { self: owner, clock, random } = this.#options;
    const options = { key: lockOf(lock), owner, lease, clock, random, execute: this.#execute };
    try {
      return (await tryAcquireLock(options, { signal })).lock;
    } catch (error) {
      if (error instanceof RaftError && error.code === 'RAFT_OVERLOADED') return 'full';
      throw error;
    }
  }

  readonly #execute: Execute = (command, options) =>
    this.#inFlight.run(() => this.#options.execute(command, options), options.signal);
}

function tooManyLocks(lock: string): RaftError {
  const message =
    `too many locks: cannot acquire '${lock}', because the cluster has reached its limit of ` +
    '10,000 held locks and queued waiters; release locks or retry later';
  return new RaftError('RAFT_OVERLOADED', message, { retryAfterMs: 1_000 });
}
