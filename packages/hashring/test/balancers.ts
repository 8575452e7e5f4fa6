/** A factory for every balancer, so that shared properties are tested on each. */
import {
  type Balancer,
  type BalancerOptions,
  BoundedLoad,
  LeastOutstanding,
  LeastResponseTime,
  RoundRobin,
  TwoChoices,
} from '../src/index.ts';

/** A seeded random number generator for `TwoChoices`. */
function drawFrom(seed: number): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

export const balancers: Readonly<Record<string, (options: BalancerOptions) => Balancer>> = {
  RoundRobin: (options) => new RoundRobin(options),
  LeastOutstanding: (options) => new LeastOutstanding(options),
  LeastResponseTime: (options) => new LeastResponseTime(options),
  TwoChoices: (options) => new TwoChoices({ ...options, random: drawFrom(7) }),
  BoundedLoad: (options) => new BoundedLoad(options),
};
