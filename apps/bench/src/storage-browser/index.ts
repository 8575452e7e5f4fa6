/** Both engines in Chromium, beside SQLite on the same file system and IndexedDB. */
import type { Bench } from '../bench.ts';

const rate = { unit: 'records/s', better: 'higher' } as const;
const leads = { target: 'ratio >= 1', against: 'sqlite' } as const;

export const bench: Bench = {
  package: 'storage-browser',
  ours: 'ours',
  peers: ['storage-lsm', 'sqlite', 'browser-level', 'floor'],
  settings: { records: '50000' },
  measures: [
    { name: 'a. load', ...rate, ...leads },
    { name: 'b. get', ...rate, ...leads },
    { name: 'c. scan', ...rate, ...leads },
    { name: 'd. durable put', ...rate },
    { name: 'e. open', unit: 'ms', better: 'lower' },
  ],
};
