/** Two counts that stand for memory. Unlike the size of the heap, they are the same in every run. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Reader } from '@ds/storage';
import type { MemoryStore } from '@ds/storage/memory';
import { onTestFinished } from 'vitest';

// A function that waits for an optimizing compiler keeps its closure reachable, and on a busy machine
// that can be a closed client with all of its maps.
setFlagsFromString('--no-maglev --no-turbofan');
setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

/** Returns the number of bytes that have been read from `stores` since this call. */
export function countReadBytes(stores: Iterable<MemoryStore>): () => number {
  let bytes = 0;
  function observe<Source extends Reader>(source: Source): Source {
    const get = source.get.bind(source);
    const range = source.range.bind(source);
    source.get = (key) => {
      const value = get(key);
      bytes += value?.length ?? 0;
      return value;
    };
    source.range = (bounds) => {
      const entries = range(bounds);
      const iterate = entries[Symbol.iterator].bind(entries);
      return Object.assign(entries, {
        *[Symbol.iterator]() {
          for (const entry of { [Symbol.iterator]: iterate }) {
            bytes += entry.key.length + entry.value.length;
            yield entry;
          }
        },
      });
    };
    return source;
  }

  for (const store of stores) {
    const snapshot = store.snapshot.bind(store);
    observe(store).snapshot = () => observe(snapshot());
  }
  return () => bytes;
}

/** Returns the number of entries in the reachable maps and sets that have been added to since this call. */
export function countEntries(): () => Promise<number> {
  const seen = new WeakSet<object>();
  const collections: WeakRef<{ readonly size: number }>[] = [];
  function observe(prototype: object, name: string): void {
    const original = Reflect.get(prototype, name);
    Reflect.set(prototype, name, function (this: Set<unknown>, ...given: unknown[]) {
      if (!seen.has(this)) collections.push(new WeakRef(this));
      seen.add(this);
      return original.apply(this, given);
    });
    onTestFinished(() => void Reflect.set(prototype, name, original));
  }

  for (const name of ['set', 'getOrInsert', 'getOrInsertComputed']) observe(Map.prototype, name);
  observe(Set.prototype, 'add');
  return async () => {
    // A `WeakRef` keeps its target until the end of the turn in which it was last used.
    await new Promise((resolve) => setImmediate(resolve));
    collectGarbage();
    return collections.reduce((sum, each) => sum + (each.deref()?.size ?? 0), 0);
  };
}
