/**
 * Distributed lock with fencing tokens (Kleppmann, "How to do distributed locking", 2016). It also
 * serves as leader election: the holder is the leader.
 *
 * The lock is a key attached to the holder's lease. The token is the key's version, so each
 * holder's token exceeds all earlier ones. A paused or partitioned holder can always outlive its
 * lock, so the protected resource must reject tokens below the highest it has seen. For the
 * cluster's own keys, `onlyIf` does this.
 *
 * Invariant: `lost` aborts before another caller can acquire the lock, provided that clock drift is
 * within the lease's bound. Cost: one command to acquire, one to release, plus lease renewals.
 */

import { type Clock, sleep, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
  eitherSignal,
  type Fields,
  object,
  offAbort,
  onAbort,
  orAborted,
  required,
} from '@ds/internal';
import { Backoff } from '@ds/resilience';
import type { Unsubscribe } from '@ds/transport';
import { RaftError } from '../errors.ts';
import { WAIT } from '../validators.ts';
import { keyBytes } from './commands.ts';
import {
  type Execute,
  executeCommand,
  LEASE_FIELDS,
  type Lease,
  type LeaseOptions,
  openLease,
} from './lease.ts';
import type { CoordinationResult } from './results.ts';
import type { CoordinationMachine } from './state-machine.ts';
import { type Text, text } from './text.ts';

export interface LockOptions extends LeaseOptions {
  /** The key that represents the lock, such as `'nightly-report'`. */
  readonly key: Text;
  /** Stored as the key's value, so that operators and contenders can see the holder. @default '' */
  readonly owner?: Text | undefined;
  /** The lock is released when this lease ends. @default a new lease of `ttlMs` */
  readonly lease?: Lease | undefined;
  /** The local state machine, on a member. The caller then watches the key instead of polling. */
  readonly machine?: Pick<CoordinationMachine, 'watch'> | undefined;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** An acquired lock. */
export interface HeldLock extends AsyncDisposable {
  /** Fencing token, higher than any earlier holder's. Send it with every protected operation. */
  readonly token: number;
  /** Aborts when the lock may have been lost, or was released. */
  readonly lost: AbortSignal;
  /** Releases the lock. Idempotent. If the cluster is unavailable, resolves when the lease ends. */
  release(): Promise<void>;
}

/** Backoff between attempts on a contended lock. */
const POLLING = { initialMs: 50, maxMs: 1_000 };
/** Fallback polling interval with a watch. It is long because every attempt is a log entry. */
const WATCHING_MS = 30_000;

const FIELDS: Fields<LockOptions> = {
  ...LEASE_FIELDS,
  key: required(text),
  owner: text,
  lease: object<Lease>('a Lease', 'release'),
  machine: object<Pick<CoordinationMachine, 'watch'>>('a CoordinationMachine', 'watch'),
  random: callable,
};

/**
 * Waits until the lock is acquired. There is no timeout, so pass a signal.
 * @throws {RaftError} `RAFT_OVERLOADED` if too many locks are held, and any error of `execute`. An
 *   abort rejects with the signal's reason.
 */
export async function acquireLock(
  options: LockOptions,
  waiting: { readonly signal?: AbortSignal | undefined } = {},
): Promise<HeldLock> {
  const given = checkOptions('acquireLock', options, FIELDS);
  const { signal } = checkOptions('acquireLock', waiting, WAIT);
  const { owner: value = '', clock = systemClock, random = Math.random, execute } = given;
  const key = keyBytes(given.key);
  const own = given.lease
    ? undefined
    : await openLease({ execute, clock, ttlMs: given.ttlMs }, { signal });
  const lease = given.lease ?? own!;
  const backoff = new Backoff({ ...POLLING, random });
  const put = { kind: 'put', key, value, ifVersion: 0, lease: lease.id } as const;
  const held = (token: number): Lock =>
    new Lock({ execute, clock, random, key, token, lease, isOwn: own !== undefined });
  try {
    for (;;) {
      // Watch before trying, because the lock may be released before the result arrives.
      const freed = new DeletionWaiter(given.machine, key);
      try {
        // No signal here: a lock granted after an abort must still be seen and released.
        const asked = executeCommand(execute, put, undefined);
        const { status, number } = await orAborted(asked, signal).catch((error) => {
          releaseLateLock(asked, held, lease);
          throw error;
        });
        // The cluster has already expired the lease, although the holder has not noticed.
        if (status === 'no-lease') void lease.release();
        if (lease.lost.aborted) {
          throw new RaftError('RAFT_UNCERTAIN', 'the lease ended while waiting for the lock');
        }
        if (status === 'ok') return held(number);
        if (status === 'too-many-leases') {
          const options = { retryAfterMs: POLLING.maxMs };
          throw new RaftError('RAFT_OVERLOADED', 'too many keys are attached to leases', options);
        }
        await freed.within(clock, given.machine ? WATCHING_MS : backoff.nextMs(), signal);
      } finally {
        freed.close();
      }
    }
  } catch (error) {
    // Not awaited, so that the caller gets the error immediately.
    void own?.release();
    throw error;
  }
}

/** Releases a lock that is granted after its caller has aborted. */
function releaseLateLock(
  asked: Promise<CoordinationResult>,
  held: (token: number) => Lock,
  lease: Lease,
): void {
  const release = async ({ status, number }: CoordinationResult): Promise<void> => {
    if (status === 'ok') await held(number).release();
  };
  // If the outcome is unknown, only ending the lease is sure to free the lock. That also deletes
  // the lease's other keys.
  asked.then(release, () => void lease.release());
}

/** Waits until a key is deleted or a delay has passed. Without a state machine it only sleeps. */
class DeletionWaiter {
  readonly #deleted = new AbortController();
  readonly #unsubscribe: Unsubscribe | undefined;

  constructor(machine: Pick<CoordinationMachine, 'watch'> | undefined, key: Uint8Array) {
    this.#unsubscribe = machine?.watch((event) => {
      // The watch matches by prefix. Wake up only for a delete of this exact key, or a reset.
      const isOther =
        event.type === 'put' || (event.type === 'delete' && event.key.length !== key.length);
      if (!isOther) this.#deleted.abort();
    }, key);
  }

  async within(clock: Clock, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { signal: deleted } = this.#deleted;
    await sleep(clock, delayMs, eitherSignal(signal, deleted)).catch(() => {});
    signal?.throwIfAborted();
  }

  close(): void {
    this.#unsubscribe?.();
  }
}

interface LockState {
  readonly execute: Execute;
  readonly clock: Clock;
  readonly random: () => number;
  readonly key: Uint8Array;
  readonly token: number;
  readonly lease: Lease;
  readonly isOwn: boolean;
}

class Lock implements HeldLock {
  readonly token: number;
  readonly #state: LockState;
  readonly #lost = new AbortController();
  #releasing: Promise<void> | undefined;

  constructor(state: LockState) {
    this.#state = state;
    this.token = state.token;
    const { lost } = state.lease;
    if (lost.aborted) this.#lose();
    else onAbort(lost, this.#lose);
  }

  get lost(): AbortSignal {
    // The lease's getter checks the clock, since timers do not fire while the host is suspended.
    if (this.#state.lease.lost.aborted) this.#lose();
    return this.#lost.signal;
  }

  release(): Promise<void> {
    this.#releasing ??= this.#release();
    return this.#releasing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  readonly #lose = (): void => {
    offAbort(this.#state.lease.lost, this.#lose);
    this.#lost.abort(new RaftError('RAFT_UNCERTAIN', 'the lock may be held by another owner'));
  };

  async #release(): Promise<void> {
    this.#lose();
    const { execute, clock, random, key, token, lease, isOwn } = this.#state;
    if (isOwn) return lease.release();
    const remove = { kind: 'delete', key, ifVersion: token } as const;
    // Retry while the lease lasts: it keeps the lock held until the delete succeeds.
    const backoff = new Backoff({ ...POLLING, random });
    while (!lease.lost.aborted) {
      const answer = await executeCommand(execute, remove, lease.lost).catch(() => undefined);
      if (answer) return;
      await sleep(clock, backoff.nextMs(), lease.lost).catch(() => {});
    }
  }
}
