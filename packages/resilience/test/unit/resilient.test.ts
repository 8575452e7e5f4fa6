import { getEventListeners } from 'node:events';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it } from 'vitest';
import {
  type Attempt,
  Backoff,
  CircuitBreaker,
  hedge,
  type ResilientOptions,
  resilient,
  retry,
} from '../../src/index.ts';

const steady = { initialMs: 10, jitter: 'none' } as const;

function onClock(options: ResilientOptions = {}) {
  const clock = new ManualClock();
  return { clock, call: resilient({ clock, timeoutMs: 100, backoff: steady, ...options }) };
}

const hang = (): Promise<never> => new Promise(() => {});

describe('a resilient call', () => {
  it('times out even if the operation never settles', async () => {
    const { clock, call } = onClock();
    const answer = expect(call(hang)).rejects.toMatchObject({ name: 'TimeoutError' });
    await clock.run(100);
    await answer;
    expect(clock.pendingTimers).toBe(0);
  });

  it("adds one listener to a shared signal, avoiding Node's leak warning", async () => {
    const { call } = onClock();
    const { signal } = new AbortController();
    const ends: (() => void)[] = [];
    const work = (): Promise<void> => new Promise((resolve) => ends.push(resolve));
    const all = Promise.all(Array.from({ length: 50 }, () => call(work, { signal })));
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    for (const end of ends) end();
    await all;
    expect(getEventListeners(signal, 'abort')).toHaveLength(0);
  });

  it('retries after a failure and after a timeout, and counts both', async () => {
    const { clock, call } = onClock({ attempts: 3 });
    const answer = call(({ attempt }) => {
      if (attempt === 1) throw new Error('sick');
      return attempt === 2 ? hang() : `attempt ${attempt}`;
    });
    await clock.run(200);
    expect(await answer).toBe('attempt 3');
    expect(call.breaker?.status()).toMatchObject({ calls: 3, failures: 2 });
  });

  it("stops retrying when the breaker opens, and rejects with the operation's error", async () => {
    const { clock, call } = onClock({ attempts: 9, breaker: { minimumCalls: 2 } });
    let calls = 0;
    const answer = call(() => Promise.reject(new Error(`sick ${++calls}`)));
    const failed = expect(answer).rejects.toThrow('sick 2');
    await clock.run(1_000);
    await failed;
    await expect(call(() => 'fine')).rejects.toMatchObject({ code: 'RESILIENCE_OPEN' });
  });

  it('does not multiply the load when everything fails', async () => {
    const { clock, call } = onClock({ attempts: 3, breaker: false });
    let calls = 0;
    const failing = Array.from({ length: 100 }, () =>
      call(() => Promise.reject(new Error(`sick ${++calls}`))).catch(() => {}),
    );
    await clock.run(1_000);
    await Promise.all(failing);
    expect(calls).toBeGreaterThan(100);
    expect(calls).toBeLessThanOrEqual(100 + 10 + 10);
  });

  it('keeps the slot of a timed-out operation, and does not count a full bulkhead as a failure', async () => {
    const { clock, call } = onClock({ maxConcurrent: 1, breaker: { minimumCalls: 2 } });
    const late = expect(call(hang)).rejects.toMatchObject({ name: 'TimeoutError' });
    await clock.run(100);
    await late;
    for (let i = 0; i < 5; i += 1) {
      await expect(call(() => 'fine')).rejects.toMatchObject({ code: 'RESILIENCE_FULL' });
    }
    expect(call.breaker?.status()).toMatchObject({ state: 'closed', calls: 1, failures: 1 });
  });

  it('uses the fallback after a failure, but not after cancellation', async () => {
    const { call } = onClock();
    const sick = (): Promise<string> => Promise.reject(new Error('sick'));
    expect(await call(sick, { fallback: (error) => (error as Error).message.length })).toBe(4);
    const given = { signal: AbortSignal.abort('enough'), fallback: () => 'never' };
    await expect(call(sick, given)).rejects.toBe('enough');
    expect(call.breaker?.status()).toMatchObject({ failures: 1 });
  });

  it('uses the breaker it is given, also one of another copy of the package', async () => {
    const breaker = new CircuitBreaker();
    const copy = { admit: () => 1, run: () => breaker.run(() => 'from the copy') };
    expect(await resilient({ breaker: copy as never })(() => 'not asked')).toBe('from the copy');
  });

  it('rejects invalid options on creation, not at the first failure', () => {
    expect(() => resilient({ backoff: new Backoff() as never })).toThrow('instance of Backoff');
    expect(() => resilient(Promise.resolve({}) as never)).toThrow('await it');
    expect(() => resilient({ backoff: { initialMs: -1 } })).toThrow(RangeError);
    expect(() => resilient({ maxQueue: 5 })).toThrow('maxConcurrent');
  });
});

describe('a slow service', () => {
  it.each([
    ['stays closed if it is healthy', 30, 'closed'],
    ['opens if it hangs', 10_000, 'open'],
  ])('behind a long queue: the breaker %s', async (_, latencyMs, state) => {
    const { clock, call } = onClock({ maxConcurrent: 2, maxQueue: 100 });
    const calls: Promise<unknown>[] = [];
    for (let i = 0; i < 200; i += 1) {
      calls.push(call(({ signal }) => sleep(clock, latencyMs, signal)).catch(() => {}));
      await clock.run(3);
    }
    await clock.run(200);
    await Promise.all(calls);
    expect(call.breaker?.state).toBe(state);
  });

  it('closes the breaker with one trial that takes longer than openMs', async () => {
    const { clock, call } = onClock({ breaker: { openMs: 10 } });
    call.breaker?.open();
    await clock.run(10);
    const trial = call(() => sleep(clock, 90));
    await clock.run(50);
    await expect(call(hang)).rejects.toMatchObject({ code: 'RESILIENCE_OPEN' });
    await clock.run(50);
    await trial;
    expect(call.breaker?.state).toBe('closed');
  });

  it('closes a plain breaker with a trial that was superseded', () => {
    const clock = new ManualClock();
    const breaker = new CircuitBreaker({ clock, openMs: 10 });
    breaker.open();
    clock.advance(10);
    const slow = breaker.admit();
    clock.advance(10);
    breaker.admit();
    breaker.report(slow, 'success');
    expect(breaker.state).toBe('closed');
  });
});

describe("the caller's signal still reaches a streaming result", () => {
  const open = ({ signal }: Attempt) => ({ signal });
  it.each<[string, (signal: AbortSignal) => Promise<{ signal: AbortSignal }>]>([
    ['of resilient', (signal) => resilient({ maxConcurrent: 1 })(open, { signal })],
    ['of retry', (signal) => retry(open, { attempts: 2, signal })],
    ['of hedge', (signal) => hedge(open, { afterMs: 1_000, signal })],
    ['that reads its signal late', (signal) => retry((each) => each, { attempts: 2, signal })],
  ])('%s', async (_, call) => {
    const controller = new AbortController();
    const { signal } = await call(controller.signal);
    expect(signal.aborted).toBe(false);
    controller.abort('enough');
    expect(signal.reason).toBe('enough');
  });
});
