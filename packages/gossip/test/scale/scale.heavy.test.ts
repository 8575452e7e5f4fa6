/** `DS_FULL_SCALE=1` runs the sizes of docs/benchmarks.md and prints the figures. */
import { expect, it } from 'vitest';
import { falsePositives, firstDetection, messageLoad } from './experiments.ts';

const FULL = process.env.DS_FULL_SCALE === '1';

function print(name: string, figures: unknown): void {
  if (FULL) process.stdout.write(`${name}: ${JSON.stringify(figures)}\n`);
}

it('the messages per node do not depend on the cluster size', () => {
  for (const size of FULL ? [10, 100, 1_000] : [10, 100]) {
    const load = messageLoad(size, 180);
    print(`messages per node and period, ${size} nodes`, load);
    expect(load).toBeGreaterThan(1.9);
    expect(load).toBeLessThan(2.1);
  }
});

it('Lifeguard reports healthy nodes dead at least ten times less often', () => {
  for (const blockedMs of FULL ? [4_000, 16_000, 32_000] : [16_000]) {
    const [on, off] = [true, false].map((each) =>
      falsePositives(each, blockedMs, FULL ? 120_000 : 48_000),
    );
    print(`false positives, blocked for ${blockedMs} ms`, { on, off });
    // A delay below the suspicion timeout is refuted in time, even without Lifeguard.
    if (blockedMs > 8_000) expect(off!.healthy).toBeGreaterThan(100);
    expect(on!.healthy * 10).toBeLessThanOrEqual(off!.healthy);
  }
});

// With staggered periods, the first probe starts after one period on average and lasts another.
it.each([
  ['aligned', 1.58],
  ['staggered', 2],
])('with %s periods, a crash is first suspected after about %d periods', (periods, expected) => {
  const result = firstDetection(FULL ? 1_000 : 100, FULL ? 20 : 100, periods === 'aligned');
  print(`first detection, ${periods}`, result);
  expect(Math.abs(result.mean / expected - 1)).toBeLessThan(0.1);
});
