/**
 * Tracks which transaction's function is running, to detect a nested `run`.
 *
 * With `AsyncLocalStorage`, looked up at run time, the tracking follows every `await`. Without it,
 * as in browsers, it ends at the function's first `await`.
 */
import { builtinModule } from '@ds/internal';

interface Storage<T> {
  run<A, R>(store: T, callback: (argument: A) => R, argument: A): R;
  getStore(): T | undefined;
  disable(): void;
}

interface AsyncHooks {
  AsyncLocalStorage: new <T>() => Storage<T>;
}

export class Nesting<T> {
  readonly #storage: Storage<T> | undefined;
  #running: T | undefined;

  constructor(followsAwait: boolean) {
    const hooks = builtinModule<AsyncHooks>('node:async_hooks');
    this.#storage = hooks && followsAwait ? new hooks.AsyncLocalStorage() : undefined;
  }

  get current(): T | undefined {
    return this.#running ?? this.#storage?.getStore();
  }

  call<A, R>(scope: T, body: (argument: A) => R, argument: A, isSynchronous: boolean): R {
    const outer = this.#running;
    this.#running = scope;
    try {
      if (isSynchronous || this.#storage === undefined) return body(argument);
      return this.#storage.run(scope, body, argument);
    } finally {
      this.#running = outer;
    }
  }

  /** Removes the promise hooks, which slow down the whole process, until the next `call`. */
  pause(): void {
    this.#storage?.disable();
  }
}
