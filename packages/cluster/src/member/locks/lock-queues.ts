/**
 * A member's in-memory view of the held locks and their queues, maintained from the events of its
 * state machine. It tells local callers and clients when it is their turn; see lock-acquirer.ts.
 *
 * The view may lag behind the leader. It affects only the order of grants, never mutual exclusion.
 *
 * Cost: O(1) per change of a lock or queue key. A change wakes only the next waiter.
 */
import { KeyedQueue, offAbort, onAbort } from '@ds/internal';
import type { CoordinationEvent, CoordinationMachine } from '@ds/raft/coordination';
import { LOCK_PREFIX, lockOfTicket, nameOf, ownerOf, TICKET_PREFIX } from '../keys/value-format.ts';

/** A caller's position in the queue of a lock. */
export interface Turn {
  readonly lock: string;
  /** The caller's queue key without its prefix, or empty if it has none. */
  readonly name: string;
  /** The initial version of that key, or 0 if it has none and needs an empty queue. */
  readonly ticket: number;
  /** The version of the latest holder known to the caller. Older views do not count. */
  readonly after: number;
}

export interface Waiter extends Pick<Turn, 'name' | 'ticket'> {
  readonly owner: string;
}

/** Tells a caller that its turn has come. */
export interface Due {
  /** The token with which the lock was handed to the caller, or 0 if the caller should try it. */
  readonly token: number;
  /** The waiter to which the caller should hand the lock. */
  readonly next?: Waiter | undefined;
}

export class LockQueues {
  readonly #machine: CoordinationMachine;
  readonly #onTurn: () => void;
  readonly #held = new Set<string>();
  /** For each lock with waiters: their queue keys and tickets, oldest first. */
  readonly #queues = new Map<string, KeyedQueue<string, Waiter>>();
  /** Callbacks by queue key. A client that retries may wait more than once for a ticket. */
  readonly #waiters = new Map<string, Set<() => void>>();
  /** Changes up to this version were covered by the last resync. */
  #synced = 0;
  #version = 0;

  /**
   * The subscriptions last as long as the state machine.
   * @param onTurn called when a lock changes its holder or is released, and its first waiter does
   *   not wait on this member
   */
  constructor(machine: CoordinationMachine, onTurn: () => void = () => {}) {
    this.#onTurn = onTurn;
    this.#machine = machine;
    // A restore ends with a reset event.
    if (!machine.isRestoring) this.#resync();
    machine.watch((event) => {
      if (event.type === 'reset') this.#resync();
      else this.#onChange(event, false);
    }, LOCK_PREFIX);
    machine.watch((event) => {
      if (event.type !== 'reset') this.#onChange(event, true);
    }, TICKET_PREFIX);
  }

  /** Whether no lock has a queue. */
  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /** The number of queue keys of a lock. After a hand-over, one of them is the holder's. */
  lengthOf(lock: string): number {
    return this.#queues.get(lock)?.size ?? 0;
  }

  /** Defined if the lock was handed to the caller, or is free and the caller is first in line. */
  due({ lock, name, ticket, after }: Turn): Due | undefined {
    const queue = this.#queues.get(lock);
    const version = queue?.get(name)?.ticket ?? 0;
    if (version > ticket) return { token: version, next: queue?.firstExcept(name) };
    const isFirst = (queue?.first?.ticket ?? 0) === ticket;
    if (!isFirst || this.#version < after || this.#held.has(lock)) return undefined;
    return { token: 0, next: queue?.firstExcept(name) };
  }

  /** Waits until a caller with a ticket is due, or `signal` aborts. */
  async wait(turn: Turn, signal: AbortSignal): Promise<Due | undefined> {
    const due = this.due(turn);
    if (due || signal.aborted || turn.ticket === 0) return due;
    return new Promise((resolve) => {
      const end = this.onDue(turn, (due) => {
        offAbort(signal, end);
        resolve(due);
      });
      onAbort(signal, end);
    });
  }

  /** Calls `listener` once: when a change makes the caller due, or the returned function is called. */
  onDue(turn: Turn, listener: (due: Due | undefined) => void): () => void {
    const waiters = this.#waiters.get(turn.name) ?? new Set();
    const end = (due: Due | undefined): void => {
      if (!waiters.delete(check)) return;
      if (waiters.size === 0) this.#waiters.delete(turn.name);
      listener(due);
    };
    const check = (): void => {
      const due = this.due(turn);
      if (due) end(due);
    };
    this.#waiters.set(turn.name, waiters.add(check));
    return () => end(this.due(turn));
  }

  #onChange(event: Exclude<CoordinationEvent, { type: 'reset' }>, isTicket: boolean): void {
    const isPut = event.type === 'put';
    const { version } = isPut ? event.record : event;
    // A resync can observe a change shortly before its event is emitted.
    if (version <= this.#synced) return;
    this.#version = version;
    const name = nameOf(event.key);
    const lock = isTicket ? lockOfTicket(name) : name;
    if (isTicket && isPut) this.#enqueue(name, version, event.record.value);
    else if (isTicket) this.#dequeue(lock, name);
    else if (isPut) this.#held.add(lock);
    else this.#held.delete(lock);
    const first = this.#queues.get(lock)?.first?.name;
    if (!isTicket && first !== undefined && !this.#waiters.has(first)) this.#onTurn();
    // A hand-over overwrites a queue key, which moves it to the end.
    if (isTicket && isPut) this.#wake(name);
    this.#wake(first);
  }

  #enqueue(name: string, ticket: number, value: Uint8Array): void {
    const lock = lockOfTicket(name);
    const queue = this.#queues.getOrInsertComputed(lock, () => new KeyedQueue());
    queue.push(name, { name, ticket, owner: ownerOf(value) });
  }

  #dequeue(lock: string, name: string): void {
    const queue = this.#queues.get(lock);
    queue?.delete(name);
    if (queue?.size === 0) this.#queues.delete(lock);
  }

  #wake(name: string | undefined): void {
    if (name !== undefined) for (const check of this.#waiters.get(name) ?? []) check();
  }

  #resync(): void {
    const snapshot = this.#machine.snapshot();
    try {
      this.#held.clear();
      this.#queues.clear();
      for (const [key] of snapshot.entries(LOCK_PREFIX)) this.#held.add(nameOf(key));
      const tickets = [...snapshot.entries(TICKET_PREFIX)];
      tickets.sort(([, a], [, b]) => a.version - b.version);
      for (const [key, { version, value }] of tickets) this.#enqueue(nameOf(key), version, value);
      this.#synced = snapshot.index;
      this.#version = snapshot.index;
    } finally {
      snapshot.release();
    }
    for (const name of this.#waiters.keys()) this.#wake(name);
  }
}
