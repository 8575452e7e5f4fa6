/** The store that all tabs share, called from a page in Chromium, beside two libraries on IndexedDB. */
import type { Bench } from '../bench.ts';
import { ROWS } from './page/opening.ts';

const rate = { unit: 'calls/s', better: 'higher' } as const;
const batch = { ...rate, target: 'ratio >= 5' } as const;

export const bench: Bench = {
  package: 'storage-tabs',
  ours: 'ours',
  peers: ['dexie', 'idb-keyval', 'floor'],
  /** `engine` is btree or lsm. With the `tab` second, another tab hosts our engine. */
  settings: { records: '20000', engine: 'btree', tab: 'second' },
  measures: [
    { name: 'a. put 1,000', ...batch },
    { name: 'b. get 1,000', ...batch },
    { name: 'c. get', ...rate },
    { name: 'd. put', ...rate },
    { name: 'e. page of 20', ...rate, against: 'dexie' },
    { name: ROWS.open, unit: 'ms', better: 'lower' },
    { name: ROWS.openAgain, unit: 'ms', better: 'lower' },
  ],
};
