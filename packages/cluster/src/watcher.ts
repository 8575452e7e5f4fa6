/**
 * One watcher's view of the keys with a prefix: what it has been told, and what it has yet to be.
 *
 * Only the latest state of each key waits, so a slow watcher costs no more than the keys do. After
 * the machine was replaced by a snapshot, what was told is compared with what is there.
 */
import { offAbort, onAbort } from '@ds/internal';
import type { CoordinationEvent, CoordinationMachine } from '@ds/raft/coordination';
import type { Change } from './cluster.ts';
import { decodeValue, keyOf, nameOf } from './values.ts';

export class Watching {
  readonly #machine: CoordinationMachine;
  readonly #prefix: string;
  readonly #decode: (value: Uint8Array) => unknown;
  /** The version of each key that was told and is there. */
  readonly #told = new Map<string, number>();
  readonly #waiting = new Map<string, Change>();
  readonly #unsubscribe: () => void;
  /** All up to this version was seen in the keys themselves. */
  #seen = 0;
  #wake: (() => void) | undefined;

  /** @param decode makes a change's value of what the group keeps */
  constructor(
    machine: CoordinationMachine,
    prefix: string,
    decode: (value: Uint8Array) => unknown = decodeValue,
  ) {
    this.#machine = machine;
    this.#prefix = keyOf(prefix);
    this.#decode = decode;
    // First, since it throws while the machine is restored: nothing may stay subscribed then.
    this.#compare();
    this.#unsubscribe = machine.watch((event) => this.#take(event), this.#prefix);
  }

  /** What has to be told next, if anything has. */
  next(): Change | undefined {
    const [next] = this.#waiting.values();
    if (next === undefined) return undefined;
    this.#waiting.delete(next.key);
    if (next.value === undefined) this.#told.delete(next.key);
    else this.#told.set(next.key, next.version);
    return next;
  }

  /** Waits until something may have to be told, or for `signal`. One at a time may wait. */
  async changed(signal: AbortSignal): Promise<void> {
    if (signal.aborted || this.#waiting.size > 0) return;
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

  #take(event: CoordinationEvent): void {
    if (event.type === 'reset') {
      this.#compare();
      return;
    }
    const isPut = event.type === 'put';
    const { version } = isPut ? event.record : event;
    // The keys may show a change a moment before its event comes.
    if (version <= this.#seen) return;
    const value = isPut ? this.#decode(event.record.value) : undefined;
    this.#tell({ key: nameOf(event.key), value, version });
  }

  #compare(): void {
    const snapshot = this.#machine.snapshot();
    try {
      const gone = new Set([...this.#told.keys(), ...this.#waiting.keys()]);
      for (const [bytes, { value, version }] of snapshot.entries(this.#prefix)) {
        const key = nameOf(bytes);
        gone.delete(key);
        this.#tell({ key, value: this.#decode(value), version });
      }
      this.#seen = snapshot.index;
      for (const key of gone) this.#tell({ key, value: undefined, version: this.#seen });
    } finally {
      snapshot.release();
    }
  }

  #tell(change: Change): void {
    // The change comes in its own turn: after all that waited when it happened.
    this.#waiting.delete(change.key);
    const told = this.#told.get(change.key);
    // What came and went unseen is not told at all, and nothing twice.
    if (change.value === undefined ? told !== undefined : told !== change.version) {
      this.#waiting.set(change.key, change);
    }
    this.#wake?.();
  }
}

/** Values whose `return` also ends a `next` that waits: a generator alone would let both wait. */
export function closable<T>(
  begin: (end: AbortSignal) => AsyncGenerator<T>,
): AsyncIterableIterator<T> {
  const end = new AbortController();
  const values = begin(end.signal);
  const done = { done: true, value: undefined } as const;
  return {
    next: () =>
      values.next().catch((error) => {
        if (end.signal.aborted) return done;
        throw error;
      }),
    return: async () => {
      end.abort();
      await values.return(undefined);
      return done;
    },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
