import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { IdempotentCalls } from '../../src/idempotency.ts';
import { type RetryAttempt, retry } from '../../src/index.ts';

it('RetryAttempt types the argument of a retried operation', async () => {
  const operation = ({ attempt, signal }: RetryAttempt) => [attempt, signal.aborted];
  expect(await retry(operation, { attempts: 1 })).toEqual([1, false]);
});

it('keepMs still sets the retention of idempotency keys', async () => {
  const clock = new ManualClock();
  const calls = new IdempotentCalls({ store: new MemoryStore(), clock, keepMs: 10 });
  await calls.run('key', () => 'first');
  clock.advance(10);
  expect(await calls.run('key', () => 'second')).toBe('second');
});
