/**
 * The API shared by members and clients: writes, leader election and locks.
 *
 * Commands go through a Raft client, which finds the leader and applies each exactly once.
 * Subclasses implement reads: a member reads its local state, a client queries a member.
 *
 * Invariants: all locks of a process are attached to one lease, acquired on first use.
 */

import { type Clock, deadline, sleep } from '@ds/clock';
import {
  argument,
  callable,
  checkConditions,
  checkOptions,
  eitherSignal,
  type Fields,
  object,
  orAborted,
  renameOptions,
  validator,
  word,
} from '@ds/internal';
import type { RaftClient } from '@ds/raft';
import {
  type CoordinationCommand,
  type CoordinationResult,
  decodeResult,
  encodeCommand,
  type Fence,
  type Lease,
  openLease,
} from '@ds/raft/coordination';
import type {
  Change,
  ClusterClient,
  ClusterJournal,
  Entry,
  FenceOptions,
  LockHandle,
  WaitOptions,
  WriteOptions,
} from './cluster.ts';
import { acquireNested, runLocked } from './critical-section.ts';
import { ClusterError, warn } from './errors.ts';
import { LockAcquirer } from './lock-acquirer.ts';
import type { Turn } from './lock-queues.ts';
import { keyOf, lockOf, valueToPut } from './values.ts';
import { closable } from './watcher.ts';

export interface ClusterApiParts {
  readonly self: string;
  readonly client: RaftClient;
  readonly clock: Clock;
  readonly random: () => number;
  /**
   * Lease TTL. A dead process's locks are released after this time, plus up to two seconds.
   * @default 5000
   */
  readonly leaseMs?: number | undefined;
  /** Receives operator alerts. @default console.warn */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

const LEASE_MS = 5_000;

const signal = validator<AbortSignal>('an AbortSignal', (value) => {
  return typeof (value as AbortSignal | undefined)?.throwIfAborted === 'function';
});
const version = validator<number>(
  'an integer of at least 0',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
  'number',
);
export const WAIT: Fields<WaitOptions> = { signal };
/** The current name of each deprecated option. */
export const RENAMED_OPTIONS = { ifHeld: 'fence' } as const;
/** Both names of the fencing condition. */
export const FENCE_NAMES = ['fence', 'ifHeld'] as const;
export const FENCE: Fields<Omit<FenceOptions, 'ifHeld'>> = {
  fence: object<LockHandle>('the handle passed to the callback of lock() or lead()'),
};
const WRITE: Fields<Omit<WriteOptions, 'ifHeld'>> = { ...FENCE, signal, ifVersion: version };

export abstract class ClusterApi implements ClusterClient {
  readonly self: string;
  readonly #parts: ClusterApiParts;
  readonly #closing = new AbortController();
  /** Aborts when `close` stops waiting for in-flight operations. */
  readonly #abandon = new AbortController();
  /** Critical sections and writes that `close` waits for. */
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #acquirer: LockAcquirer;
  #lease: Promise<Lease> | undefined;
  #journal: ClusterJournal | undefined;
  #closed: Promise<void> | undefined;

  constructor(parts: ClusterApiParts) {
    this.self = parts.self;
    this.#parts = parts;
    const { self, client, clock, random } = parts;
    this.#acquirer = new LockAcquirer({
      ...{ self, clock, random },
      execute: client.propose,
      lease: () => this.#heldLease(),
      isDue: (turn, signal) => this.isDue(turn, signal),
    });
  }

  /** `entry`, `entries` and `watch`, called with validated arguments. */
  protected abstract find(key: string, signal: AbortSignal): Promise<Entry | undefined>;
  protected abstract findAll(prefix: string, signal: AbortSignal): Promise<readonly Entry[]>;
  protected abstract watchPrefix(prefix: string, signal: AbortSignal): AsyncGenerator<Change>;
  /** Whether the caller should try the lock now. With a ticket, it first waits for some time. */
  protected abstract isDue(turn: Turn, signal: AbortSignal): Promise<boolean>;
  protected abstract openJournal(clock: Clock): ClusterJournal;
  /** Closes the underlying resources, after all locks are released. */
  protected abstract closeResources(): Promise<void>;

  async lead(
    task: string,
    work: (held: LockHandle) => unknown,
    options: WaitOptions = {},
  ): Promise<void> {
    argument('lead: the name', task, NAME);
    argument('lead: the work', work, callable);
    const { signal: given } = checkOptions('lead', options, WAIT);
    this.callSignal(given);
    for (;;) {
      try {
        await this.lock(task, work, { signal: given });
        return;
      } catch (error) {
        if (this.#closing.signal.aborted) return;
        // Leadership was lost: campaign again.
        if (!(error instanceof ClusterError && error.code === 'CLUSTER_LOCK_LOST')) throw error;
      }
    }
  }

  async lock<T>(
    lock: string,
    work: (held: LockHandle) => T | PromiseLike<T>,
    options: WaitOptions = {},
  ): Promise<T> {
    argument('lock: the name', lock, NAME);
    argument('lock: the work', work, callable);
    const callSignal = this.callSignal(checkOptions('lock', options, WAIT).signal);
    const { clock, leaseMs: stopTimeoutMs = LEASE_MS, onProblem = warn } = this.#parts;
    const held = await acquireNested({ owner: this, lock, clock, signal: callSignal }, (until) =>
      this.#acquirer.acquire(lock, until),
    );
    const stop = eitherSignal(held.lost, callSignal);
    const given: LockHandle = {
      name: lock,
      token: held.token,
      get signal() {
        // `lost` checks the clock: after a suspend, the callback may resume before any timer fires.
        return held.lost.aborted ? held.lost : stop;
      },
    };
    const how = { owner: this, lock, held, stop, abandoned: this.#abandon.signal };
    const working = runLocked({ ...how, clock, stopTimeoutMs, onProblem }, () => work(given));
    try {
      const result = await this.#track(working);
      // Reading `lost` checks the clock, because no timer fires while the host is suspended.
      if (!held.lost.aborted) return result;
      const message = `lock '${lock}' was lost before its critical section finished`;
      throw new ClusterError('CLUSTER_LOCK_LOST', message);
    } catch (error) {
      // An aborted callback often throws. Report the lost lock as the reason.
      if (!held.lost.aborted || error instanceof ClusterError) throw error;
      const message = `lock '${lock}' was lost, and its critical section was aborted`;
      throw new ClusterError('CLUSTER_LOCK_LOST', message, { cause: error });
    } finally {
      await held.release();
    }
  }

  async get(key: string, options?: WaitOptions): Promise<unknown> {
    return (await this.entry(key, options))?.value;
  }

  async entry(key: string, options: WaitOptions = {}): Promise<Entry | undefined> {
    argument('get: the key', key, NAME);
    return this.find(key, this.callSignal(checkOptions('get', options, WAIT).signal));
  }

  async entries(prefix: string, options: WaitOptions = {}): Promise<readonly Entry[]> {
    argument('entries: the prefix', prefix, PREFIX);
    return this.findAll(prefix, this.callSignal(checkOptions('entries', options, WAIT).signal));
  }

  async put(key: string, value: unknown, options: WriteOptions = {}): Promise<number> {
    argument('put: the key', key, NAME);
    const { ifVersion, fence, signal } = writeOptions('put', options);
    const onlyIf = fenceOf(fence);
    const put = {
      kind: 'put',
      key: keyOf(key),
      value: valueToPut(value),
      ifVersion,
      onlyIf,
    } as const;
    return this.#write(key, put, signal);
  }

  async delete(key: string, options: WriteOptions = {}): Promise<void> {
    argument('delete: the key', key, NAME);
    const { ifVersion, fence, signal } = writeOptions('delete', options);
    const onlyIf = fenceOf(fence);
    await this.#write(key, { kind: 'delete', key: keyOf(key), ifVersion, onlyIf }, signal);
  }

  watch(prefix: string, options: WaitOptions = {}): AsyncIterable<Change> {
    argument('watch: the prefix', prefix, PREFIX);
    const { signal } = checkOptions('watch', options, WAIT);
    return closable((end) => this.#watch(prefix, eitherSignal(signal, end)));
  }

  /** Reopens the handle if the caller closed it; the replicated journal itself is unaffected. */
  get journal(): ClusterJournal {
    if (this.#journal === undefined || (this.#journal.isClosed && !this.isClosed)) {
      this.#journal = this.openJournal(this.#parts.clock);
      // A closed handle rejects calls with the journal's own error code.
      if (this.isClosed) void this.#journal.close();
    }
    return this.#journal;
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const { client, clock, leaseMs = LEASE_MS } = this.#parts;
    // Close the journal first, so that its consumers get the journal's own error.
    const journal = this.#journal?.close();
    this.#closing.abort(
      new ClusterError('CLUSTER_CLOSED', 'the cluster was closed in this process'),
    );
    // Bound the wait: neither a callback that ignores its signal nor a write without a quorum may
    // block shutdown.
    const timeout = deadline(clock, leaseMs);
    await orAborted(Promise.allSettled(this.#inFlight), timeout.signal).catch(() => {});
    timeout[Symbol.dispose]();
    const message = `still pending ${leaseMs / 1_000} s after the cluster was closed`;
    this.#abandon.abort(new ClusterError('CLUSTER_CLOSED', message));
    await this.#lease?.then((lease) => lease.release()).catch(() => {});
    client.close();
    await journal;
    await this.closeResources();
  }

  /** Whether this process may hold locks. Its locks expire one lease TTL after this turns false. */
  protected get isParticipating(): boolean {
    return true;
  }

  /** True as soon as `close` is called. */
  protected get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** A signal that aborts with the caller's signal or on `close`. */
  protected callSignal(signal: AbortSignal | undefined): AbortSignal {
    const callSignal = eitherSignal(signal, this.#closing.signal);
    callSignal.throwIfAborted();
    return callSignal;
  }

  async *#watch(prefix: string, signal: AbortSignal): AsyncGenerator<Change> {
    yield* this.watchPrefix(prefix, this.callSignal(signal));
  }

  /** Registers an operation for `close` to wait for. */
  async #track<T>(working: Promise<T>): Promise<T> {
    this.#inFlight.add(working);
    try {
      return await working;
    } finally {
      this.#inFlight.delete(working);
    }
  }

  /** The process's single lease, replaced if it was lost. */
  #heldLease(): Promise<Lease> {
    const last = this.#lease;
    const lease = this.#renewed(last);
    // Set synchronously, so that concurrent callers share one lease.
    this.#lease = lease;
    return lease;
  }

  async #renewed(last: Promise<Lease> | undefined): Promise<Lease> {
    const known = await last?.catch(() => undefined);
    if (known && !known.lost.aborted) return known;
    const { client, clock, leaseMs: ttlMs = LEASE_MS } = this.#parts;
    const execute: ClusterApiParts['client']['propose'] = async (command, options) => {
      // While closing, release the lease even if this process no longer participates.
      while (!this.isParticipating && !this.isClosed)
        await sleep(clock, ttlMs / 50, options?.signal);
      return client.propose(command, options);
    };
    return openLease({ execute, clock, ttlMs }, { signal: this.#closing.signal });
  }

  async #write(
    key: string,
    command: CoordinationCommand,
    signal: AbortSignal | undefined,
  ): Promise<number> {
    const { status, number } = await this.#propose(command, signal);
    if (status === 'ok') return number;
    const now = number === 0 ? 'the key does not exist' : `its version is ${number}`;
    const message = `version conflict: '${key}' does not match ifVersion: ${now}`;
    throw new ClusterError('CLUSTER_CONFLICT', message, { version: number });
  }

  /** Proposes `command` to the journal, which shares the state machine with the keys. */
  protected async apply(
    command: Uint8Array,
    { signal, fence }: WaitOptions & FenceOptions,
  ): Promise<Uint8Array> {
    const onlyIf = fenceOf(fence);
    const { result } = await this.#propose({ kind: 'apply', command, onlyIf }, signal);
    return result!;
  }

  async #propose(
    command: CoordinationCommand,
    signal: AbortSignal | undefined,
  ): Promise<CoordinationResult> {
    const { client } = this.#parts;
    this.callSignal(signal);
    const until = eitherSignal(signal, this.#abandon.signal);
    const proposing = client.propose(encodeCommand(command), { signal: until });
    const bytes = await this.#track(proposing);
    const answer = decodeResult(bytes);
    const isFenced = 'onlyIf' in command && command.onlyIf !== undefined;
    if (!(isFenced && answer.status === 'conflict' && answer.operation === 0)) return answer;
    throw new ClusterError(
      'CLUSTER_LOCK_LOST',
      'write rejected: the lock passed as fence is no longer held',
    );
  }
}

/** Validates keys and lock names, identically on members and clients, before anything is sent. */
const NAME = word(1_000);
const PREFIX = validator<string>(
  'a well-formed string of up to 1000 bytes without a NUL character',
  (value) => value === '' || NAME.accepts(value),
  'string',
);

function writeOptions(who: string, options: WriteOptions): WriteOptions {
  const given = checkOptions(who, renameOptions(who, options, RENAMED_OPTIONS), WRITE);
  checkConditions(who, options, FENCE_NAMES);
  checkConditions(who, options, ['ifVersion'], ', or pass 0 to require that the key is absent');
  return given;
}

function fenceOf(held: LockHandle | undefined): Fence | undefined {
  if (held === undefined) return undefined;
  return {
    key: lockOf(argument('fence.name', held.name, NAME)),
    version: argument('fence.token', held.token, version),
  };
}
