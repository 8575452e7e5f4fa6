/** One limit on a private PostgreSQL, beside `rate-limiter-flexible`'s store for it. */
import type { Bench } from '../bench.ts';

const rate = { unit: 'decisions/s', better: 'higher' } as const;

export const bench: Bench = {
  package: 'ratelimit-postgres',
  ours: 'ours',
  peers: ['rate-limiter-flexible'],
  keepsData: true,
  measures: [
    { name: 'a. one caller, 10,000 keys', ...rate, target: 'ratio >= 1' },
    { name: 'b. 64 callers, 10,000 keys', ...rate, target: 'ratio >= 3.5' },
    { name: 'c. 64 callers, one key', ...rate },
    { name: 'd. 64 callers, a million keys', ...rate },
  ],
};
