/**
 * A lock that many processes share, with fencing tokens (Kleppmann, "How to do distributed
 * locking", 2016), and election of a leader among them, which is the same thing: who holds it
 * leads.
 *
 * The lock is a key that goes with its holder's lease. Its token is the version under which the key
 * was written, so a later holder has a higher one. A holder that is paused or cut off may believe
 * in its lock for too long whatever it does: what it works on must refuse tokens lower than the
 * highest it has seen, and the group's own keys do so with `onlyIf`.
 *
 * Invariant: `lost` aborts before anybody else can hold the lock, as long as clocks keep to the
 * lease's bound. Cost: a command to take it and one to give it back, and those of its lease.
 */

import { type Clock, sleep, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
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
  /** The lock's name, such as `'nightly-report'`: one key of the coordination machine. */
  readonly key: Text;
  /** Who holds it, for people and for other candidates to see. @default nobody in particular */
  readonly owner?: Text | undefined;
  /** What the lock hangs on; it ends with it. @default a lease of its own, for `ttlMs` */
  readonly lease?: Lease | undefined;
  /** A member's own machine: by it a waiting caller learns at once that the lock is free. */
  readonly machine?: Pick<CoordinationMachine, 'watch'> | undefined;
  /** A number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** A lock that is held. */
export interface HeldLock extends AsyncDisposable {
  /** Higher than that of every earlier holder: send it with everything the lock protects. */
  readonly token: number;
  /** Aborts when the lock can no longer be known to be held, or was released. */
  readonly lost: AbortSignal;
  /** Gives it up. Idempotent; without a group to tell it resolves when the lease has ended. */
  release(): Promise<void>;
}

/** How long to wait before asking again for a lock that somebody holds. */
const POLLING = { initialMs: 50, maxMs: 1_000 };
/** The same where a machine tells when the lock is free: each question is written to the log. */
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
 * Waits until the lock is this caller's: pass a signal.
 * @throws {RaftError} `RAFT_OVERLOADED` when too many locks are held; what `execute` throws; an
 * abort rejects with the signal's reason.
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
      // It is watched before the group is asked: it may be free again before the answer is here.
      const freed = new DeletionWaiter(given.machine, key);
      try {
        // No signal ends this: what the group has given has to be given back.
        const asked = executeCommand(execute, put, undefined);
        const { status, number } = await orAborted(asked, signal).catch((error) => {
          releaseLateLock(asked, held, lease);
          throw error;
        });
        // Its holder may think that the lease lasts: the group knows better.
        if (status === 'no-lease') void lease.release();
        if (lease.lost.aborted) {
          throw new RaftError('RAFT_UNCERTAIN', 'the lease ended while the lock was waited for');
        }
        if (status === 'ok') return held(number);
        if (status === 'too-many-leases') {
          const options = { retryAfterMs: POLLING.maxMs };
          throw new RaftError('RAFT_OVERLOADED', 'too many keys hang on leases', options);
        }
        await freed.within(clock, given.machine ? WATCHING_MS : backoff.nextMs(), signal);
      } finally {
        freed.close();
      }
    }
  } catch (error) {
    // Nobody waits for it: who has given up wants to know now.
    void own?.release();
    throw error;
  }
}

/** For a lock that comes when its caller has given up waiting. */
function releaseLateLock(
  asked: Promise<CoordinationResult>,
  held: (token: number) => Lock,
  lease: Lease,
): void {
  const release = async ({ status, number }: CoordinationResult): Promise<void> => {
    if (status === 'ok') await held(number).release();
  };
  // Without an answer nobody knows whether the lock was taken: only the end of its lease is sure to
  // free it, and takes all else along that hangs on it.
  asked.then(release, () => void lease.release());
}

/** Waits for a key to be deleted, where there is a machine to see it by; else just for a while. */
class DeletionWaiter {
  readonly #deleted = new AbortController();
  readonly #unsubscribe: Unsubscribe | undefined;

  constructor(machine: Pick<CoordinationMachine, 'watch'> | undefined, key: Uint8Array) {
    this.#unsubscribe = machine?.watch((event) => {
      // The key itself, or anything at all.
      const isOther =
        event.type === 'put' || (event.type === 'delete' && event.key.length !== key.length);
      if (!isOther) this.#deleted.abort();
    }, key);
  }

  async within(clock: Clock, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { signal: deleted } = this.#deleted;
    await sleep(clock, delayMs, signal ? AbortSignal.any([signal, deleted]) : deleted).catch(
      () => {},
    );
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
  readonly #holding: LockState;
  readonly #lost = new AbortController();
  #releasing: Promise<void> | undefined;

  constructor(holding: LockState) {
    this.#holding = holding;
    this.token = holding.token;
    const { lost } = holding.lease;
    if (lost.aborted) this.#lose();
    else onAbort(lost, this.#lose);
  }

  get lost(): AbortSignal {
    // The lease looks at the clock: no timer fires while the machine is suspended.
    if (this.#holding.lease.lost.aborted) this.#lose();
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
    offAbort(this.#holding.lease.lost, this.#lose);
    this.#lost.abort(new RaftError('RAFT_UNCERTAIN', 'the lock may be held by somebody else'));
  };

  async #release(): Promise<void> {
    this.#lose();
    const { execute, clock, random, key, token, lease, isOwn } = this.#holding;
    if (isOwn) return lease.release();
    const remove = { kind: 'delete', key, ifVersion: token } as const;
    // Nobody can have the lock before this is known, for as long as the lease is kept alive.
    const backoff = new Backoff({ ...POLLING, random });
    while (!lease.lost.aborted) {
      const answer = await executeCommand(execute, remove, lease.lost).catch(() => undefined);
      if (answer) return;
      await sleep(clock, backoff.nextMs(), lease.lost).catch(() => {});
    }
  }
}
