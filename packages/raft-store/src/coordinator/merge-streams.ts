import { eitherSignal } from '@ds/internal';

/**
 * Yields the items of all streams as they arrive, and ends with the first stream that ends or
 * fails. Each is read at most one item ahead, and is stopped through its signal.
 */
export async function* mergeStreams<T>(
  streams: readonly ((signal: AbortSignal) => AsyncIterable<T>)[],
  outer: AbortSignal,
): AsyncGenerator<T> {
  const stop = new AbortController();
  const signal = eitherSignal(stop.signal, outer);
  const iterators = streams.map((open) => open(signal)[Symbol.asyncIterator]());
  const arrived: { iterator: AsyncIterator<T>; step: Promise<IteratorResult<T>> }[] = [];
  let wake = (): void => {};
  const pull = (iterator: AsyncIterator<T>): void => {
    const step = iterator.next();
    const arrive = (): void => {
      arrived.push({ iterator, step });
      wake();
    };
    step.then(arrive, arrive);
  };
  try {
    for (const iterator of iterators) pull(iterator);
    for (;;) {
      if (arrived.length === 0) await new Promise<void>((resolve) => (wake = resolve));
      const { iterator, step } = arrived.shift()!;
      const { done, value } = await step;
      if (done) return;
      yield value;
      pull(iterator);
    }
  } finally {
    stop.abort();
    void Promise.allSettled(iterators.map((iterator) => iterator.return?.()));
  }
}
