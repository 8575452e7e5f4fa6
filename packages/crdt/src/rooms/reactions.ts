/**
 * Tells the calls that `onChange` or a handler of `follow` makes from the application's other calls.
 * Such a callback reacts to a document that existed, so its `change` must not create the room again
 * after a deletion. Any other `change` must, even while the callback is running.
 *
 * Without `AsyncLocalStorage`, the tracking ends at the callback's first `await`.
 */
import { builtinModule, isWorkerd } from '@ds/internal';

interface Reaction {
  /** Undefined once the callback has settled, or has deleted the room itself. */
  room: string | undefined;
}

interface Storage {
  run(reaction: Reaction, callback: () => unknown): unknown;
  getStore(): Reaction | undefined;
  disable(): void;
}

export class Reactions {
  readonly #storage: Storage | undefined;
  #synchronous: Reaction | undefined;
  #running = 0;

  constructor() {
    const hooks = builtinModule<{ AsyncLocalStorage: new () => Storage }>('node:async_hooks');
    // The storage of workerd cannot be disabled.
    this.#storage = hooks && !isWorkerd() ? new hooks.AsyncLocalStorage() : undefined;
  }

  /** Returns the caller's reaction to a change of `room`, if it is part of one. */
  to(room: string): Reaction | undefined {
    const reaction = this.#synchronous ?? this.#storage?.getStore();
    return reaction?.room === room ? reaction : undefined;
  }

  async run(room: string, callback: () => unknown): Promise<void> {
    const reaction: Reaction = { room };
    this.#running += 1;
    try {
      await this.#call(reaction, callback);
    } finally {
      reaction.room = undefined;
      this.#running -= 1;
      // Before Node 24, an enabled storage slows down every promise of the process.
      if (this.#running === 0) this.#storage?.disable();
    }
  }

  #call(reaction: Reaction, callback: () => unknown): unknown {
    this.#synchronous = reaction;
    try {
      return this.#storage ? this.#storage.run(reaction, callback) : callback();
    } finally {
      this.#synchronous = undefined;
    }
  }
}
