import { orAborted } from '@ds/internal';
import { expect, it, vi } from 'vitest';
import type { ReadOptions } from '../../src/interfaces/node.ts';
import { QuerySignals } from '../../src/member/queries/query-signals.ts';
import { settled } from './machine.ts';

it('a query that is answered in time needs no signal of its own', async () => {
  const options = {
    get signal() {
      return expect.unreachable('the signal was created');
    },
  };
  const answer = Uint8Array.of(1);
  expect(await new QuerySignals().run(async () => answer, options)).toBe(answer);
});

it('slow queries run once, and are aborted when all that share a signal have ended', async () => {
  const signals = new QuerySignals();
  const requests = [new AbortController(), new AbortController()];
  const query = vi.fn(({ signal }: ReadOptions) => orAborted(new Promise<never>(() => {}), signal));
  const rejected = vi.fn();
  for (const { signal } of requests)
    signals.run(query, { signal, maxStalenessMs: 5 }).catch(rejected);
  // The signal of an answered request is never aborted, and must not hold up the others.
  await signals.run(async () => Uint8Array.of(1), { signal: new AbortController().signal });

  for (const request of requests) {
    for (let tick = 0; tick < 4; tick += 1) signals.tick();
    await settled();
    expect(rejected).not.toHaveBeenCalled();
    request.abort(new Error('abandoned'));
  }
  signals.tick();
  await settled();

  expect(rejected.mock.calls.join()).toBe('Error: abandoned,Error: abandoned');
  expect(query.mock.calls.map(([options]) => options.maxStalenessMs)).toEqual([5, 5]);
});
