/** `@ds/cache` with the options of its README. */
import { Cache } from '@ds/cache';
import { MAX_ENTRIES, TTL_MS } from '../cache-fetch/load.ts';
import { ownVersion } from '../contender.ts';
import { loadUser, run, type User } from './load.ts';

const cache = new Cache<string, User>({ maxEntries: MAX_ENTRIES, ttlMs: TTL_MS });

await run(
  { name: '@ds/cache', version: ownVersion('@ds/cache'), configuration: '`maxEntries`, `ttlMs`' },
  (key) => cache.fetch(key, loadUser),
);
