/** The figures that the demo prints and draws. */
import type { Flow } from '@ds/gateway';
import { expect, it } from 'vitest';
import { Measurement, p99 } from '../../src/demo/measurement.ts';
import { Rates } from '../../src/demo/rates.ts';
import { verdictOf } from '../../src/demo/scenario.ts';

const flow = (requests: number, caller = 'ada'): Flow => {
  return { caller, route: '/prices', outcome: 'cached', requests };
};

it('a rate adds up all gateways, and counts a new flow from zero', () => {
  const rates = new Rates();
  expect(rates.next([flow(100), flow(200)], 0)).toEqual([]);
  expect(rates.next([flow(110), flow(220), flow(5, 'ben')], 500)).toMatchObject([
    { caller: 'ada', perSecond: 60 },
    { caller: 'ben', perSecond: 10 },
  ]);
});

it('a burst leaves the rate after one second', () => {
  const rates = new Rates();
  const counts = [0, 100, 100, 100, 100, 100];
  const seen = counts.map((count, index) => rates.next([flow(count)], 250 * index)[0]?.perSecond);
  expect(seen.slice(-2)).toEqual([100, 0]);
});

it("throughput is measured over each caller's own reports", () => {
  const measurement = new Measurement();
  measurement.add({ ada: { elapsedMs: 250, answered: 4, servedMs: [1, 2] } });
  measurement.add({
    ada: { elapsedMs: 250, answered: 1, servedMs: [3] },
    ben: { elapsedMs: 100, answered: 1, servedMs: [9] },
  });
  expect(['ada', 'ben', 'cleo'].map((name) => measurement.servedPerSecond(name))).toEqual([
    6, 10, 0,
  ]);
  expect(measurement.sentPerSecond('ada')).toBe(10);
  expect([measurement.p99Ms(['ada']), measurement.p99Ms(['cleo'])]).toEqual([3, Infinity]);
});

it.each([
  ['ada', 60, 59, 60, /^Every caller got/],
  ['ada', 40, 40, 60, /own load fell short \(ada sent 40.0 of 60 /],
  ['ada', 60, 40, 60, /^A caller did not get/],
  ['scraper', 300, 100, 100, /^Every caller got/],
  ['scraper', 300, 80, 100, /own load fell short/],
  ['scraper', 300, 120, 100, /^A caller did not get/],
])(
  'the verdict on %s, which sent %i and was served %i of %i, matches %s',
  (name, sentPerSecond, servedPerSecond, duePerSecond, verdict) => {
    expect(verdictOf([{ name, sentPerSecond, servedPerSecond, duePerSecond }])).toMatch(verdict);
  },
);

it('the 99th percentile leaves out the slowest hundredth', () => {
  expect(p99(Array.from({ length: 200 }, (_, index) => 200 - index))).toBe(198);
});
