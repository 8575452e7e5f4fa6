/** The calls of this repository. */
import { CircuitBreaker, resilient } from '@ds/resilience';
import { ownVersion } from '../contender.ts';
import { answer, calls, run } from './calls.ts';

const call = resilient({ timeoutMs: 1_000, attempts: 3 });
const breaker = new CircuitBreaker();

await run(
  {
    name: '@ds/resilience',
    version: ownVersion('@ds/resilience'),
    configuration: 'defaults, with a timeout of 1 s and 3 attempts',
  },
  {
    'a. breaker, retry and time limit': calls(() => call(answer)),
    'b. breaker alone': calls(() => breaker.run(answer)),
  },
);
