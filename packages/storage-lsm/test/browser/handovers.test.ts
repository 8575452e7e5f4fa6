import { it } from 'vitest';
import { expectHandovers } from './handovers.ts';

it.for([
  ['chromium', 'btree'],
  ['firefox', 'lsm'],
] as const)(
  'each acknowledged write is stored once while hosts leave, close and crash, in %s on the %s',
  { timeout: 280_000 },
  ([browser, store], context) => expectHandovers(context, browser, store, 6),
);
