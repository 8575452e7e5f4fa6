/**
 * Client side of a lease, renewed in the background. Its keys are deleted when the holder dies.
 *
 * `lost` aborts when the TTL has passed on the holder's clock without a confirmed renewal, which is
 * before the lease can expire. The state machine adds one second to each lease. Its time advances in
 * steps of half a second, which leaves the other half per TTL for the drift of clocks.
 *
 * Invariants: renewal continues until the lease is released or lost; `lost` aborts once. Cost: one
 * command for the grant, and one every third of the TTL.
 */

import { type Clock, deadline, sleep, systemClock, type Timer } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  finalCauseOf,
  integer,
  orAborted,
  required,
  runDetached,
} from '@ds/internal';
import { RaftError } from '../errors.ts';
import { clock as clockKind, WAIT } from '../validators.ts';
import { type CoordinationCommand, encodeCommand } from './commands.ts';
import { MAX_TTL_MS } from './lease-table.ts';
import { type CoordinationResult, decodeResult } from './results.ts';

/** Applies a command once and resolves with the state machine's result. */
export type Execute = (
  command: Uint8Array,
  options: { readonly signal?: AbortSignal | undefined },
) => Promise<Uint8Array>;

/** Options of {@link openLease}. */
export interface LeaseOptions {
  /** `node.propose` on a leader, or a client's `propose`. */
  readonly execute: Execute;
  /** Times the renewals. @default systemClock */
  readonly clock?: Clock | undefined;
  /** How long the lease outlives its last renewal, in ms; an integer. @default 10_000 */
  readonly ttlMs?: number | undefined;
}

/** A granted lease. */
export interface Lease extends AsyncDisposable {
  /** Pass it as `lease` in a put. */
  readonly id: number;
  /** Aborts before the lease can expire, when it is released, and when its renewal is refused. */
  readonly lost: AbortSignal;
  /**
   * Revokes the lease and deletes its keys. Idempotent; resolves by the lease's expiry at the
   * latest.
   */
  release(): Promise<void>;
}

export const LEASE_FIELDS: Fields<LeaseOptions> = {
  execute: required(callable),
  clock: clockKind,
  ttlMs: integer(1, MAX_TTL_MS),
};

/**
 * Grants a lease and keeps it alive.
 * @throws {RaftError} `RAFT_OVERLOADED` if there are too many leases, and any error of `execute`.
 */
export async function openLease(
  options: LeaseOptions,
  waiting: {
    /** Ends the wait with `signal.reason`. */
    readonly signal?: AbortSignal | undefined;
  } = {},
): Promise<Lease> {
  const { execute, ttlMs = 10_000, clock } = checkOptions('openLease', options, LEASE_FIELDS);
  const { signal } = checkOptions('openLease', waiting, WAIT);
  const time = new LeaseTime(clock ?? systemClock, ttlMs);
  const granted = await executeCommand(execute, { kind: 'grant', ttlMs }, signal);
  if (granted.status !== 'ok') {
    throw new RaftError('RAFT_OVERLOADED', 'there are too many leases', { retryAfterMs: ttlMs });
  }
  if (time.leftMs < ttlMs / 2) {
    // The grant was slow, so little of the TTL is known to remain. Renew before returning.
    const since = time.now();
    const kept = await executeCommand(
      execute,
      { kind: 'keep-alive', lease: granted.number },
      signal,
    );
    if (kept.status === 'ok') time.beginAt(since);
  }
  return new RenewingLease(execute, time, granted.number);
}

/** Executes a command and decodes its result. An abort ends only the wait. */
export async function executeCommand(
  execute: Execute,
  command: CoordinationCommand,
  signal: AbortSignal | undefined,
): Promise<CoordinationResult> {
  const answer = Promise.resolve(execute(encodeCommand(command), { signal }));
  return decodeResult(await orAborted(answer, signal));
}

/**
 * Tracks the remaining TTL, counted from before the request was sent. Uses the smaller remainder of
 * the monotonic and wall clocks, because the monotonic clock stops while the host is suspended.
 */
class LeaseTime {
  readonly clock: Clock;
  readonly ttlMs: number;
  #monotonicMs = 0;
  #wallMs = 0;

  constructor(clock: Clock, ttlMs: number) {
    this.clock = clock;
    this.ttlMs = ttlMs;
    this.beginAt(this.now());
  }

  now(): readonly [monotonicMs: number, wallMs: number] {
    return [this.clock.monotonic(), this.clock.now()];
  }

  beginAt([monotonicMs, wallMs]: readonly [monotonicMs: number, wallMs: number]): void {
    this.#monotonicMs = monotonicMs;
    this.#wallMs = wallMs;
  }

  get leftMs(): number {
    const [monotonicMs, wallMs] = this.now();
    return this.ttlMs - Math.max(monotonicMs - this.#monotonicMs, wallMs - this.#wallMs);
  }
}

class RenewingLease implements Lease {
  readonly id: number;
  readonly #execute: Execute;
  readonly #time: LeaseTime;
  readonly #lost = new AbortController();
  #end: Timer | undefined;
  #releasing: Promise<void> | undefined;

  constructor(execute: Execute, time: LeaseTime, id: number) {
    this.id = id;
    this.#execute = execute;
    this.#time = time;
    // Renewals outlive the call that was granted the lease.
    void runDetached(() => this.#keepAlive());
  }

  get lost(): AbortSignal {
    // Check the clock directly: timers do not fire during a suspend, and fire late after it.
    if (this.#time.leftMs <= 0) this.#lose();
    return this.#lost.signal;
  }

  release(): Promise<void> {
    this.#releasing ??= this.#release();
    return this.#releasing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #release(): Promise<void> {
    const leftMs = Math.max(0, this.#time.leftMs);
    this.#lose();
    // Best effort: if the revoke does not arrive within the TTL, the lease has expired anyway.
    const end = deadline(this.#time.clock, leftMs);
    const revoke = { kind: 'revoke', lease: this.id } as const;
    await executeCommand(this.#execute, revoke, end.signal).catch(() => {});
    end[Symbol.dispose]();
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this.#lost;
    const { clock, ttlMs } = this.#time;
    const keepAlive = { kind: 'keep-alive', lease: this.id } as const;
    this.#end = clock.setTimer(ttlMs, () => this.#expire());
    while (!signal.aborted) {
      await sleep(clock, ttlMs / 3, signal).catch(() => {});
      if (signal.aborted) return;
      const since = this.#time.now();
      const answer = await executeCommand(this.#execute, keepAlive, signal).catch((error) => {
        // Other failures may pass before the TTL does.
        if (Object(error).code === 'RAFT_REFUSED' || finalCauseOf(error)) this.#lose(error);
      });
      if (answer?.status === 'ok') this.#time.beginAt(since);
      if (answer?.status === 'no-lease') this.#lose();
    }
  }

  #expire(): void {
    const { clock, leftMs } = this.#time;
    if (leftMs <= 0) this.#lose();
    else this.#end = clock.setTimer(leftMs, () => this.#expire());
  }

  #lose(cause?: unknown): void {
    if (this.#lost.signal.aborted) return;
    this.#end?.cancel();
    const options = cause === undefined ? {} : { cause };
    this.#lost.abort(new RaftError('RAFT_UNCERTAIN', 'the lease may have expired', options));
  }
}
