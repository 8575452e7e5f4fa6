import { expect, it } from 'vitest';
import { type RetryAttempt, retry } from '../../src/index.ts';

it('RetryAttempt types the argument of a retried operation', async () => {
  const operation = ({ attempt, signal }: RetryAttempt) => [attempt, signal.aborted];
  expect(await retry(operation, { attempts: 1 })).toEqual([1, false]);
});
