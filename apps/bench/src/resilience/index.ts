/**
 * The overhead on a call that succeeds immediately, compared with cockatiel (the same policies) and
 * opossum (the most used circuit breaker).
 */
import type { Bench } from '../bench.ts';

export const bench: Bench = {
  package: 'resilience',
  ours: 'ours',
  peers: ['cockatiel', 'opossum'],
  measures: [
    {
      name: 'a. breaker, retry and time limit',
      unit: 'CPU ns',
      better: 'lower',
      target: 'ratio >= 1',
      against: 'cockatiel',
    },
    { name: 'b. breaker alone', unit: 'CPU ns', better: 'lower', target: 'ratio >= 1' },
  ],
};
