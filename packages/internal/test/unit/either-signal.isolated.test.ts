import { getEventListeners } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { eitherSignal, orAborted } from '../../src/index.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;
/** Collects garbage before each attempt of `expect.poll`. */
const afterCollection = <T>(read: () => T) =>
  expect.poll(
    () => {
      collectGarbage();
      return read();
    },
    { timeout: 60_000 },
  );

it.each([0, 1])('aborts with the reason of the first source to abort (%i)', (first) => {
  const both = [new AbortController(), new AbortController()] as const;
  const either = eitherSignal(both[0].signal, both[1].signal);
  expect(either.aborted).toBe(false);
  both[first]!.abort(first);
  expect(getEventListeners(both[1 - first]!.signal, 'abort')).toEqual([]);
  both[1 - first]!.abort('later');
  expect(either.reason).toBe(first);
});

it('is aborted from the start if a source is', () => {
  expect(eitherSignal(new AbortController().signal, AbortSignal.abort(7)).reason).toBe(7);
});

it('is cached per pair of sources', () => {
  const [one, other, third] = [0, 1, 2].map(() => new AbortController().signal);
  expect(eitherSignal(one, other!)).toBe(eitherSignal(one, other!));
  expect(eitherSignal(one, third!)).not.toBe(eitherSignal(one, other!));
  expect(eitherSignal(undefined, other!)).toBe(other);
});

it('keeps a timeout source alive across garbage collection', async () => {
  const either = eitherSignal(AbortSignal.timeout(300), new AbortController().signal);
  await afterCollection(() => either.reason?.name).toBe('TimeoutError');
});

it('leaves no listener on a long-lived source', async () => {
  const { signal } = new AbortController();
  for (let i = 0; i < 1_000; i += 1) eitherSignal(new AbortController().signal, signal);
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  await afterCollection(() => getEventListeners(signal, 'abort')).toEqual([]);
});

it('stops listening to a timeout source once the combined signal is unused', async () => {
  const [timeout, { signal }] = [AbortSignal.timeout(600_000), new AbortController()];
  await orAborted(Promise.resolve(), eitherSignal(timeout, signal));
  await afterCollection(() => getEventListeners(timeout, 'abort')).toEqual([]);
});

it('still calls a listener that is the only reference to the combined signal', async () => {
  const [one, other] = [new AbortController(), new AbortController()];
  let isCalled = false;
  eitherSignal(one.signal, other.signal).addEventListener('abort', () => (isCalled = true));
  const unused = new WeakRef(eitherSignal(other.signal, one.signal));
  await afterCollection(() => unused.deref() === undefined).toBe(true);
  one.abort();
  expect(isCalled).toBe(true);
});
