import { getEventListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { Bulkhead } from '../../src/index.ts';

interface Call {
  readonly end: () => void;
  readonly result: Promise<number>;
}

/** Calls that the test completes manually, and that record their start order. */
function callsThrough(bulkhead: Bulkhead): {
  call: (signal?: AbortSignal) => Call;
  begun: number[];
} {
  const begun: number[] = [];
  let count = 0;
  const call = (signal?: AbortSignal): Call => {
    const id = ++count;
    let end = (): void => {};
    const ended = new Promise<void>((resolve) => (end = resolve));
    const work = async (): Promise<number> => {
      begun.push(id);
      await ended;
      return id;
    };
    return { end, result: bulkhead.run(work, { signal }) };
  };
  return { call, begun };
}

describe('a bulkhead', () => {
  it('runs up to maxConcurrent, queues up to maxQueue, and rejects the rest immediately', async () => {
    const bulkhead = new Bulkhead({ maxConcurrent: 2, maxQueue: 1 });
    const { call, begun } = callsThrough(bulkhead);
    const calls = [call(), call(), call()];
    await expect(call().result).rejects.toMatchObject({ code: 'RESILIENCE_FULL' });
    expect(begun).toEqual([1, 2]);
    expect(bulkhead.status()).toEqual({ running: 2, waiting: 1 });
    calls[1]?.end();
    await calls[1]?.result;
    expect(bulkhead.status()).toEqual({ running: 2, waiting: 0 });
    for (const each of calls) each.end();
    expect(await Promise.all(calls.map((each) => each.result))).toEqual([1, 2, 3]);
    expect(bulkhead.status()).toEqual({ running: 0, waiting: 0 });
  });

  // An aborted call that kept its slot would starve the queue.
  it('removes a cancelled caller from the queue, and serves the others in order', async () => {
    const bulkhead = new Bulkhead({ maxConcurrent: 1, maxQueue: 3 });
    const { call, begun } = callsThrough(bulkhead);
    const gone = new AbortController();
    const [first, second, third] = [call(), call(gone.signal), call()];
    gone.abort('cancelled');
    await expect(second.result).rejects.toBe('cancelled');
    const fourth = call();
    for (const each of [first, third, fourth]) {
      each.end();
      await each.result;
    }
    expect(begun).toEqual([1, 3, 4]);
    expect(bulkhead.status()).toEqual({ running: 0, waiting: 0 });
  });

  it('leaves no listener behind', async () => {
    const { call } = callsThrough(new Bulkhead({ maxConcurrent: 1, maxQueue: 3 }));
    const { signal } = new AbortController();
    const calls = [call(signal), call(signal), call(signal)];
    for (const each of calls) {
      each.end();
      await each.result;
    }
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('releases the slot of an operation that throws synchronously', async () => {
    const bulkhead = new Bulkhead({ maxConcurrent: 1 });
    for (let i = 0; i < 3; i += 1) {
      const throwing = bulkhead.run(() => {
        throw new Error('sick');
      });
      await expect(throwing).rejects.toThrow('sick');
    }
    expect(await bulkhead.run(() => 'fine')).toBe('fine');
  });
});
