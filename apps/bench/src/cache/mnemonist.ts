/** The quickest bounded cache of npm: a Map, and numbers in typed arrays. */
import { peer, peerVersion } from '../contender.ts';
import { asPeer, run, type Store } from './load.ts';

const { LRUMap } = await peer<{ LRUMap: new (capacity: number) => Store }>('mnemonist');

await run(
  {
    name: 'mnemonist LRUMap',
    version: peerVersion('mnemonist'),
    configuration: 'defaults; no TTL; `delete` only in another class',
  },
  { plain: (capacity) => new LRUMap(capacity) },
  ({ plain }) => asPeer(plain),
);
