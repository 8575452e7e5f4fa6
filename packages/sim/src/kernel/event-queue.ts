/**
 * Min-heap of future events, ordered by virtual time and then by scheduling order.
 *
 * Protocols cancel most of their timers, so cancellation is lazy: a cancelled event stays until it
 * reaches the top, or until cancelled events are the majority and the heap is rebuilt. Cost:
 * amortized O(log n) per event.
 */
import type { Timer } from '@ds/clock';

/** One incarnation of a node, from boot to crash. Its events are discarded when it ends. */
export interface Owner {
  readonly alive: boolean;
  readonly machine: EventHost;
}

/**
 * The machine on which an event runs. A paused machine holds its events until it resumes, and a
 * slow one queues them.
 */
export interface EventHost {
  readonly id: string;
  readonly index: number;
  readonly paused: boolean;
  readonly held: SimEvent[];
  /** Processing time per event; 0 at normal speed. */
  readonly eventMs: number;
  /** Time at which the machine will have processed all queued events. */
  freeAtMs: number;
}

export type EventKind = 'timer' | 'message' | 'drain' | 'sync' | 'peer' | 'network' | 'world';

export class SimEvent implements Timer {
  readonly kind: EventKind;
  readonly at: number;
  readonly order: number;
  /** The incarnation that owns the event. The event is discarded if that incarnation has ended. */
  readonly owner: Owner | undefined;
  /** The machine that runs the event. The event is held while that machine is paused. */
  readonly machine: EventHost | undefined;
  readonly fire: () => unknown;
  /** Whether the event has already waited in a slow machine's queue. */
  waited = false;
  readonly #queue: EventQueue;
  #pending = true;

  constructor(
    queue: EventQueue,
    kind: EventKind,
    at: number,
    order: number,
    owner: Owner | undefined,
    machine: EventHost | undefined,
    fire: () => unknown,
  ) {
    this.#queue = queue;
    this.kind = kind;
    this.at = at;
    this.order = order;
    this.owner = owner;
    this.machine = machine;
    this.fire = fire;
  }

  /** Neither fired nor cancelled. */
  get pending(): boolean {
    return this.#pending;
  }

  cancel(): void {
    if (!this.#pending) return;
    this.#pending = false;
    this.#queue.noteCancelled();
  }

  /** Marks the event as no longer pending, because it is firing or being discarded. */
  settle(): void {
    this.#pending = false;
  }
}

export class EventQueue {
  #heap: SimEvent[] = [];
  #cancelled = 0;

  push(event: SimEvent): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent]!;
      if (above.at < event.at || (above.at === event.at && above.order < event.order)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  /** Returns the next pending event without removing it. */
  peek(): SimEvent | undefined {
    let next = this.#heap[0];
    while (next !== undefined && !next.pending) {
      this.pop();
      this.#cancelled -= 1;
      next = this.#heap[0];
    }
    return next;
  }

  /** Removes the first event. Call {@link peek} first. */
  pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    const size = heap.length;
    if (size === 0) return;
    let at = 0;
    for (let child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && before(heap[child + 1]!, heap[child]!)) child += 1;
      if (before(last, heap[child]!)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
  }

  /** Yields all pending events in no particular order. */
  *pending(): Iterable<SimEvent> {
    for (const event of this.#heap) if (event.pending) yield event;
  }

  clear(): void {
    this.#heap = [];
    this.#cancelled = 0;
  }

  noteCancelled(): void {
    this.#cancelled += 1;
    if (this.#cancelled < 64 || this.#cancelled * 2 < this.#heap.length) return;
    const kept = this.#heap.filter((event) => event.pending);
    this.clear();
    for (const event of kept) this.push(event);
  }
}

function before(a: SimEvent, b: SimEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
