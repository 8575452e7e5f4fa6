/** A linked list of objects. */
import { peer, peerVersion } from '../contender.ts';
import { asPeer, run, type Store } from './load.ts';

const { lru } = await peer<{ lru: (max: number) => Store }>('tiny-lru');

await run(
  { name: 'tiny-lru', version: peerVersion('tiny-lru'), configuration: 'defaults' },
  { plain: (max) => lru(max) },
  ({ plain }) => asPeer(plain),
);
