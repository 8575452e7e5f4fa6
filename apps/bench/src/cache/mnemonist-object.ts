/** The same on a plain object, which is quick where keys are small numbers. */
import { peer, peerVersion } from '../contender.ts';
import { asPeer, run, type Store } from './load.ts';

const { LRUCache } = await peer<{ LRUCache: new (capacity: number) => Store }>('mnemonist');

await run(
  {
    name: 'mnemonist LRUCache',
    version: peerVersion('mnemonist'),
    configuration: 'defaults; no TTL; `delete` only in another class',
  },
  { plain: (capacity) => new LRUCache(capacity) },
  ({ plain }) => asPeer(plain),
);
