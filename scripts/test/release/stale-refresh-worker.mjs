// A worker whose caches start a background refresh in a request that ends before the refresh does.
import { Cache } from '@ds/cache';

const sleep = (ms, value) => new Promise((resolve) => setTimeout(resolve, ms, value));
const lifetimes = { maxEntries: 9, ttlMs: 60_000, staleWhileRevalidateMs: 60_000 };
const CACHES = {
  dropped: new Cache({ ...lifetimes, ttlMs: 1, staleWhileRevalidateMs: 300 }),
  overdue: new Cache({ ...lifetimes, ttlMs: 1, staleWhileRevalidateMs: 300, loadTimeoutMs: 200 }),
  kept: new Cache(lifetimes),
};

export default {
  async fetch(request, _, context) {
    const [name, step] = await request.json();
    const cache = CACHES[name];
    const options = name === 'kept' ? { waitUntil: (work) => context.waitUntil(work) } : {};
    if (step === 'read') return Response.json(await cache.fetch('price', () => 'third', options));
    cache.set('price', 'first', { ttlMs: 60_000 });
    cache.expire('price');
    return Response.json(await cache.fetch('price', () => sleep(100, 'second'), options));
  },
  async test(_, { self }) {
    const ask = async (...body) =>
      (await self.fetch('http://self/', { method: 'POST', body: JSON.stringify(body) })).json();
    const answers = await Promise.all(
      Object.keys(CACHES).map(async (name) => {
        const stale = await ask(name, 'refresh');
        await sleep(1_000);
        return `${name}: ${stale}, ${await ask(name, 'read')}`;
      }),
    );
    const expected = 'dropped: first, third; overdue: first, third; kept: first, second';
    if (answers.join('; ') !== expected) throw new Error(answers.join('; '));
  },
};
