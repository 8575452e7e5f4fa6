/** One limit shared by four `node:cluster` workers, beside `rate-limiter-flexible`'s cluster limiter. */
import type { Bench } from '../bench.ts';

const rate = { unit: 'decisions/s', better: 'higher' } as const;

export const bench: Bench = {
  package: 'ratelimit-cluster',
  ours: 'ours',
  peers: ['rate-limiter-flexible'],
  measures: [
    { name: 'a. 10,000 keys, Zipf', ...rate, target: 'ratio >= 1' },
    { name: 'b. one hot key', ...rate, target: 'ratio >= 1' },
    { name: 'c. keys that never recur', ...rate, target: 'ratio >= 1' },
  ],
};
