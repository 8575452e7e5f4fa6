/**
 * A lease that is kept alive: what its holder has in the group goes when the holder is gone.
 *
 * `lost` aborts when the holder can no longer know that the lease lasts, which by its own clock is
 * before it can end: the machine adds a second to every lease, so clocks may differ in speed by a
 * second over its time.
 *
 * Invariants: it is kept alive until it is released or lost; `lost` aborts once. Cost: a command to
 * begin, and one every third of its time.
 */

import { type Clock, deadline, sleep, systemClock, type Timer } from '@ds/clock';
import { callable, checkOptions, type Fields, integer, orAborted, required } from '@ds/internal';
import { RaftError } from '../errors.ts';
import { clock as clockKind, WAIT } from '../validators.ts';
import { type CoordinationCommand, encodeCommand } from './commands.ts';
import { MAX_TTL_MS } from './lease-table.ts';
import { type CoordinationResult, decodeResult } from './results.ts';

/** Has a command applied once, and resolves with the machine's answer. */
export type Execute = (
  command: Uint8Array,
  options: { readonly signal?: AbortSignal | undefined },
) => Promise<Uint8Array>;

export interface LeaseOptions {
  /** `node.propose` on a leader, or a client's `propose`. */
  readonly execute: Execute;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
  /** How long it lasts when its holder is gone, in whole ms. @default 10_000 */
  readonly ttlMs?: number | undefined;
}

/** A lease that is held. */
export interface Lease extends AsyncDisposable {
  /** For the `lease` of what is put. */
  readonly id: number;
  /** Aborts when the lease can no longer be known to last, or was released. */
  readonly lost: AbortSignal;
  /** Ends it, and with it all that hangs on it. Idempotent; resolves at its end at the latest. */
  release(): Promise<void>;
}

export const LEASE_FIELDS: Fields<LeaseOptions> = {
  execute: required(callable),
  clock: clockKind,
  ttlMs: integer(1, MAX_TTL_MS),
};

/** @throws {RaftError} `RAFT_OVERLOADED` when there are too many leases; what `execute` throws. */
export async function openLease(
  options: LeaseOptions,
  waiting: { readonly signal?: AbortSignal | undefined } = {},
): Promise<Lease> {
  const { execute, ttlMs = 10_000, clock } = checkOptions('openLease', options, LEASE_FIELDS);
  const { signal } = checkOptions('openLease', waiting, WAIT);
  const time = new LeaseTime(clock ?? systemClock, ttlMs);
  const granted = await executeCommand(execute, { kind: 'grant', ttlMs }, signal);
  if (granted.status !== 'ok') {
    throw new RaftError('RAFT_OVERLOADED', 'there are too many leases', { retryAfterMs: ttlMs });
  }
  if (time.leftMs < ttlMs / 2) {
    // The group was away for a while. The lease began when it came back: how long ago is not known.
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

/** One command and its answer; an abort ends the waiting. */
export async function executeCommand(
  execute: Execute,
  command: CoordinationCommand,
  signal: AbortSignal | undefined,
): Promise<CoordinationResult> {
  const answer = Promise.resolve(execute(encodeCommand(command), { signal }));
  return decodeResult(await orAborted(answer, signal));
}

/**
 * How long the lease lasts, by whichever clock shows less: the monotonic one stands still in a
 * machine that is suspended. It counts from before the group was asked.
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
    void this.#keepAlive();
  }

  get lost(): AbortSignal {
    // No timer fires while the machine is suspended, nor at once when it goes on.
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
    // Best effort: what is not told to the group while the lease lasts has ended by itself.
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
      const answer = await executeCommand(this.#execute, keepAlive, signal).catch(() => undefined);
      if (answer?.status === 'ok') this.#time.beginAt(since);
      if (answer?.status === 'no-lease') this.#lose();
    }
  }

  #expire(): void {
    const { clock, leftMs } = this.#time;
    if (leftMs <= 0) this.#lose();
    else this.#end = clock.setTimer(leftMs, () => this.#expire());
  }

  #lose(): void {
    if (this.#lost.signal.aborted) return;
    this.#end?.cancel();
    this.#lost.abort(new RaftError('RAFT_UNCERTAIN', 'the lease may have ended'));
  }
}
