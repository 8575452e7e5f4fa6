/**
 * A member's in-memory view of the held locks and their queues, maintained from the events of its
 * state machine. It tells local callers and clients when it is their turn; see lock-acquirer.ts.
 *
 * The view may lag behind the leader. It affects only the order of grants, never mutual exclusion.
 *
 * Cost: O(1) per change of a lock or queue key. A change wakes only the head of that lock's queue.
 */
import { offAbort, onAbort } from '@ds/internal';
import type { CoordinationEvent, CoordinationMachine } from '@ds/raft/coordination';
import { KeyedQueue } from './keyed-queue.ts';
import { LOCK_PREFIX, lockOfTicket, nameOf, TICKET_PREFIX } from './values.ts';

/** A caller's position in the queue of a lock. */
export interface Turn {
  readonly lock: string;
  /** The version of the caller's queue key, or 0 if it has none and needs an empty queue. */
  readonly ticket: number;
  /** The version of the latest holder known to the caller. Older views do not count. */
  readonly after: number;
}

export class LockQueues {
  readonly #machine: CoordinationMachine;
  readonly #held = new Set<string>();
  /** For each lock with waiters: their queue keys and tickets, oldest first. */
  readonly #queues = new Map<string, KeyedQueue<string, number>>();
  /** Callbacks by ticket. A client that retries may wait more than once for a ticket. */
  readonly #waiters = new Map<number, Set<() => void>>();
  /** Changes up to this version were covered by the last resync. */
  #synced = 0;
  #version = 0;

  /** The subscriptions last as long as the state machine. */
  constructor(machine: CoordinationMachine) {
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

  /** Whether the lock is free and the caller is first in its queue. */
  isDue({ lock, ticket, after }: Turn): boolean {
    const first = this.#queues.get(lock)?.first ?? 0;
    return first === ticket && this.#version >= after && !this.#held.has(lock);
  }

  /** Waits until a caller with a ticket is due, or `signal` aborts. Returns whether it is due. */
  async wait(turn: Turn, signal: AbortSignal): Promise<boolean> {
    if (this.isDue(turn) || signal.aborted || turn.ticket === 0) return this.isDue(turn);
    const waiters = this.#waiters.get(turn.ticket) ?? new Set();
    this.#waiters.set(turn.ticket, waiters);
    return new Promise((resolve) => {
      const check = (): void => {
        const isDue = this.isDue(turn);
        if (!isDue && !signal.aborted) return;
        offAbort(signal, check);
        waiters.delete(check);
        if (waiters.size === 0) this.#waiters.delete(turn.ticket);
        resolve(isDue);
      };
      waiters.add(check);
      onAbort(signal, check);
    });
  }

  #onChange(event: Exclude<CoordinationEvent, { type: 'reset' }>, isTicket: boolean): void {
    const isPut = event.type === 'put';
    const { version } = isPut ? event.record : event;
    // A resync can observe a change shortly before its event is emitted.
    if (version <= this.#synced) return;
    this.#version = version;
    const name = nameOf(event.key);
    const lock = isTicket ? lockOfTicket(name) : name;
    if (isTicket && isPut) this.#enqueue(name, version);
    else if (isTicket) this.#dequeue(lock, name);
    else if (isPut) this.#held.add(lock);
    else this.#held.delete(lock);
    this.#wakeHead(lock);
  }

  #enqueue(name: string, ticket: number): void {
    const lock = lockOfTicket(name);
    const queue = this.#queues.get(lock) ?? new KeyedQueue();
    queue.push(name, ticket);
    this.#queues.set(lock, queue);
  }

  #dequeue(lock: string, name: string): void {
    const queue = this.#queues.get(lock);
    queue?.delete(name);
    if (queue?.size === 0) this.#queues.delete(lock);
  }

  #wakeHead(lock: string): void {
    const first = this.#queues.get(lock)?.first ?? 0;
    for (const check of this.#waiters.get(first) ?? []) check();
  }

  #resync(): void {
    const snapshot = this.#machine.snapshot();
    try {
      this.#held.clear();
      this.#queues.clear();
      for (const [key] of snapshot.entries(LOCK_PREFIX)) this.#held.add(nameOf(key));
      const tickets = [...snapshot.entries(TICKET_PREFIX)];
      tickets.sort(([, a], [, b]) => a.version - b.version);
      for (const [key, { version }] of tickets) this.#enqueue(nameOf(key), version);
      this.#synced = snapshot.index;
      this.#version = snapshot.index;
    } finally {
      snapshot.release();
    }
    for (const lock of this.#queues.keys()) this.#wakeHead(lock);
  }
}
