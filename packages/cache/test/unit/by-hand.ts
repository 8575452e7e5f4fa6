/** Asynchronous work that the test settles manually. */
export interface ByHand<V> {
  readonly work: () => Promise<V>;
  answer(value: V): void;
  fail(error: Error): void;
  calls(): number;
}

export function byHand<V>(): ByHand<V> {
  const waiting: { resolve(value: V): void; reject(error: Error): void }[] = [];
  let calls = 0;
  return {
    work: () => {
      calls += 1;
      return new Promise((resolve, reject) => waiting.push({ resolve, reject }));
    },
    answer: (value) => waiting.shift()!.resolve(value),
    fail: (error) => waiting.shift()!.reject(error),
    calls: () => calls,
  };
}

/** Flushes pending promise callbacks. */
export async function settled(): Promise<void> {
  for (let i = 0; i < 50; i += 1) await undefined;
}
