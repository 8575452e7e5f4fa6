import { orAborted } from '@ds/internal';
import { expect, it, vi } from 'vitest';
import { QuerySignals } from '../../src/member/query-signals.ts';
import type { ReadOptions } from '../../src/node/node.ts';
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

it('a slow query starts again once, and then ends with its own signal', async () => {
  const signals = new QuerySignals();
  const request = new AbortController();
  const query = vi.fn(({ signal }: ReadOptions) => orAborted(new Promise<never>(() => {}), signal));
  const answer = signals.run(query, { signal: request.signal, maxStalenessMs: 5 });

  for (const runs of [1, 2, 2, 2]) {
    signals.tick();
    await settled();
    expect(query).toHaveBeenCalledTimes(runs);
  }
  expect(query.mock.lastCall![0].maxStalenessMs).toBe(5);

  request.abort(new Error('abandoned'));
  await expect(answer).rejects.toThrow('abandoned');
});
