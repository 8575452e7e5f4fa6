/**
 * What one process does with a cluster, be it a member or a client: it writes, leads and locks.
 *
 * Commands go through a client of the group, which finds the leader and has each applied once. How
 * to read is left to the two kinds: a member looks at its own data, a client asks a member.
 *
 * Invariants: all locks of a process hang on one lease, which is asked for when it is first needed;
 * work under a lock has ended before this process asks for the same lock again.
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
  validator,
  word,
} from '@ds/internal';
import type { RaftClient } from '@ds/raft';
import {
  acquireLock,
  type CoordinationAnswer,
  type CoordinationCommand,
  type CoordinationMachine,
  decodeAnswer,
  encodeCommand,
  type Fence,
  type HeldLock,
  type Lease,
  openLease,
} from '@ds/raft/coordination';
import type {
  Change,
  ClusterClient,
  ClusterJournal,
  Entry,
  FenceOptions,
  Held,
  WaitOptions,
  WriteOptions,
} from './cluster.ts';
import { ClusterError, warn } from './errors.ts';
import { keyOf, lockOf, valueToPut } from './values.ts';
import { closable } from './watcher.ts';
import { doWork, isUnder } from './critical-section.ts';

export interface SessionParts {
  readonly self: string;
  readonly client: RaftClient;
  readonly clock: Clock;
  readonly random: () => number;
  /** How long others wait for what a dead process held, or a second or two longer. @default 5000 */
  readonly leaseMs?: number | undefined;
  /** A member's own: it tells at once when a lock is free. */
  readonly machine?: CoordinationMachine | undefined;
  /** Told what a person has to mend. @default a line on the console */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

const LEASE_MS = 5_000;

const signal = validator<AbortSignal>('an AbortSignal', (value) => {
  return typeof (value as AbortSignal | undefined)?.throwIfAborted === 'function';
});
const version = validator<number>(
  'a whole number of at least 0',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
  'number',
);
export const WAIT: Fields<WaitOptions> = { signal };
export const FENCE: Fields<FenceOptions> = {
  ifHeld: object<Held>('what the work under a lock was given'),
};
const WRITE: Fields<WriteOptions> = { ...FENCE, signal, ifVersion: version };

export abstract class ClusterSession implements ClusterClient {
  readonly self: string;
  readonly #parts: SessionParts;
  readonly #closing = new AbortController();
  /** Aborts when closing waits no longer for what was under way. */
  readonly #cut = new AbortController();
  /** Work under locks, and writes: closing waits for them. */
  readonly #working = new Set<Promise<unknown>>();
  #lease: Promise<Lease> | undefined;
  #journal: ClusterJournal | undefined;
  #closed: Promise<void> | undefined;

  constructor(parts: SessionParts) {
    this.self = parts.self;
    this.#parts = parts;
  }

  /** `entry`, `entries` and `watch` with arguments that are checked. */
  protected abstract find(key: string, signal: AbortSignal): Promise<Entry | undefined>;
  protected abstract findAll(prefix: string, signal: AbortSignal): Promise<readonly Entry[]>;
  protected abstract follow(prefix: string, signal: AbortSignal): AsyncGenerator<Change>;
  protected abstract openJournal(clock: Clock): ClusterJournal;
  /** Closes what lies below, when nothing is held any more. */
  protected abstract closeRest(): Promise<void>;

  async lead(
    task: string,
    work: (held: Held) => unknown,
    options: WaitOptions = {},
  ): Promise<void> {
    argument('lead: the name', task, NAME);
    argument('lead: the work', work, callable);
    const { signal: given } = checkOptions('lead', options, WAIT);
    this.ended(given);
    for (;;) {
      try {
        await this.lock(task, work, { signal: given });
        return;
      } catch (error) {
        if (this.#closing.signal.aborted) return;
        // Somebody else leads now; this process is a candidate again.
        if (!(error instanceof ClusterError && error.code === 'CLUSTER_LOCK_LOST')) throw error;
      }
    }
  }

  async lock<T>(
    lock: string,
    work: (held: Held) => T | PromiseLike<T>,
    options: WaitOptions = {},
  ): Promise<T> {
    argument('lock: the name', lock, NAME);
    argument('lock: the work', work, callable);
    const ended = this.ended(checkOptions('lock', options, WAIT).signal);
    if (isUnder(this, lock)) {
      const message = `the work under the lock '${lock}' asks for the same lock: it has it already`;
      throw new ClusterError('CLUSTER_REENTRANT', message);
    }
    const held = await this.#acquire(lock, ended);
    const { clock, leaseMs: patienceMs = LEASE_MS, onProblem = warn } = this.#parts;
    const stop = AbortSignal.any([held.lost, ended]);
    const given: Held = {
      name: lock,
      token: held.token,
      get signal() {
        // It looks at the clock: in a machine that was suspended, work may go on before any timer.
        return held.lost.aborted ? held.lost : stop;
      },
    };
    const how = { session: this, lock, held, stop, abandoned: this.#cut.signal };
    const working = doWork({ ...how, clock, patienceMs, onProblem }, () => work(given));
    try {
      const result = await this.#awaited(working);
      // Read first: it looks at the clock, since no timer fires while a machine is suspended.
      if (!held.lost.aborted) return result;
      const message = `the lock '${lock}' was lost before the work under it was done`;
      throw new ClusterError('CLUSTER_LOCK_LOST', message);
    } catch (error) {
      // Work that was told to stop may well throw: that it was told is the reason.
      if (!held.lost.aborted || error instanceof ClusterError) throw error;
      const message = `the lock '${lock}' was lost, and the work under it stopped`;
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
    return this.find(key, this.ended(checkOptions('get', options, WAIT).signal));
  }

  async entries(prefix: string, options: WaitOptions = {}): Promise<readonly Entry[]> {
    argument('entries: the prefix', prefix, PREFIX);
    return this.findAll(prefix, this.ended(checkOptions('entries', options, WAIT).signal));
  }

  async put(key: string, value: unknown, options: WriteOptions = {}): Promise<number> {
    argument('put: the key', key, NAME);
    const { ifVersion, ifHeld, signal } = writeOptions('put', options);
    const onlyIf = fenceOf(ifHeld);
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
    const { ifVersion, ifHeld, signal } = writeOptions('delete', options);
    const onlyIf = fenceOf(ifHeld);
    await this.#write(key, { kind: 'delete', key: keyOf(key), ifVersion, onlyIf }, signal);
  }

  watch(prefix: string, options: WaitOptions = {}): AsyncIterable<Change> {
    argument('watch: the prefix', prefix, PREFIX);
    const { signal } = checkOptions('watch', options, WAIT);
    return closable((end) => this.#watch(prefix, signal ? AbortSignal.any([signal, end]) : end));
  }

  /** Who has closed it gets a new one: the journal of the members goes on. */
  get journal(): ClusterJournal {
    if (this.#journal === undefined || (this.#journal.isClosed && !this.isClosed)) {
      this.#journal = this.openJournal(this.#parts.clock);
      // It says so itself, with the code that every journal has.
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
    // First, so that who follows it hears of it in the words of every journal.
    const journal = this.#journal?.close();
    this.#closing.abort(new ClusterError('CLUSTER_CLOSED', 'the cluster was closed here'));
    // Work that does not stop cannot keep the process from closing: others may go on without it.
    // Nor can writes, when no majority is up.
    const patience = deadline(clock, leaseMs);
    await orAborted(Promise.allSettled(this.#working), patience.signal).catch(() => {});
    patience[Symbol.dispose]();
    const message = `the cluster was closed here, and this was not done ${leaseMs / 1_000} s later`;
    this.#cut.abort(new ClusterError('CLUSTER_CLOSED', message));
    await this.#lease?.then((lease) => lease.release()).catch(() => {});
    client.close();
    await journal;
    await this.closeRest();
  }

  /** Whether this process may hold locks: what it holds ends a lease after this has become false. */
  protected get takesPart(): boolean {
    return true;
  }

  /** True from the beginning of `close` on. */
  protected get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** A signal for what ends with the session, or with its caller's patience. */
  protected ended(signal: AbortSignal | undefined): AbortSignal {
    const ended = eitherSignal(signal, this.#closing.signal);
    ended.throwIfAborted();
    return ended;
  }

  async *#watch(prefix: string, signal: AbortSignal): AsyncGenerator<Change> {
    yield* this.follow(prefix, this.ended(signal));
  }

  /** What closing waits for. */
  async #awaited<T>(working: Promise<T>): Promise<T> {
    this.#working.add(working);
    try {
      return await working;
    } finally {
      this.#working.delete(working);
    }
  }

  /** Waits for a lock, for as many leases as that takes: one ends while the process is cut off. */
  async #acquire(lock: string, ended: AbortSignal): Promise<HeldLock> {
    const { client, clock, machine, random } = this.#parts;
    const execute = client.propose;
    const options = { key: lockOf(lock), owner: this.self, execute, clock, machine, random };
    for (;;) {
      const lease = await orAborted(this.#heldLease(), ended);
      try {
        return await acquireLock({ ...options, lease }, { signal: ended });
      } catch (error) {
        if (ended.aborted || !lease.lost.aborted) throw error;
      }
    }
  }

  /** The process's one lease; a new one when the last is lost. */
  #heldLease(): Promise<Lease> {
    const last = this.#lease;
    const lease = this.#renewed(last);
    // At once, so that who asks meanwhile waits for the same one.
    this.#lease = lease;
    return lease;
  }

  async #renewed(last: Promise<Lease> | undefined): Promise<Lease> {
    const known = await last?.catch(() => undefined);
    if (known && !known.lost.aborted) return known;
    const { client, clock, leaseMs: ttlMs = LEASE_MS } = this.#parts;
    const execute: SessionParts['client']['propose'] = async (command, options) => {
      // Who closes gives all back, wherever it belongs.
      while (!this.takesPart && !this.isClosed) await sleep(clock, ttlMs / 50, options?.signal);
      return client.propose(command, options);
    };
    return openLease({ execute, clock, ttlMs }, { signal: this.#closing.signal });
  }

  async #write(
    key: string,
    command: CoordinationCommand,
    signal: AbortSignal | undefined,
  ): Promise<number> {
    const { status, number } = await this.#ask(command, signal);
    if (status === 'ok') return number;
    const now = number === 0 ? 'there is no such key' : `it has version ${number}`;
    const message = `'${key}' has not the version of ifVersion: ${now}`;
    throw new ClusterError('CLUSTER_CONFLICT', message, { version: number });
  }

  /** Has the members do `command` by what they keep beside the keys. */
  protected async apply(
    command: Uint8Array,
    { signal, ifHeld }: WaitOptions & FenceOptions,
  ): Promise<Uint8Array> {
    const onlyIf = fenceOf(ifHeld);
    const { result } = await this.#ask({ kind: 'apply', command, onlyIf }, signal);
    return result!;
  }

  async #ask(
    command: CoordinationCommand,
    signal: AbortSignal | undefined,
  ): Promise<CoordinationAnswer> {
    const { client } = this.#parts;
    this.ended(signal);
    const until = eitherSignal(signal, this.#cut.signal);
    const proposing = client.propose(encodeCommand(command), { signal: until });
    const bytes = await this.#awaited(proposing);
    const answer = decodeAnswer(bytes);
    const isFenced = 'onlyIf' in command && command.onlyIf !== undefined;
    if (!(isFenced && answer.status === 'conflict' && answer.operation === 0)) return answer;
    throw new ClusterError('CLUSTER_LOCK_LOST', 'the lock of ifHeld is held no more');
  }
}

/** Of a key, and of a lock. All members and clients refuse the same ones, before anything is sent. */
const NAME = word(1_000);
const PREFIX = validator<string>(
  'a string with which keys can begin: of up to 1000 bytes, and of whole characters',
  (value) => value === '' || NAME.accepts(value),
  'string',
);

function writeOptions(who: string, options: WriteOptions): WriteOptions {
  const given = checkOptions(who, options, WRITE);
  checkConditions(who, options, ['ifHeld']);
  checkConditions(who, options, ['ifVersion'], ', or give 0 for a key that is not there');
  return given;
}

function fenceOf(held: Held | undefined): Fence | undefined {
  if (held === undefined) return undefined;
  return {
    key: lockOf(argument('ifHeld: its name', held.name, NAME)),
    version: argument('ifHeld: its token', held.token, version),
  };
}
