/**
 * Tracks on behalf of which load the running code was called, so that deadlocks can be detected.
 *
 * It uses an `AsyncLocalStorage`. A host without one tracks only the synchronous part of a loader.
 *
 * Before Node 24, an enabled storage hooks every promise of the process, which triples the cost of
 * an `await`. So it is disabled while the caches only have hits, and the next load enables it again.
 */
import { builtinModule } from '@ds/internal';
import type { LoadNode } from './load.ts';

interface Storage {
  run<A, R>(load: LoadNode, work: (argument: A) => R, argument: A): R;
  getStore(): LoadNode | undefined;
  /** Absent where the storage needs no hooks. There, `disable` is useless, or throws. */
  readonly enabled?: boolean;
  disable?(): void;
}

/** Disabling and enabling the hooks costs about as much as they add to this many hits. */
const HITS_BEFORE_DISABLING = 16;

const storage = /* @__PURE__ */ createStorage();
/** Counts the loads of all caches. */
let unsettledLoads = 0;
let hitsUntilDisabling = 0;

export function currentLoad(): LoadNode | undefined {
  return storage.getStore();
}

/** Calls `work` on behalf of `load`. Call {@link noteLoadSettled} once for each such call. */
export function runAsLoad<L extends { readonly node: LoadNode }, R>(
  load: L,
  work: (load: L) => R,
): R {
  unsettledLoads += 1;
  hitsUntilDisabling = 0;
  return storage.run(load.node, work, load);
}

export function noteLoadSettled(): void {
  unsettledLoads -= 1;
  if (unsettledLoads === 0) hitsUntilDisabling = HITS_BEFORE_DISABLING;
}

export function noteHit(): void {
  if (hitsUntilDisabling === 0) return;
  hitsUntilDisabling -= 1;
  if (hitsUntilDisabling === 0 && storage.enabled) storage.disable?.();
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
