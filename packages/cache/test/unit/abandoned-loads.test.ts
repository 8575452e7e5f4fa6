import { describe, expect, it } from 'vitest';
import { byHand, settled } from './by-hand.ts';
import { create } from './small-cache.ts';

async function abandon() {
  const { cache, clock } = create({ finishAbandonedLoads: true, loadTimeoutMs: 100 });
  const [load, caller] = [byHand<number>(), new AbortController()];
  const fetched = cache.fetch('a', load.work, { signal: caller.signal });
  caller.abort(new Error('cancelled'));
  await expect(fetched).rejects.toThrow('cancelled');
  return { cache, clock, load };
}

describe('with finishAbandonedLoads, a load without callers', () => {
  it('is stored', async () => {
    const { cache, load } = await abandon();
    load.answer(1);
    await settled();
    expect(cache.get('a')).toBe(1);
  });

  it('is joined by the next caller', async () => {
    const { cache, load } = await abandon();
    const next = cache.fetch('a', () => 2);
    load.answer(1);
    expect(await next).toBe(1);
  });

  it('is not stored after a deletion', async () => {
    const { cache, load } = await abandon();
    cache.delete('a');
    load.answer(1);
    await settled();
    expect(cache.size).toBe(0);
  });

  it('is replaced after loadTimeoutMs', async () => {
    const { cache, clock } = await abandon();
    clock.advance(101);
    expect(await cache.fetch('a', () => 2)).toBe(2);
  });
});

it.each([
  [0, undefined],
  [1, 1],
])(
  "a loader's answer to an abort, with %i other callers, is stored as %s",
  async (others, kept) => {
    const { cache } = create({});
    const caller = new AbortController();
    const { signal } = caller;
    const load = () =>
      new Promise<number>((done) => signal.addEventListener('abort', () => done(1)));
    const cancelled = cache.fetch('a', load, { signal });
    const waiting = Array.from({ length: others }, () => cache.fetch('a', load));
    caller.abort('gone');
    await expect(cancelled).rejects.toBe('gone');
    await Promise.all(waiting);
    expect(cache.get('a')).toBe(kept);
  },
);
