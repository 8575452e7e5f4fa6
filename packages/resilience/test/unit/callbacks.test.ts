/** User callbacks that are asynchronous or return invalid results. */
import { MemoryStore } from '@ds/storage/memory';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { IdempotentCalls } from '../../src/idempotency.ts';
import { Backoff, CircuitBreaker, hedge, resilient, retry } from '../../src/index.ts';

const warn = vi.spyOn(console, 'warn');
beforeEach(() => void warn.mockClear().mockImplementation(() => {}));
afterEach(() => void warn.mockReset());

const sick = () => Promise.reject(new Error('sick'));
const backoff = { initialMs: 1, maxMs: 1 };

describe('an async function is rejected up front where a synchronous one is required', () => {
  const later = (async () => false) as never;
  const calls = new IdempotentCalls({ prefix: 'idempotency/', store: new MemoryStore() });
  it.each<[string, () => unknown]>([
    ['retryable', () => resilient({ retryable: later })],
    ['retryable', () => retry(sick, { attempts: 2, retryable: later })],
    ['isFailure', () => new CircuitBreaker({ isFailure: later })],
    ['isUncertain', () => calls.run('a', sick, { isUncertain: later })],
    ['random', () => new Backoff({ random: later })],
  ])('%s', async (name, give) => {
    const given = (async () => give())();
    await expect(given).rejects.toThrow(new RegExp(`${name} must be .*synchronous.*, got an inst`));
  });
});

describe('a returned promise causes a warning instead of silently counting as true', () => {
  // The promise's rejection must be handled too, or it would end the process.
  const later = (): never => Promise.reject(new Error('unseen')) as never;
  const told = (name: string) =>
    expect(warn.mock.calls[0]!.join(' ')).toMatch(
      `${name} must return true or false synchronously`,
    );

  it('of retryable', async () => {
    const tries = vi.fn(sick);
    await expect(retry(tries, { attempts: 2, backoff, retryable: later })).rejects.toThrow('sick');
    expect(tries).toHaveBeenCalledTimes(2);
    told('retryable');
  });

  it('of isFailure', async () => {
    const breaker = new CircuitBreaker({ minimumCalls: 1, isFailure: later });
    await expect(breaker.run(sick)).rejects.toThrow('sick');
    expect(breaker.state).toBe('open');
    told('isFailure');
  });
});

it('onChange may be async: its errors are logged and do not end the process', async () => {
  const breaker = new CircuitBreaker({ onChange: sick });
  breaker.open();
  await vi.waitFor(() => expect(warn).toHaveBeenCalledOnce());
  expect(breaker.state).toBe('open');
});

it('passing a call instead of a function suggests the fix', async () => {
  await expect(retry(sick() as never, { attempts: 2 })).rejects.toThrow('write () => in front');
});

it('errors for out-of-range numbers explain their meaning', async () => {
  expect(() => new CircuitBreaker({ failureRate: 50 })).toThrow(
    'such as 0.5 for half of the calls',
  );
  expect(() => resilient({ attempts: 0 })).toThrow('at least 1, since the first attempt counts');
  const first = 'at least 1, since the first attempt counts too, got 0';
  await expect(retry(sick, { attempts: 0 })).rejects.toThrow(first);
  await expect(hedge(sick, { attempts: 0, afterMs: 1 })).rejects.toThrow(first);
  expect(() => new Backoff({ random: () => 7 }).nextMs()).toThrow('a number from 0 to 1');
});
