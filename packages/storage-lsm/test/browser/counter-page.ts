/** Three tabs increment one counter without a pause, while each follows links and goes back. */
import { connectLsm, serveLsm } from '../../src/tabs.ts';

declare function report(value: unknown): Promise<unknown>;

/** The total, and the share of each tab, from which a reloaded page learns its last outcome. */
type Counter = Record<string, number>;

const TABS = ['a', 'b', 'c'];
const TRIPS = 3;
const INCREMENTS_PER_TRIP = 20;

const role = location.search.slice(1);
const countOf = (name: string): number => Number(sessionStorage.getItem(name));
const count = (name: string): void => sessionStorage.setItem(name, `${countOf(name) + 1}`);

function worker(): Worker {
  const started = new Worker('/counter.js', { type: 'module' });
  started.addEventListener('message', ({ data }) => data.type === 'welcome' && count('hosted'));
  return started;
}

async function increment(tab: string): Promise<void> {
  const db = await connectLsm<Counter>('counter', { worker, timeoutMs: 200_000 });
  await db.put(['ready', tab], {});
  while ((await db.keys({ prefix: ['ready'] })).length < TABS.length);
  // A page that was not cached has ended with one update pending.
  if ((await db.get('counter'))?.[tab] === countOf('applied') + 1) count('applied');
  let sinceReturn = 0;
  let isLastVisit = countOf('trips') === TRIPS;
  addEventListener('pageshow', () => {
    count('restored');
    sinceReturn = 0;
    isLastVisit = countOf('trips') === TRIPS;
  });
  while (!isLastVisit || sinceReturn < INCREMENTS_PER_TRIP) {
    if (sinceReturn++ === INCREMENTS_PER_TRIP) {
      count('trips');
      location.search = 'away';
    }
    try {
      await db.update('counter', (old = {}) => {
        count('attempts');
        return { ...old, total: (old.total ?? 0) + 1, [tab]: (old[tab] ?? 0) + 1 };
      });
      count('applied');
    } catch (error) {
      if (Object(error).code !== 'STORAGE_ABORTED') throw error;
      count('aborted');
    }
  }
  await report({ ...sessionStorage, total: (await db.get('counter'))!.total });
}

if (!('document' in globalThis)) serveLsm();
else if (role === 'away') addEventListener('load', () => setTimeout(() => history.back(), 500));
// Without an opener, or the browser would not cache the page.
else if (role === '') for (const tab of TABS) open(`/counter?${tab}`, '_blank', 'noopener');
else addEventListener('load', () => increment(role));
