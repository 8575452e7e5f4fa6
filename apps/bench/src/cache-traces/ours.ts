/** `@ds/cache` with its default eviction policy. */
import { Cache } from '@ds/cache';
import { ownVersion } from '../contender.ts';
import { missesOf, run } from './load.ts';

run(
  { name: '@ds/cache', version: ownVersion('@ds/cache'), configuration: '`maxEntries`' },
  (maxEntries, requests) => missesOf(new Cache<string, true>({ maxEntries }), requests),
);
