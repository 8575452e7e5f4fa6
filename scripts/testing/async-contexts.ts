// Before Node 24, an `AsyncLocalStorage` that has run once hooks every promise of its process until
// it is disabled. In a shared worker, one test file would slow down all later ones.
import { AsyncLocalStorage } from 'node:async_hooks';

const used = new Set<AsyncLocalStorage<unknown>>();
const { run } = AsyncLocalStorage.prototype;

AsyncLocalStorage.prototype.run = function (this: AsyncLocalStorage<unknown>, ...args: unknown[]) {
  used.add(this);
  return Reflect.apply(run, this, args);
};

/** Disables every storage that has run. Its next `run` enables it again. */
export function disableAsyncContexts(): void {
  for (const storage of used) storage.disable();
  used.clear();
}
