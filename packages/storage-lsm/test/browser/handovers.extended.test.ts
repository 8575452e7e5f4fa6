import { BROWSERS } from '@ds/internal/browsers';
import { it } from 'vitest';
import { expectHandovers } from './handovers.ts';

/** Several runs, because Firefox needs all of a run's tabs open from its start. */
const RUNS = BROWSERS.flatMap((browser) =>
  Array.from({ length: 10 }, (_, run) => [browser, run % 2 ? 'btree' : 'lsm', run] as const),
);

it.for(RUNS)(
  'each acknowledged write is stored once over 21 handovers, in %s on the %s (run %i)',
  { timeout: 600_000 },
  ([browser, store], context) => expectHandovers(context, browser, store, 21),
);
