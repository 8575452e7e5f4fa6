/**
 * An iterator whose `return` also ends a pending `next`. With a plain generator both would hang.
 */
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
