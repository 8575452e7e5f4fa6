/** The most used cache on npm, with the same bound. */
import { peer, peerVersion } from '../contender.ts';
import { missesOf, run, type Store } from './load.ts';

const { LRUCache } = await peer<{ LRUCache: new (options: { max: number }) => Store }>('lru-cache');

run(
  { name: 'lru-cache', version: peerVersion('lru-cache'), configuration: '`max`' },
  (max, requests) => missesOf(new LRUCache({ max }), requests),
);
