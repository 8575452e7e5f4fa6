/** The exact algorithms allow precisely the requests that their definitions allow. */
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it } from 'vitest';
import { type AlgorithmName, RateLimiter } from '../../src/index.ts';
import { fitsBucket, fitsLog, type Rule, type Taken } from '../oracle.ts';

const OPERATIONS = 1_000_000;
const PER_HISTORY = 50;
const FIRST_SEED = Number(process.env.DS_FIRST_SEED ?? 1);

/** A small generator, so that a failure is replayed by its seed. */
function chance(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), state | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

const oracles: readonly [AlgorithmName, typeof fitsLog][] = [
  ['sliding-log', fitsLog],
  ['token-bucket', fitsBucket],
  ['gcra', fitsBucket],
];

describe.each(oracles)('%s', (algorithm, fits) => {
  it('matches its definition exactly, including retry times', () => {
    let allowed = 0;
    for (let history = 0; history < OPERATIONS / PER_HISTORY; history += 1) {
      const seed = FIRST_SEED + history;
      const random = chance(seed);
      const whole = (most: number): number => 1 + Math.floor(random() * most);
      const rule: Rule = { limit: whole(9), windowMs: whole(50), burst: whole(9) };
      const burst = algorithm === 'sliding-log' ? {} : { burst: rule.burst };
      const { limit, windowMs } = rule;
      const clock = new ManualClock();
      const limiter = new RateLimiter({ limit, windowMs, algorithm, clock, ...burst });
      const taken: Taken[] = [];
      for (let i = 0; i < PER_HISTORY; i += 1) {
        // The wall clock jumps in both directions, and only elapsed time may count.
        if (random() < 0.1) clock.setWall(random() * 1e12);
        if (random() < 0.6) clock.advance(Math.floor(random() * rule.windowMs * 0.7));
        const next = { at: clock.monotonic(), cost: whole(3) };
        const decision = limiter.decide('key', next.cost);
        if (decision.allowed !== fits(taken, next, rule)) {
          throw new Error(`seed ${seed}, request ${i}: ${JSON.stringify({ rule, next, taken })}`);
        }
        if (decision.allowed) {
          taken.push(next);
          allowed += 1;
        }
      }
    }
    expect(allowed).toBeGreaterThan(OPERATIONS / 10);
    expect(allowed).toBeLessThan(OPERATIONS);
  });
});
