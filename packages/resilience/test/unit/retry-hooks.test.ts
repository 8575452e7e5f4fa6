import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it, vi } from 'vitest';
import {
  type FailedAttempt,
  ResilienceError,
  RetryBudget,
  resilient,
  retry,
} from '../../src/index.ts';

const backoff = { initialMs: 10, jitter: 'none' } as const;
const retryOnResult = ({ status }: Response): boolean => status === 503;

describe('retries', () => {
  it('report every failed attempt, including the last', async () => {
    const clock = new ManualClock();
    const [error, onFailedAttempt] = [new Error('down'), vi.fn()];
    const call = resilient({ clock, backoff, attempts: 2, onFailedAttempt });
    const failed = expect(call(() => Promise.reject(error))).rejects.toBe(error);
    await clock.run(100);
    await failed;
    expect(onFailedAttempt.mock.calls.flat()).toEqual([
      { attempt: 1, error, delayMs: 10 },
      { attempt: 2, error, delayMs: undefined },
    ]);
  });

  it('by result cancel discarded bodies, count as failures and return the last result', async () => {
    const clock = new ManualClock();
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult });
    const responses = [1, 2].map((n) => new Response(`busy ${n}`, { status: 503 }));
    const last = call(({ attempt }) => responses[attempt - 1]!);
    await clock.run(100);
    expect(await (await last).text()).toBe('busy 2');
    expect(responses[0]!.bodyUsed).toBe(true);
    expect(call.breaker?.status().failures).toBe(2);
  });

  it.each([
    ['2', 2_010],
    ['Thu, 01 Jan 1970 00:00:05 GMT', 4_010],
    ['Thu Jan  1 00:00:05 1970', 4_010],
    ['-1', 10],
    ['3600', undefined],
  ])('follow Retry-After: %s', async (value, delayMs) => {
    const clock = new ManualClock({ wallMs: 1_000 });
    const failures: FailedAttempt[] = [];
    const busy = () => new Response(null, { status: 503, headers: { 'Retry-After': value } });
    const hooks = { retryOnResult, onFailedAttempt: (each: FailedAttempt) => failures.push(each) };
    const last = retry(busy, { clock, backoff, attempts: 2, retryAfter: true, ...hooks });
    await clock.run(5_000);
    expect((await last).status).toBe(503);
    expect(failures[0]!.delayMs).toBe(delayMs);
  });

  it.each([
    [{ ratio: 0, capacity: 2 }, 3],
    [new RetryBudget({ ratio: 0, capacity: 1 }), 2],
    [false as const, 15],
  ])('stay within the budget %j', async (budget, calls) => {
    const clock = new ManualClock();
    const fail = vi.fn(() => Promise.reject(new Error('down')));
    const call = resilient({ clock, backoff, attempts: 15, breaker: false, budget });
    const failed = expect(call(fail)).rejects.toThrow('down');
    await clock.run(100_000);
    await failed;
    expect(fail).toHaveBeenCalledTimes(calls);
  });

  it("reject with the operation's error if the breaker opens during the backoff", async () => {
    const clock = new ManualClock();
    const call = resilient({ clock, backoff, attempts: 2 });
    const failed = expect(call(() => Promise.reject(new Error('lost')))).rejects.toThrow('lost');
    await clock.run(5);
    call.breaker?.open();
    await clock.run(100);
    await failed;
  });
});

describe('a result whose retry does not reach the service', () => {
  const busy = (): Response => new Response('busy', { status: 503 });

  it('is returned with its body if the breaker has opened meanwhile', async () => {
    const clock = new ManualClock();
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult });
    const result = call(busy, { fallback: () => new Response('never sent') });
    await clock.run(1);
    while (call.breaker!.state === 'closed') call.breaker!.report(call.breaker!.admit(), 'failure');
    await clock.run(20);
    expect(await (await result).text()).toBe('busy');
  });

  it('is returned with its body if the bulkhead has filled meanwhile', async () => {
    const clock = new ManualClock();
    const limits = { maxConcurrent: 1, maxQueue: 0 };
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult, ...limits });
    const result = call(busy);
    await clock.run(1);
    const other = call(() => sleep(clock, 50).then(() => new Response()));
    await clock.run(100);
    expect(await (await result).text()).toBe('busy');
    await other;
  });

  it('leaves a hook the body that it took, and reads later', async () => {
    const clock = new ManualClock();
    let body: ReadableStream | undefined;
    const onFailedAttempt = ({ result }: FailedAttempt<Response>) => void (body ??= result!.body!);
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult, onFailedAttempt });
    const result = call(busy);
    await clock.run(1);
    expect(await new Response(body).text()).toBe('busy');
    await clock.run(20);
    expect(await (await result).text()).toBe('busy');
  });

  it.each([
    ['is missing', () => undefined],
    ['throws', () => () => expect.unreachable()],
    ['returns the response itself', (response: Response) => () => response],
    ['has no web stream', () => () => ({ body: {} })],
  ])('is returned with its body if its clone() %s', async (_, cloneFor) => {
    const clock = new ManualClock();
    const response = busy();
    Object.assign(response, { clone: cloneFor(response) });
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult });
    const result = call(() => response);
    await clock.run(1);
    while (call.breaker!.state === 'closed') call.breaker!.report(call.breaker!.admit(), 'failure');
    await clock.run(20);
    expect(await (await result).text()).toBe('busy');
  });

  it('has its body cancelled if the call is aborted', async () => {
    const clock = new ManualClock();
    const abort = new AbortController();
    const response = busy();
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult });
    const result = call(() => response, { signal: abort.signal });
    await clock.run(1);
    abort.abort(new Error('stop'));
    await expect(result).rejects.toThrow('stop');
    expect(response.bodyUsed).toBe(true);
  });

  it('is neither returned cancelled nor called unsent if an inner breaker refuses', async () => {
    const clock = new ManualClock();
    const response = busy();
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult });
    const failure = call(({ attempt }) => {
      if (attempt === 1) return response;
      expect(response.bodyUsed).toBe(true);
      throw new ResilienceError('RESILIENCE_OPEN', 'the circuit is open');
    }).catch((error) => error);
    await clock.run(100);
    expect(await failure).not.toBeInstanceOf(ResilienceError);
    expect((await failure).message).toMatch(/discarded for a retry.*the circuit is open/);
    expect(await failure).toMatchObject({ cause: { code: 'RESILIENCE_OPEN' } });
    expect(await failure).not.toHaveProperty('code');
  });

  it.each([
    ['reads a short body to its end', 300, 'ended'],
    ['stops reading an endless body, and cancels it for the retry', Infinity, 'cancelled'],
  ])('%s during the wait', async (_, chunks, outcome) => {
    const clock = new ManualClock();
    let [sent, state] = [0, 'open'];
    const body = new ReadableStream({
      pull(controller) {
        if (++sent < chunks) return controller.enqueue(new Uint8Array(1_000));
        state = 'ended';
        controller.close();
      },
      cancel: () => void (state = 'cancelled'),
    });
    const call = resilient({ clock, backoff, attempts: 2, retryOnResult });
    const result = call(
      ({ attempt }) =>
        new Response(attempt === 1 ? body : 'ok', { status: attempt === 1 ? 503 : 200 }),
    );
    await clock.run(1);
    expect(state).toBe(chunks === Infinity ? 'open' : 'ended');
    await clock.run(20);
    expect(await (await result).text()).toBe('ok');
    expect([state, sent < 1_100]).toEqual([outcome, true]);
  });
});
