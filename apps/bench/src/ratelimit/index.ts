/**
 * Limits beside `rate-limiter-flexible`, which most take, and `express-rate-limit`.
 */
import type { Bench } from '../bench.ts';

const flexible = { better: 'lower', against: 'rate-limiter-flexible' } as const;
const rate = { unit: 'requests/s', better: 'higher', against: 'rate-limiter-flexible' } as const;

export const bench: Bench = {
  package: 'ratelimit',
  ours: 'ours',
  peers: ['rate-limiter-flexible', 'express-rate-limit'],
  measures: [
    { name: 'README: a decision, of 100 a minute', unit: 'CPU ns', better: 'lower' },
    { name: 'README: a decision whose key is built for the call', unit: 'CPU ns', better: 'lower' },
    {
      name: 'Express: added to a request, draft-8 headers',
      unit: 'CPU µs',
      better: 'lower',
      target: 'ratio >= 1',
    },
    { name: 'Express: added to a request, draft-7 headers', unit: 'CPU µs', better: 'lower' },
    {
      name: 'Express: added to a request, dual-stack listener',
      unit: 'CPU µs',
      better: 'lower',
      target: 'ratio >= 6',
    },
    { name: 'a. a decision', unit: 'CPU ns', target: 'ratio >= 5', ...flexible },
    { name: 'b. a decision, awaited', unit: 'CPU ns', target: 'ratio >= 3', ...flexible },
    { name: 'c. memory a key, of a million', unit: 'bytes', better: 'lower', target: 'ours <= 64' },
    { name: 'd. through Redis, behind HTTP', target: 'ratio >= 1.2', ...rate },
    {
      name: 'd. through Redis, behind HTTP, CPU of Node and Redis',
      unit: 'CPU µs',
      target: 'ratio >= 2',
      ...flexible,
    },
    {
      name: 'e. a decision with the limit of its call',
      unit: 'CPU ns',
      target: 'ratio >= 2',
      ...flexible,
    },
    {
      name: 'f. through Redis, behind HTTP, with limits of their own',
      target: 'ratio >= 1.2',
      ...rate,
    },
    { name: "g. a web process's shared limit, behind HTTP", target: 'ratio >= 1.2', ...rate },
  ],
};
