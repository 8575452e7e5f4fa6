import { ManualClock } from '@ds/clock/memory';
import { recordEvents, recordOperations } from '@ds/internal/channels';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { Cache } from '../../src/index.ts';
import { openWriteBehind } from '../../src/write-behind.ts';

it('a shared load is one operation, and a hit is none', async () => {
  const loads = recordOperations('ds:cache:load');
  const cache = new Cache<string, unknown>({ maxEntries: 10 });
  const fetch = () => cache.fetch('a', async () => loads.current()?.facts);
  const facts = { key: 'a', background: false };
  expect([...(await Promise.all([fetch(), fetch()])), await fetch()]).toEqual([
    facts,
    facts,
    facts,
  ]);
  expect(loads.all).toEqual([{ facts, outcome: { failed: false } }]);
});

it('a load that never settles fails its operation at the timeout', async () => {
  const loads = recordOperations('ds:cache:load');
  const clock = new ManualClock();
  const cache = new Cache<string, string>({ maxEntries: 10, loadTimeoutMs: 100, clock });
  const fetched = cache.fetch('a', () => new Promise(() => {}));
  clock.advance(100);
  const error = await fetched.catch((reason: unknown) => reason);
  expect(error).toMatchObject({ code: 'CACHE_LOAD_TIMEOUT' });
  expect(loads.all).toMatchObject([{ outcome: { failed: true, error } }]);
});

it('a write-behind queue publishes a failed write', async () => {
  const failures = recordEvents('ds:cache:write-failed');
  const error = new Error('the database is down');
  const clock = new ManualClock();
  const queue = await openWriteBehind({
    cache: new Cache<string, number>({ maxEntries: 10 }),
    store: new MemoryStore(),
    write: vi.fn<() => Promise<void>>().mockRejectedValueOnce(error).mockResolvedValue(),
    clock,
  });
  await Promise.all([queue.set('a', 1), queue.set('b', 2)]);
  clock.advance(100);
  await new Promise(setImmediate);
  expect(failures).toEqual([{ changes: 2, error }]);
  clock.advance(60_000);
  await queue.close();
});
