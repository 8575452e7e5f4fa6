/** What prevents a repeat lasts for a stated time, however busy the service is. */
import { expect, it } from 'vitest';
import { sourcesMatching } from '../parts/sources.ts';
import { BOUNDS } from './bounds.ts';
import { GUARDS } from './guards.ts';

it.each(Object.entries(GUARDS))('%s outlasts other work', async (_, { others, open }) => {
  const request = await open();
  let effects = Number(await request('first'));
  for (let other = 0; other < others; other += 1) effects += Number(await request(`k${other}`));
  expect({ effects, isRepeated: await request('first') }).toEqual({
    effects: others + 1,
    isRepeated: false,
  });
});

/** A count of remembered items, the removal of a map's oldest entry, or a cache that evicts by recency. */
const BOUND =
  /const [A-Z_]*(?:REMEMBERED|KEPT|RECENT)[A-Z_]*(?<!_MS|_BYTES|_TEXT) = \d|\.delete\([#\w.]+\.keys\(\)\.next\(\)|policy: 'lru' }/;

it('each bound on what is remembered has a reason why nothing repeats', () => {
  expect(sourcesMatching(BOUND)).toEqual(new Set(Object.keys(BOUNDS)));
});
