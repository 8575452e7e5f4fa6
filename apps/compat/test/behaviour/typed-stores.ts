/** Probes of the iterators of a typed store, which programs use as they would a generator. */
import type { TypedStore } from '@ds/storage';
import type { Probes } from './observe.ts';

/** It has `take` and the other iterator helpers. */
const ITERATOR_PROTOTYPE: object = Object.getPrototypeOf(Object.getPrototypeOf([].values()));

export async function probeTypedStore(probes: Probes, store: TypedStore<number>): Promise<void> {
  for (const key of ['a', 'b', 'c']) await store.put(key, 1);
  const begin = (): Generator => {
    const iterator = store.range()[Symbol.iterator]() as Generator;
    iterator.next();
    return iterator;
  };
  await probes.result('the rest of an iterator', () => [...begin()]);
  await probes.result('an iterator inherits the helpers', () =>
    Object.prototype.isPrototypeOf.call(ITERATOR_PROTOTYPE, begin()),
  );
  await probes.result('an iterator after return', () => {
    const iterator = begin();
    return [iterator.return(7).value, iterator.next().done];
  });
  await probes.call('throw of an iterator', () => begin().throw(new RangeError('stop')));
  await probes.call('throw of an asynchronous iterator', () =>
    store.range()[Symbol.asyncIterator]().throw!(new RangeError('stop')),
  );
  await store.close();
}
