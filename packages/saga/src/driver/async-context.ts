/**
 * Detaches saga code from the `AsyncLocalStorage` context of its caller.
 *
 * Sagas share commits and timers, so a step would otherwise inherit the context (tenant, trace,
 * held locks) of an unrelated request. Node's module is looked up at run time, so that browser
 * bundles do not import it.
 */
import { builtinModule } from '@ds/internal';

interface Resource {
  runInAsyncScope<Result>(work: () => Result): Result;
  emitDestroy(): void;
}

interface AsyncHooks {
  AsyncResource: new (type: string) => Resource;
}

const hooks = builtinModule<AsyncHooks>('node:async_hooks');
const root = hooks && new hooks.AsyncResource('ds:saga');
// Its context stays usable. Without this, Jest would report the resource as an open handle.
root?.emitDestroy();

/** Calls `work` in the context in which this module was loaded, which is normally empty. */
export function detached<Result>(work: () => Result): Result {
  if (!hooks || !root) return work();
  // A fresh resource per call, because `enterWith` in a step would modify a shared one.
  const resource = root.runInAsyncScope(() => new hooks.AsyncResource('ds:saga'));
  try {
    return resource.runInAsyncScope(work);
  } finally {
    resource.emitDestroy();
  }
}
