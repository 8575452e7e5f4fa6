/**
 * One waiter's queue key, and the lock that it leads to. See lock-acquirer.ts for the protocol.
 *
 * Invariant: only a hand-over overwrites a queue key, in the batch that writes the lock's key. So a
 * queue key whose version has changed means that its waiter holds the lock, with that version as
 * the token. Every write to the key is conditional, so a waiter that leaves cannot miss a hand-over.
 */
import { type Clock, sleep } from '@ds/clock';
import { offAbort, onAbort, orAborted } from '@ds/internal';
import { RaftError } from '@ds/raft';
import {
  type CoordinationOperation,
  type CoordinationResult,
  decodeResult,
  type Execute,
  encodeCommand,
  type HeldLock,
  type Lease,
} from '@ds/raft/coordination';
import { Backoff } from '@ds/resilience';
import { isRefusal } from '../../errors.ts';
import { leaseOfTicket, lockOf, lockOfTicket, TICKET_PREFIX } from '../keys/value-format.ts';
import type { Due, Turn, Waiter } from './lock-queues.ts';

export interface TicketOptions {
  /** The queue key without its prefix. */
  readonly name: string;
  readonly owner: string;
  readonly lease: Lease;
  readonly execute: Execute;
  readonly clock: Clock;
  readonly random: () => number;
}

const RETRY = { initialMs: 50, maxMs: 1_000 };
const ABSENT = { type: 'absent' } as const;
const at = (version: number) => ({ type: 'version', version }) as const;

/** A signal that aborts when `held.lost` does, until the lock is released. It is cheaper to get. */
export function expiryOf(held: HeldLock): AbortSignal {
  return held instanceof Ticket ? held.expired : held.lost;
}

/** The leases that this process gave up after a failed command, each with that failure. */
const failures = new WeakMap<AbortSignal, unknown>();

/** The refusal or failure that has ended the lease of `held`, if it did not merely expire. */
export function causeOfExpiry(held: HeldLock): Error | undefined {
  const expired = expiryOf(held);
  return expired.reason?.cause ?? failures.get(expired);
}

export class Ticket implements HeldLock {
  /** 0 until the lock is acquired. */
  token = 0;
  readonly #options: TicketOptions;
  readonly #key: string;
  readonly #lock: string;
  /** Created on demand, because aborting it would delay every hand-over. */
  #lost: AbortController | undefined;
  #isReleased = false;
  #isWithdrawn = false;
  /** The version with which the queue key was created. */
  #ticket = 0;
  #after = 0;
  #next: Waiter | undefined;
  /** The last command of `join` or `claim`, which outlives an aborted call. */
  #pending: Promise<unknown> = Promise.resolve();
  #releasing: Promise<void> | undefined;

  constructor(options: TicketOptions) {
    this.#options = options;
    this.#key = TICKET_PREFIX + options.name;
    this.#lock = lockOfTicket(options.name);
  }

  get turn(): Turn {
    return { lock: this.#lock, name: this.#options.name, ticket: this.#ticket, after: this.#after };
  }

  get lost(): AbortSignal {
    const { expired } = this;
    this.#lost ??= new AbortController();
    if (this.#isReleased || expired.aborted) this.#lose();
    else onAbort(expired, this.#lose);
    return this.#lost.signal;
  }

  /** The lease's getter checks the clock, since timers do not fire while the host is suspended. */
  get expired(): AbortSignal {
    return this.#options.lease.lost;
  }

  /** Creates the queue key. Returns false if the cluster has no room for it. */
  async join(signal: AbortSignal): Promise<boolean> {
    const put = { type: 'put', key: this.#key, value: this.#options.owner } as const;
    await this.#attempt([{ ...put, condition: ABSENT }], signal, ({ status, number }) => {
      if (status === 'ok') this.#ticket = number;
    });
    return this.#ticket !== 0;
  }

  /** Accepts a hand-over, or else tries to exchange the queue key for the lock's key. */
  async claim({ token, next }: Due, signal: AbortSignal): Promise<'held' | 'busy' | 'full'> {
    this.#next = next;
    if (token !== 0) {
      this.#checkLease();
      this.token = token;
      return 'held';
    }
    // The lock's key comes before the deletion, whose event would otherwise wake the next waiter.
    const operations: CoordinationOperation[] = [
      { type: 'check', key: this.#key, condition: at(this.#ticket) },
      { type: 'put', key: lockOf(this.#lock), value: this.#options.owner, condition: ABSENT },
      { type: 'delete', key: this.#key },
    ];
    const result = await this.#attempt(operations, signal, ({ status, number, operation }) => {
      if (status === 'ok' || (status === 'conflict' && operation === 0)) this.token = number;
      else if (status === 'conflict') this.#after = number;
    });
    if (this.token !== 0) return 'held';
    return result.status === 'too-many-leases' ? 'full' : 'busy';
  }

  /** Leaves the queue or releases the lock. Retries for as long as the lease lasts. */
  release(): Promise<void> {
    this.#releasing ??= this.#release();
    return this.#releasing;
  }

  /**
   * Releases a ticket whose caller never got the lock, even if the lease is lost. The cluster may
   * keep that lease for another TTL, and a hand-over to it would stall the queue meanwhile.
   * A holder must not do this, because its critical section may need that time to stop.
   */
  withdraw(): Promise<void> {
    this.#isWithdrawn = true;
    return this.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  readonly #lose = (): void => {
    if (this.#lost === undefined) return;
    offAbort(this.expired, this.#lose);
    const cause = causeOfExpiry(this);
    this.#lost.abort(
      new RaftError('RAFT_UNCERTAIN', 'the lock may be held by another owner', { cause }),
    );
  };

  async #release(): Promise<void> {
    this.#isReleased = true;
    this.#lose();
    await this.#pending;
    if (this.#ticket === 0) return;
    const leave = { type: 'delete', key: this.#key } as const;
    let token = this.token;
    if (token === 0) {
      const result = await this.#persist([{ ...leave, condition: at(this.#ticket) }]);
      if (result?.status !== 'conflict' || result.number === 0) return;
      token = result.number;
    }
    const lock = { key: lockOf(this.#lock), condition: at(token) };
    if (this.#next) {
      const { name, owner: value, ticket } = this.#next;
      const result = await this.#persist(
        [
          leave,
          { type: 'put', ...lock, value },
          { type: 'put', key: TICKET_PREFIX + name, value, condition: at(ticket) },
        ],
        leaseOfTicket(name),
      );
      // Otherwise the next waiter has left, or its lease has ended.
      if (result?.status === 'ok') return;
    }
    await this.#persist([leave, { type: 'delete', ...lock }]);
  }

  /** Sends a batch once. `record` sees its result even if `signal` aborts first. */
  async #attempt(
    operations: readonly CoordinationOperation[],
    signal: AbortSignal,
    record: (result: CoordinationResult) => void,
  ): Promise<CoordinationResult> {
    const { lease, execute } = this.#options;
    const command = encodeCommand({ kind: 'batch', operations, lease: lease.id });
    const send = async (): Promise<CoordinationResult> => {
      const result = decodeResult(await execute(command, { signal: undefined }));
      // The cluster has already expired the lease, although this process has not noticed.
      if (result.status === 'no-lease') void lease.release();
      record(result);
      return result;
    };
    const sent = send();
    // If the outcome is unknown, only ending the lease is sure to delete the keys.
    this.#pending = sent.catch((error) => {
      if (isRefusal(error)) return;
      if (!lease.lost.aborted) failures.set(lease.lost, error);
      void lease.release();
    });
    const result = await orAborted(sent, signal);
    this.#checkLease();
    return result;
  }

  #checkLease(): void {
    if (!this.#options.lease.lost.aborted) return;
    throw new RaftError('RAFT_UNCERTAIN', 'the lease ended while waiting for the lock');
  }

  /** Retries a batch until it has a result. Returns `undefined` if it leaves the keys to expire. */
  async #persist(
    operations: readonly CoordinationOperation[],
    attachTo?: number,
  ): Promise<CoordinationResult | undefined> {
    const { lease, execute, clock, random } = this.#options;
    const attached = attachTo !== undefined && { lease: attachTo };
    const command = encodeCommand({ kind: 'batch', operations, ...attached });
    let backoff: Backoff | undefined;
    while (!lease.lost.aborted) {
      const signal = lease.lost;
      try {
        return decodeResult(await orAborted(Promise.resolve(execute(command, { signal })), signal));
      } catch (error) {
        // A client that has lost its grant may still release a lock, but not hand it over.
        if (attachTo !== undefined && isRefusal(error)) return undefined;
        // Repeating is safe, because every batch here has a version condition.
        backoff ??= new Backoff({ ...RETRY, random });
        await sleep(clock, backoff.nextMs(), signal).catch(() => {});
      }
    }
    if (!this.#isWithdrawn) return undefined;
    // The client retries until it reconnects or closes. If it fails, the keys expire with the lease.
    return execute(command, { signal: undefined }).then(decodeResult, () => undefined);
  }
}
