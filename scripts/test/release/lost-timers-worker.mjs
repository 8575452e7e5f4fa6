// A worker whose objects live at module level. The first request ends while their timers are
// pending, so workerd drops those. The second request must find every object working.
import { Cache } from '@ds/cache';
import { openWriteBehind } from '@ds/cache/write-behind';
import { Quota, Shaper } from '@ds/ratelimit';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { OBJECTS, problemOf, sleep } from './long-lived-objects.mjs';

const DELAY_MS = 100;
/** The tasks of a stream job await promises, and workerd never resumes those of a finished request. */
const NAMES = Object.keys(OBJECTS).filter((name) => name !== 'a stream job');
const written = [];
const received = [];
let saves = 0;
let areTimersLost = true;
let shared;
/** The use of each long-lived object, by its name. */
const uses = new Map();

class CountingStore extends MemoryStore {
  write(...args) {
    saves += 1;
    return super.write(...args);
  }
}

async function open() {
  const cache = new Cache({ maxEntries: 10, ttlMs: DELAY_MS });
  const write = (changes) => void written.push(...changes);
  const network = new MemoryNetwork({ latencyMs: DELAY_MS });
  const [a, b] = ['a', 'b'].map((name) => network.join(name).channel('c', String));
  b.onMessage((_, text) => received.push(text));
  const store = new CountingStore();
  return {
    cache,
    behind: await openWriteBehind({ cache, store: new MemoryStore(), write, delayMs: DELAY_MS }),
    shaper: new Shaper({ limit: 10, per: 'second' }),
    quota: new Quota({ limit: 10, per: 'day', store, saveEveryMs: DELAY_MS }),
    channel: a,
  };
}

const REQUESTS = {
  open: (name) => problemOf(name, async () => uses.set(name, await OBJECTS[name]())),
  use: (name) => problemOf(name, uses.get(name)),
  async first() {
    shared = await open();
    shared.cache.set('price', 1);
    for (let i = 0; i < 1_000; i += 1) shared.cache.get('price');
    await shared.behind.set('first', 1);
    await shared.shaper.turn();
    void shared.shaper.turn();
    shared.quota.decide('key');
    shared.channel.send('b', 'first');
    setTimeout(() => (areTimersLost = false), DELAY_MS);
    return [];
  },
  async second() {
    const isExpired = shared.cache.get('price') === undefined;
    let hasTurn = false;
    void shared.shaper.turn().then(() => (hasTurn = true));
    await shared.behind.set('second', 2);
    shared.quota.decide('key');
    shared.channel.send('b', 'second');
    for (let waits = 0; ; waits += 1) {
      const checks = {
        areTimersLost,
        isExpired,
        hasTurn,
        isWrittenBehind: written.length === 2,
        isQuotaSaved: saves > 0,
        isDelivered: received.join() === 'first,second',
      };
      const failed = Object.keys(checks).filter((name) => !checks[name]);
      if (failed.length === 0 || waits === 100) return failed;
      await sleep(DELAY_MS);
    }
  },
};

export default {
  async fetch(request) {
    const [step, name] = await request.json();
    return Response.json(await REQUESTS[step](name));
  },
  async test(_, { self }) {
    const ask = async (...body) =>
      (await self.fetch('http://self/', { method: 'POST', body: JSON.stringify(body) })).json();
    const inTurn = async (first, pauseMs, second, name) => {
      const problems = await ask(first, name);
      await sleep(pauseMs);
      return problems.length > 0 ? problems : ask(second, name);
    };
    const failed = await Promise.all([
      inTurn('first', 3 * DELAY_MS, 'second'),
      ...NAMES.map((name) => inTurn('open', 0, 'use', name)),
    ]);
    if (failed.flat().length > 0)
      throw new Error(`after losing timers: ${failed.flat().join('; ')}`);
  },
};
