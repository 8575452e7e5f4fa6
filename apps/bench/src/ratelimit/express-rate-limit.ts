/** The middleware of express-rate-limit, and its memory store alone. */
import { peer, peerVersion } from '../contender.ts';
import { addedToRequest, IPV4_MAPPED } from './express.ts';
import { awaited, bytes, LONG_WINDOW_MS, readmeDecisions, run, WINDOW_MS } from './load.ts';

interface Store {
  init(options: { windowMs: number }): void;
  increment(key: string): Promise<object>;
}

const { MemoryStore, rateLimit } = await peer<{
  MemoryStore: new () => Store;
  rateLimit(options: object): unknown;
}>('express-rate-limit');
const make = (windowMs: number): Store => {
  const store = new MemoryStore();
  store.init({ windowMs });
  return store;
};
const store = make(WINDOW_MS);
// Its API is always asynchronous, so this is the cost of a decision to its users.
const increment = awaited((key) => store.increment(key));
const inExpress = (standardHeaders: string, prefix?: string) =>
  addedToRequest(
    () => rateLimit({ limit: 100, windowMs: WINDOW_MS, standardHeaders, legacyHeaders: false }),
    prefix,
  );

await run(
  {
    name: 'express-rate-limit',
    version: peerVersion('express-rate-limit'),
    configuration: 'its middleware in Express, and otherwise its MemoryStore alone, always awaited',
  },
  {
    ...readmeDecisions(() => {
      const fresh = make(WINDOW_MS);
      return (key) => fresh.increment(key);
    }),
    'Express: added to a request, draft-8 headers': inExpress('draft-8'),
    'Express: added to a request, draft-7 headers': inExpress('draft-7'),
    'Express: added to a request, dual-stack listener': inExpress('draft-8', IPV4_MAPPED),
    'a. a decision': increment,
    'b. a decision, awaited': increment,
    'c. memory a key, of a million': bytes(() => {
      const many = make(LONG_WINDOW_MS);
      return (key) => many.increment(key);
    }),
  },
);
