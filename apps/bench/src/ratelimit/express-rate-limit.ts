/** The memory store of express-rate-limit, without the middleware around it. */
import { peer, peerVersion } from '../contender.ts';
import { awaited, bytes, LONG_WINDOW_MS, run, WINDOW_MS } from './load.ts';

interface Store {
  init(options: { windowMs: number }): void;
  increment(key: string): Promise<object>;
}

const { MemoryStore } = await peer<{ MemoryStore: new () => Store }>('express-rate-limit');
const make = (windowMs: number): Store => {
  const store = new MemoryStore();
  store.init({ windowMs });
  return store;
};
const store = make(WINDOW_MS);
// Its API is always asynchronous, so this is the cost of a decision to its users.
const increment = awaited((key) => store.increment(key));

await run(
  {
    name: 'express-rate-limit',
    version: peerVersion('express-rate-limit'),
    configuration: 'its MemoryStore alone, always awaited',
  },
  {
    'a. a decision': increment,
    'b. a decision, awaited': increment,
    'c. memory a key, of a million': bytes(() => {
      const many = make(LONG_WINDOW_MS);
      return (key) => many.increment(key);
    }),
  },
);
