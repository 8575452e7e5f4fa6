import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it } from 'vitest';
import { PriorityWaitQueue } from '../../src/concurrency/codel-queue.ts';
import { ConcurrencyLimiter, type ConcurrencyLimiterOptions, Shaper } from '../../src/index.ts';

type Outcome = 'waiting' | 'running' | 'done' | 'shed' | 'aborted';

/** Calls that the test completes manually. */
function calls(options: ConcurrencyLimiterOptions) {
  const clock = new ManualClock();
  const limiter = new ConcurrencyLimiter({ clock, ...options });
  const start = (priority: 'high' | 'normal' | 'low' = 'normal', signal?: AbortSignal) => {
    const call = { state: 'waiting' as Outcome, end: (_isGood = true) => {} };
    const work = () =>
      new Promise<void>((resolve, reject) => {
        call.state = 'running';
        call.end = (isGood = true) => (isGood ? resolve() : reject(new Error('failed')));
      });
    limiter.run(work, { priority, ...(signal && { signal }) }).then(
      () => {
        call.state = 'done';
      },
      ({ code, name }) => {
        call.state =
          code === 'RATELIMIT_OVERLOADED' ? 'shed' : name === 'AbortError' ? 'aborted' : 'done';
      },
    );
    return call;
  };
  return { clock, limiter, start };
}

/** Lets all promises settle. */
const settle = () => new Promise<void>((resolve) => setImmediate(resolve));

describe('concurrent calls', () => {
  it('never exceed the limit, and queue in order', async () => {
    const { limiter, start } = calls({ limit: 2 });
    const all = [start(), start(), start(), start()];
    await settle();
    expect(all.map(({ state }) => state)).toEqual(['running', 'running', 'waiting', 'waiting']);
    all[0]!.end();
    await settle();
    expect(all.map(({ state }) => state)).toEqual(['done', 'running', 'running', 'waiting']);
    for (const each of all.slice(1)) {
      await settle();
      each.end(false);
    }
    await settle();
    expect(limiter.status()).toMatchObject({ running: 0, waiting: 0 });
  });

  it('wait while the limit is 0, and queued calls go first when it rises', async () => {
    let servers = 0;
    const { clock, start } = calls({ limit: () => servers });
    const all = [start()];
    await settle();
    clock.advance(100);
    await settle();
    expect(all[0]!.state).toBe('shed');
    all.push(start());
    await settle();
    servers = 1;
    all.push(start());
    await settle();
    expect(all.map(({ state }) => state)).toEqual(['shed', 'running', 'waiting']);
  });

  it('follow a limit that changes', async () => {
    let servers = 1;
    const { start } = calls({ limit: () => 2 * servers });
    const all = [start(), start(), start()];
    await settle();
    expect(all.map(({ state }) => state)).toEqual(['running', 'running', 'waiting']);
    servers = 2;
    all.push(start());
    all[0]!.end();
    await settle();
    expect(all.map(({ state }) => state)).toEqual(['done', 'running', 'running', 'running']);
    const refused = new ConcurrencyLimiter({ limit: () => -1 }).run(() => 1);
    await expect(refused).rejects.toThrow(/result of limit\(\) must be an integer/);
  });

  it('an aborted call frees its position in the queue', async () => {
    const { clock, limiter, start } = calls({ limit: 1 });
    const controller = new AbortController();
    const [first, given, next] = [start(), start('normal', controller.signal), start()];
    await settle();
    controller.abort();
    first.end();
    await settle();
    expect([given.state, next.state]).toEqual(['aborted', 'running']);
    next.end();
    await settle();
    expect(limiter.status()).toMatchObject({ running: 0, waiting: 0 });
    expect(clock.pendingTimers).toBe(0);
  });

  it('low priority is shed first, and high priority is served first', async () => {
    const { start } = calls({ limit: 1, maxWaiting: 2 });
    const running = start();
    const [low, normal, high] = [start('low'), start('normal'), start('high')];
    await settle();
    expect([low.state, normal.state, high.state]).toEqual(['shed', 'waiting', 'waiting']);
    running.end();
    await settle();
    expect([normal.state, high.state]).toEqual(['waiting', 'running']);
  });

  it('a burst may wait, but a standing queue has a short timeout', async () => {
    const { clock, start } = calls({ limit: 1, maxWaitMs: 100, targetMs: 5 });
    start();
    const early = start();
    clock.advance(99);
    await settle();
    expect(early.state).toBe('waiting');
    clock.advance(1);
    const late = start();
    await settle();
    expect(early.state).toBe('shed');
    clock.advance(100);
    const later = start();
    clock.advance(5);
    await settle();
    expect([late.state, later.state]).toEqual(['shed', 'waiting']);
  });
});

it('a low-priority backlog does not shorten the timeout of higher priorities', async () => {
  const { clock, start } = calls({ limit: 1, maxWaitMs: 100, targetMs: 5 });
  const running = start();
  for (let i = 0; i < 60; i += 1) {
    start('low');
    clock.advance(2);
  }
  const [low, high] = [start('low'), start('high')];
  clock.advance(50);
  await settle();
  expect([low.state, high.state]).toEqual(['shed', 'waiting']);
  running.end();
  await settle();
  expect(high.state).toBe('running');
});

it('a standing queue is LIFO, and a draining one is FIFO', async () => {
  const { clock, start } = calls({ limit: 1, maxWaitMs: 100, targetMs: 50 });
  const first = start();
  const [oldest, second] = [start(), start()];
  await settle();
  first.end();
  await settle();
  expect([oldest.state, second.state]).toEqual(['running', 'waiting']);
  clock.advance(90);
  const [third, newest] = [start(), start()];
  await settle();
  clock.advance(20);
  oldest.end();
  await settle();
  expect([second.state, third.state, newest.state]).toEqual(['shed', 'waiting', 'running']);
});

describe('an adaptive limit', () => {
  it("converges to the backend's capacity", async () => {
    const { clock, limiter, start } = calls({ limit: 'adaptive', maxWaiting: 0 });
    /** The backend handles 30 concurrent calls. Beyond that, all of them fail. */
    for (let round = 0; round < 400; round += 1) {
      const running = Array.from({ length: limiter.status().limit }, () => start());
      await settle();
      clock.advance(10);
      for (const { end } of running) end(running.length <= 30);
      await settle();
    }
    expect(limiter.status().limit).toBeGreaterThan(24);
    expect(limiter.status().limit).toBeLessThanOrEqual(31);
  });

  it('one incident lowers it by 10%, however many calls fail', async () => {
    const { limiter, start } = calls({ limit: 'adaptive', adaptive: { initial: 100 } });
    const running = Array.from({ length: 100 }, () => start());
    await settle();
    for (const { end } of running) end(false);
    await settle();
    expect(limiter.status().limit).toBe(90);
  });
});

it('an invalid adaptive limit is rejected', () => {
  const adaptive = { min: 10, max: 5 };
  expect(() => new ConcurrencyLimiter({ limit: 'adaptive', adaptive })).toThrow(
    'min must be at most',
  );
  expect(() => new ConcurrencyLimiter({ limit: 5, adaptive: { max: 9 } })).toThrow("'adaptive'");
});

describe('a shaper', () => {
  it('releases callers evenly, and a cancelled caller uses no turn', async () => {
    const clock = new ManualClock();
    const shaper = new Shaper({ limit: 10, per: 'second', clock });
    const controller = new AbortController();
    const through: string[] = [];
    const take = (name: string, signal?: AbortSignal) =>
      void shaper.turn(signal && { signal }).then(
        () => through.push(`${name} at ${clock.monotonic()}`),
        () => through.push(`${name} left`),
      );
    const startMs = clock.monotonic();
    take('a');
    take('b');
    take('c', controller.signal);
    take('d');
    await settle();
    controller.abort();
    for (let i = 0; i < 40; i += 1) {
      clock.advance(10);
      await settle();
    }
    expect(through).toEqual([
      `a at ${startMs}`,
      'c left',
      `b at ${startMs + 100}`,
      `d at ${startMs + 200}`,
    ]);
    expect(clock.pendingTimers).toBe(0);
  });

  it('releases no burst after an event-loop stall', async () => {
    let busyMs = 0;
    const manual = new ManualClock();
    const clock = {
      now: () => manual.now(),
      monotonic: () => manual.monotonic() + busyMs,
      setTimer: (delayMs: number, fire: () => void) => manual.setTimer(delayMs, fire),
    };
    const shaper = new Shaper({ limit: 5, per: 'second', clock });
    let through = 0;
    for (let i = 0; i < 20; i += 1) void shaper.turn().then(() => (through += 1));
    await settle();
    busyMs = 2_000;
    manual.advance(200);
    await settle();
    expect(through).toBe(2);
    for (let i = 0; i < 100; i += 1) {
      manual.advance(10);
      await settle();
    }
    expect(through).toBe(7);
  });

  it('rejects when the queue is full', async () => {
    const shaper = new Shaper({ limit: 1, per: 'hour', maxWaiting: 0, clock: new ManualClock() });
    await shaper.turn();
    await expect(shaper.turn()).rejects.toMatchObject({ code: 'RATELIMIT_OVERLOADED' });
  });
});

it('cancelling a long queue from its end takes linear time and leaves no timer', async () => {
  const clock = new ManualClock();
  const limiter = new ConcurrencyLimiter({ limit: () => 0, clock });
  const shaper = new Shaper({ limit: 1, per: 'hour', clock });
  await shaper.turn();
  const cancel = new AbortController();
  const calls = [
    limiter.run(() => 1, { signal: cancel.signal }),
    shaper.turn({ signal: cancel.signal }),
  ];
  cancel.abort();
  await Promise.allSettled(calls);
  expect(clock.pendingTimers).toBe(0);

  // With a search for each waiter, this would take minutes.
  const queue = new PriorityWaitQueue<number>({ maxWaiting: 200_000, maxWaitMs: 1, targetMs: 1 });
  for (let i = 0; i < 200_000; i += 1) queue.join(i, 'normal', 0);
  for (let i = 199_999; i > 0; i -= 1) if (i !== 7) queue.leave(i);
  expect(queue.expired(1)).toEqual([0, 7]);
});
