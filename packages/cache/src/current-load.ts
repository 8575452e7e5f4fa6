/**
 * Tracks on behalf of which load the running code was called, so that deadlocks can be detected.
 *
 * It uses an `AsyncLocalStorage`. A host without one tracks only the synchronous part of a loader.
 */
import { builtinModule } from '@ds/internal';
import type { LoadNode } from './load.ts';

interface Storage {
  run<A, R>(load: LoadNode, work: (argument: A) => R, argument: A): R;
  getStore(): LoadNode | undefined;
}

const storage = /* @__PURE__ */ createStorage();

export function currentLoad(): LoadNode | undefined {
  return storage.getStore();
}

/** Calls `work` on behalf of `load`. */
export function runAsLoad<L extends { readonly node: LoadNode }, R>(
  load: L,
  work: (load: L) => R,
): R {
  return storage.run(load.node, work, load);
}

function createStorage(): Storage {
  const hooks = builtinModule<{ AsyncLocalStorage: new () => Storage }>('node:async_hooks');
  if (hooks) return new hooks.AsyncLocalStorage();

  let current: LoadNode | undefined;
  return {
    getStore: () => current,
    run: (load, work, argument) => {
      const before = current;
      current = load;
      try {
        return work(argument);
      } finally {
        current = before;
      }
    },
  };
}
