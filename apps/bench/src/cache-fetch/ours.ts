/** `@ds/cache` with the options of its README. */
import { Cache } from '@ds/cache';
import { ownVersion, runContender } from '../contender.ts';
import { loadUser, MAX_ENTRIES, measurements, PACE, TTL_MS, type User } from './load.ts';

const cache = new Cache<string, User>({ maxEntries: MAX_ENTRIES, ttlMs: TTL_MS });

await runContender(
  { name: '@ds/cache', version: ownVersion('@ds/cache'), configuration: '`maxEntries`, `ttlMs`' },
  await measurements(cache, (key) => cache.fetch(key, loadUser)),
  PACE,
);
