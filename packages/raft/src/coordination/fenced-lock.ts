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
  byteString,
  callable,
  checkOptions,
  eitherSignal,
  type Fields,
  narrowing,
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

/** Options of {@link acquireLock} and {@link tryAcquireLock}. */
export interface LockOptions extends LeaseOptions {
  /** The key that represents the lock, such as `'nightly-report'`. */
  readonly key: Text;
  /** Stored as the key's value, so that operators and contenders can see the holder. @default '' */
  readonly owner?: Text | undefined;
  /** The lock is released when this lease ends. @default a new lease of `ttlMs` */
  readonly lease?: Lease;
  /** The local state machine, on a member. The caller then watches the key instead of polling. */
  readonly machine?: Pick<CoordinationMachine, 'watch'> | undefined;
  /** Returns a number in [0, 1), for the jitter of polling. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** An acquired lock. */
export interface HeldLock extends AsyncDisposable {
  /**
   * Fencing token, higher than any earlier holder's. Send it with every protected operation. The
   * protected resource must reject lower tokens.
   */
  readonly token: number;
  /** Aborts before the lock's lease can expire, and when it is released. */
  readonly lost: AbortSignal;
  /** Releases the lock. Idempotent. If the cluster is unavailable, resolves when the lease ends. */
  release(): Promise<void>;
}

/** The outcome of {@link tryAcquireLock}. */
export interface LockAttempt {
  /** The acquired lock, or `undefined` if it has another holder. */
  readonly lock: HeldLock | undefined;
  /** The fencing token of the current holder. */
  readonly token: number;
}

/** Backoff between attempts on a contended lock. */
const POLLING = { initialMs: 50, maxMs: 1_000 };
/** Fallback polling interval with a watch. It is long because every attempt is a log entry. */
const WATCHING_MS = 30_000;

const FIELDS: Fields<LockOptions> = {
  ...LEASE_FIELDS,
  key: required(text),
  owner: text,
  lease: narrowing(object<Lease>('a Lease', 'release')),
  machine: object<Pick<CoordinationMachine, 'watch'>>('a CoordinationMachine', 'watch'),
  random: callable,
};

/**
 * Waits until the lock is acquired. There is no timeout, so pass a signal. Callers that share a
 * `machine`, or else an `execute` function, are served in FIFO order. A release wakes only the
 * first of them. A lock also serves as leader election among your own processes.
 *
 * @throws {RaftError} `RAFT_OVERLOADED` if too many locks are held, and any error of `execute`. An
 *   abort rejects with the signal's reason.
 * @example
 * ```ts
 * await using lock = await acquireLock({ key: 'nightly-report', execute: client.propose });
 * await writeReport({ fencingToken: lock.token, signal: lock.lost });
 * ```
 */
export async function acquireLock(
  options: LockOptions,
  waiting: {
    /** Ends the wait with `signal.reason`. */
    readonly signal?: AbortSignal | undefined;
  } = {},
): Promise<HeldLock> {
  const given = checkOptions('acquireLock', options, FIELDS);
  const { signal } = checkOptions('acquireLock', waiting, WAIT);
  const { clock = systemClock, random = Math.random, machine } = given;
  const backoff = new Backoff({ ...POLLING, random });
  return withContender(given, signal, async (contender) => {
    const line = joinLine(machine ?? given.execute, contender.key);
    try {
      if (line.turn) await orAborted(line.turn, eitherSignal(signal, contender.lease.lost));
      for (;;) {
        // Watch before trying, because the lock may be released before the result arrives.
        const freed = new DeletionWaiter(machine, contender.key);
        try {
          const { lock } = await attempt(contender, signal);
          if (lock) return lock;
          const waiting = eitherSignal(signal, contender.lease.lost);
          await freed.within(clock, machine ? WATCHING_MS : backoff.nextMs(), waiting);
        } finally {
          freed.close();
        }
      }
    } finally {
      line.leave();
    }
  });
}

/**
 * Acquires the lock if it is free, without waiting for its holder.
 * @throws as {@link acquireLock}
 */
export async function tryAcquireLock(
  options: LockOptions,
  waiting: {
    /** Ends the wait with `signal.reason`. */
    readonly signal?: AbortSignal | undefined;
  } = {},
): Promise<LockAttempt> {
  const given = checkOptions('tryAcquireLock', options, FIELDS);
  const { signal } = checkOptions('tryAcquireLock', waiting, WAIT);
  return withContender(given, signal, async (contender) => {
    const outcome = await attempt(contender, signal);
    if (outcome.lock === undefined && contender.isOwn) await contender.lease.release();
    return outcome;
  });
}

interface Contender extends Omit<LockState, 'token'> {
  readonly owner: Text;
}

/** Opens a lease unless one is given, and releases that lease if `contend` fails. */
async function withContender<T>(
  options: LockOptions,
  signal: AbortSignal | undefined,
  contend: (contender: Contender) => Promise<T>,
): Promise<T> {
  const { owner = '', clock = systemClock, random = Math.random, execute, ttlMs } = options;
  const key = keyBytes(options.key);
  const isOwn = options.lease === undefined;
  const lease = options.lease ?? (await openLease({ execute, clock, ttlMs }, { signal }));
  try {
    return await contend({ execute, clock, random, key, lease, isOwn, owner });
  } catch (error) {
    // Not awaited, so that the caller gets the error immediately.
    if (isOwn) void lease.release();
    throw error;
  }
}

async function attempt(
  contender: Contender,
  signal: AbortSignal | undefined,
): Promise<LockAttempt> {
  const { execute, key, owner: value, lease } = contender;
  const held = (token: number): Lock => new Lock({ ...contender, token });
  const put = { kind: 'put', key, value, ifVersion: 0, lease: lease.id } as const;
  // No signal here: a lock granted after an abort must still be seen and released.
  const asked = executeCommand(execute, put, undefined);
  const { status, number: token } = await orAborted(asked, signal).catch((error) => {
    releaseLateLock(asked, held, lease);
    throw error;
  });
  // The cluster has already expired the lease, although the holder has not noticed.
  if (status === 'no-lease') void lease.release();
  if (lease.lost.aborted) {
    throw new RaftError('RAFT_UNCERTAIN', 'the lease ended while waiting for the lock');
  }
  if (status === 'too-many-leases') {
    const message =
      'too many locks and other keys are attached to leases: maxLeasedKeys is reached; ' +
      'release locks or retry later';
    throw new RaftError('RAFT_OVERLOADED', message, { retryAfterMs: POLLING.maxMs });
  }
  return { lock: status === 'ok' ? held(token) : undefined, token };
}

/** For each state machine or `execute` function: when the last waiter of each key will be done. */
const lines = /* @__PURE__ */ new WeakMap<object, Map<string, Promise<void>>>();

/** Orders the local waiters of a lock, so that a release wakes only the first of them. */
function joinLine(
  scope: object,
  key: Uint8Array,
): { turn: Promise<void> | undefined; leave(): void } {
  const tails = lines.get(scope) ?? new Map<string, Promise<void>>();
  const name = byteString(key);
  const turn = tails.get(name);
  let leave = (): void => {};
  const left = new Promise<void>((resolve) => (leave = resolve));
  const tail: Promise<void> = Promise.all([turn, left]).then(() => {
    if (tails.get(name) === tail) tails.delete(name);
  });
  lines.set(scope, tails.set(name, tail));
  return { turn, leave };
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
  // the lease's other keys, so a refusal, which has had no effect, must not cause it.
  asked.then(release, (error) => {
    if (Object(error).code !== 'RAFT_REFUSED') void lease.release();
  });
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
    const { lost } = this.#state.lease;
    offAbort(lost, this.#lose);
    const message = 'the lock may be held by another owner';
    this.#lost.abort(new RaftError('RAFT_UNCERTAIN', message, { cause: lost.reason?.cause }));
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
