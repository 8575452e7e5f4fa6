/**
 * Tracks the delivered and pending changes of one prefix watch.
 *
 * Pending changes are coalesced per key, so a slow consumer costs O(keys) memory. After a snapshot
 * is installed, the watcher diffs the delivered versions against the new state.
 */
import { KeyedQueue, offAbort, onAbort } from '@ds/internal';
import type { CoordinationEvent, CoordinationMachine } from '@ds/raft/coordination';
import type { Change } from '../../interfaces/cluster.ts';
import { decodeValue, keyOf, nameOf } from './value-format.ts';

export class Watcher {
  readonly #machine: CoordinationMachine;
  readonly #prefix: string;
  readonly #decode: (value: Uint8Array) => unknown;
  /** The last delivered version of each live key. */
  readonly #delivered = new Map<string, number>();
  readonly #pending = new KeyedQueue<string, Change>();
  readonly #unsubscribe: () => void;
  /** Changes up to this version were covered by the last resync. */
  #seen = 0;
  #wake: (() => void) | undefined;

  /** @param decode converts stored bytes to the value of a change */
  constructor(
    machine: CoordinationMachine,
    prefix: string,
    decode: (value: Uint8Array) => unknown = decodeValue,
  ) {
    this.#machine = machine;
    this.#prefix = keyOf(prefix);
    this.#decode = decode;
    // Resync before subscribing: it throws during a restore, and must not leak a subscription.
    this.#resync();
    this.#unsubscribe = machine.watch((event) => this.#onEvent(event), this.#prefix);
  }

  /** Dequeues the next pending change, if any. */
  next(): Change | undefined {
    const next = this.#pending.first;
    if (next === undefined) return undefined;
    this.#pending.delete(next.key);
    if (next.value === undefined) this.#delivered.delete(next.key);
    else this.#delivered.set(next.key, next.version);
    return next;
  }

  /** Waits until a change may be pending or `signal` aborts. Supports one waiter at a time. */
  async changed(signal: AbortSignal): Promise<void> {
    if (signal.aborted || this.#pending.size > 0) return;
    const wake = (): void => this.#wake?.();
    onAbort(signal, wake);
    await new Promise<void>((resolve) => (this.#wake = resolve));
    offAbort(signal, wake);
  }

  async *changes(signal: AbortSignal): AsyncGenerator<Change> {
    try {
      for (;;) {
        signal.throwIfAborted();
        const next = this.next();
        if (next === undefined) await this.changed(signal);
        else yield next;
      }
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#unsubscribe();
  }

  #onEvent(event: CoordinationEvent): void {
    if (event.type === 'reset') {
      this.#resync();
      return;
    }
    const isPut = event.type === 'put';
    const { version } = isPut ? event.record : event;
    // A resync can observe a change shortly before its event is emitted.
    if (version <= this.#seen) return;
    const value = isPut ? this.#decode(event.record.value) : undefined;
    this.#enqueue({ key: nameOf(event.key), value, version });
  }

  #resync(): void {
    const snapshot = this.#machine.snapshot();
    try {
      const gone = new Set([...this.#delivered.keys(), ...this.#pending.keys()]);
      for (const [bytes, { value, version }] of snapshot.entries(this.#prefix)) {
        const key = nameOf(bytes);
        gone.delete(key);
        this.#enqueue({ key, value: this.#decode(value), version });
      }
      this.#seen = snapshot.index;
      for (const key of gone) this.#enqueue({ key, value: undefined, version: this.#seen });
    } finally {
      snapshot.release();
    }
  }

  #enqueue(change: Change): void {
    // Move the key to the end of the queue, to keep changes in commit order.
    this.#pending.delete(change.key);
    const delivered = this.#delivered.get(change.key);
    // Skip duplicates, and keys that were created and deleted before delivery.
    if (change.value === undefined ? delivered !== undefined : delivered !== change.version) {
      this.#pending.push(change.key, change);
    }
    this.#wake?.();
  }
}
