import { ManualClock } from '@ds/clock/memory';
import { CLUSTER_TRANSACTION } from '@ds/internal';
import { expect, it, vi } from 'vitest';
import { awaitingTime } from '../../src/services/delayed-adds.ts';

/** A queue that records its calls, on a member that cannot tell the time yet. */
function start() {
  const time = { isInDoubt: true };
  const clock = Object.assign(new ManualClock(), { isInDoubt: () => time.isInDoubt });
  const calls: unknown[][] = [];
  const record = async (...given: unknown[]) => void calls.push(given);
  const plain = { add: record, addMany: record, close: () => record('close'), closed: false };
  const queue = awaitingTime<unknown>({ clock } as never, plain as never);
  const poll = async () => {
    clock.advance(20);
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { time, calls, plain, queue, poll };
}

it('adds wait until the time is certain, and keep their order, also with close', async () => {
  const { time, calls, queue, poll } = start();
  void queue.add('first');
  await poll();
  await poll();
  time.isInDoubt = false;
  void queue.add('second');
  void queue.close();
  expect(calls).toEqual([]);
  await poll();
  expect(calls.map(([given]) => given)).toEqual(['first', 'second', 'close']);
});

it('nothing waits while the time is certain, or once the queue is closed', () => {
  const { time, calls, plain, queue } = start();
  time.isInDoubt = false;
  void queue.add('certain');
  void queue.close();
  [time.isInDoubt, plain.closed] = [true, true];
  void queue.add('closed');
  expect(calls.map(([given]) => given)).toEqual(['certain', 'close', 'closed']);
});

it('a held call adds the values that it was given, whatever happens to them next', async () => {
  const { time, calls, queue, poll } = start();
  const [data, options] = [{ n: 1 }, { delayMs: 1, backoff: { baseMs: 1 } }];
  void queue.add(data, options as never);
  void queue.addMany([{ ...options, data }] as never);
  const expected = structuredClone([
    [data, options],
    [[{ ...options, data }], undefined],
  ]);
  [data.n, options.delayMs, options.backoff.baseMs, time.isInDoubt] = [2, 2, 2, false];
  await poll();
  expect(calls).toStrictEqual(expected);
});

it('an invalid value reaches the queue unchanged, which is what rejects it', async () => {
  const { time, calls, queue, poll } = start();
  const given = [new Date(0), 'no list', [null]];
  void queue.add(given[0]);
  for (const jobs of given.slice(1)) void queue.addMany(jobs as never);
  time.isInDoubt = false;
  await poll();
  expect(calls.map(([each]) => each)).toEqual(given);
});

it('a transaction waits for its held add', () => {
  const dependOn = vi.fn();
  const transaction = { [CLUSTER_TRANSACTION]: { tx: { dependOn } } };
  const adding = start().queue.add('job', { transaction } as never);
  expect(dependOn.mock.calls[0]![0]).toBe(adding);
});

it('a queue is wrapped once, and not at all on a client', () => {
  const { queue } = start();
  const { add } = queue;
  expect(awaitingTime({ clock: { isInDoubt: () => true } } as never, queue).add).toBe(add);
  expect(awaitingTime({ clock: {} } as never, { ...queue }).add).toBe(add);
});
