/** The rules of src/next/cache-handler.ts that depend on exact times. test/redis has the others. */
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '@ds/clock';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { OutdatedPages } from '../../src/next/outdated-pages.ts';
import { ServedTags } from '../../src/next/served-tags.ts';
import { nextCacheHandler } from '../../src/next.ts';
import { SharedMap } from './shared-map.ts';

const DATA = { kind: 'FETCH', data: 'old' };
const READ = { kind: 'FETCH' };
const PAGE = { headers: { 'x-next-cache-tags': 'a,bb' } };
const ON_DEMAND = { _requestHeaders: { 'x-prerender-revalidate': 'id' } };

let nowMs = 0;
beforeEach(() => {
  nowMs = 1_000;
  vi.spyOn(Date, 'now').mockImplementation(() => nowMs);
});
afterEach(() => void vi.restoreAllMocks());

function start() {
  const cache = new SharedMap();
  return { cache, Handler: nextCacheHandler(cache.asTiered) };
}

it('data is served only under its own key', async () => {
  const { Handler } = start();
  await new Handler().set('hash', DATA);
  expect((await new Handler().get('hash', READ))?.value).toEqual(DATA);
  expect(await new Handler().get('other', READ)).toBeNull();
});

it('a revalidation deletes the entries of a server whose clock is ahead', async () => {
  const { Handler } = start();
  await new Handler().set('/', PAGE);
  await new Handler().set('hash', DATA, { tags: ['bb'] });
  nowMs -= 500;
  await new Handler().revalidateTag('bb');
  expect([await new Handler().get('/'), await new Handler().get('hash', READ)]).toEqual([
    null,
    null,
  ]);
});

it('one tag that is revalidated in the millisecond of a rendering invalidates it', async () => {
  const { cache, Handler } = start();
  await new Handler().set('/', PAGE);
  await cache.setMax('next1:tag:bb', nowMs - 1);
  expect(await new Handler().get('/')).not.toBeNull();
  await cache.setMax('next1:tag:bb', nowMs);
  expect(await new Handler().get('/')).toBeNull();
});

it('data is invalid under a revalidated tag that only its reader names', async () => {
  const { Handler } = start();
  await new Handler().set('hash', DATA);
  await new Handler().revalidateTag('a');
  expect(await new Handler().get('hash', READ)).not.toBeNull();
  expect(await new Handler().get('hash', { ...READ, tags: ['a'] })).toBeNull();
});

it('an entry does not outlive the record of its revalidation', async () => {
  const { cache, Handler } = start();
  await new Handler().set('/stored', { html: 'old' });
  const rendering = new Handler();
  await new Handler().revalidateTag('a');
  await rendering.set('/', PAGE);
  cache.entries.delete('next1:tag:a');
  expect(await new Handler().get('/')).toBeNull();
  nowMs += cache.ttlMs;
  expect(await new Handler().get('/stored')).toBeNull();
});

it('all data is deleted if a revalidation cannot be recorded', async () => {
  const { cache, Handler } = start();
  await new Handler().set('hash', { data: 'old' }, { fetchCache: true });
  await new Handler().set('/', { html: 'kept' });
  expect(await new Handler().get('hash', READ)).not.toBeNull();
  cache.setMax = () => Promise.reject(new Error('full'));
  await expect(new Handler().revalidateTag('a')).rejects.toThrow('full');
  expect(await new Handler().get('hash', READ)).toBeNull();
  expect(await new Handler().get('/')).not.toBeNull();
});

it('only res.revalidate invalidates the path of a page', async () => {
  const { cache, Handler } = start();
  await new Handler({ _requestHeaders: {} }).set('/', PAGE);
  await new Handler(ON_DEMAND).set('/', DATA);
  expect(await cache.getShared('next1:tag:next1:path:/')).toBeUndefined();
  await new Handler(ON_DEMAND).set('/', PAGE);
  expect(await cache.getShared('next1:tag:next1:path:/')).toBe(nowMs - 1);
});

it('a page that is gone replaces the one that was stored', async () => {
  const { Handler } = start();
  await new Handler().set('/', PAGE);
  await new Handler().set('/', null, { cacheControl: { expire: 60 } });
  expect(await new Handler().get('/')).toMatchObject({ value: null });
});

it('a long-lived handler dates a page by its latest lookup, and data by its first', async () => {
  const { Handler } = start();
  const handler = new Handler();
  const isKept = async (key: string, value: object, context = {}) => {
    await handler.get(key, context);
    await handler.set(key, value, { tags: ['a'] });
    return (await new Handler().get(key, context)) !== null;
  };
  await Promise.all([handler.get('/'), handler.get('hash', READ)]);
  await handler.revalidateTag('a');
  nowMs += 1;
  expect([await isKept('/', PAGE), await isKept('hash', DATA, READ)]).toEqual([true, false]);
  // It remembers at most 10,000 lookups.
  for (let nth = 0; nth < 10_000; nth += 1) await handler.get(`${nth}`, READ);
  expect(await isKept('hash', DATA, READ)).toBe(true);
});

it('a page answers for the oldest data that was served since it began', () => {
  const served = new ServedTags();
  served.note('a', 10, 100);
  served.note('a', 10, 200);
  served.note('a', 20, 300);
  served.note('a', 20, 400);
  const fromMs = [200, 201, 400, 401].map((startedAtMs) => served.invalidFromMs('a', startedAtMs));
  expect(fromMs).toEqual([11, 21, 21, 401]);
});

it('lost records of outdated pages are written back, with one attempt a second', async () => {
  const setTimer = vi.spyOn(systemClock, 'setTimer').mockReturnValue({ cancel() {} });
  const fireOnlyTimer = async (): Promise<void> => {
    expect(setTimer).toHaveBeenCalledExactlyOnceWith(1_000, expect.any(Function));
    const [, fire] = setTimer.mock.lastCall!;
    setTimer.mockClear();
    fire();
    await setImmediate();
  };
  const cache = Object.assign(new SharedMap(), { onReset: vi.fn() });
  const setMax = vi.spyOn(cache, 'setMax');
  const outdated = new OutdatedPages(cache.asTiered);
  for (const tag of 'aab') await outdated.record(tag, 5);
  const tenYearsMs = 3_650 * 86_400_000;
  expect(setMax.mock.calls).toEqual(
    [...'ab'].map((tag) => [`@ds/durable:next1:built-tag:${tag}`, 5, tenYearsMs]),
  );

  cache.entries.clear();
  setMax.mockRejectedValueOnce({ code: 'CACHE_TIER_AWAY' });
  const [reset] = cache.onReset.mock.lastCall!;
  reset();
  reset();
  await fireOnlyTimer();
  expect(cache.entries.size).toBe(0);
  await fireOnlyTimer();
  expect(cache.entries.size).toBe(2);

  setMax.mockRejectedValueOnce(new Error('a bug'));
  await expect(outdated.record('a', 6)).rejects.toThrow('a bug');
});
