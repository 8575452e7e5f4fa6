/** Two alternating Maps, so it holds up to twice the requested number of entries. */
import { peer, peerVersion } from '../contender.ts';
import { asPeer, run, type Store } from './load.ts';

const { default: QuickLRU } = await peer<{
  default: new (options: { maxSize: number }) => Store;
}>('quick-lru');

await run(
  {
    name: 'quick-lru',
    version: peerVersion('quick-lru'),
    configuration: 'defaults: up to 2 x maxSize entries',
  },
  { plain: (maxSize) => new QuickLRU({ maxSize }) },
  ({ plain }) => asPeer(plain),
);
