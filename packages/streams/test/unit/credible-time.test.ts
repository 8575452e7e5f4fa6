import { expect, it } from 'vitest';
import { type ClockHistory, judgeTime } from '../../src/job/watermark-bound.ts';

const HOUR = 3_600;
const repeat = (count: number, time: number): number[] => Array(count).fill(time);

/** The watermark after records that were all appended at time 0. Times are in seconds. */
function watermarkAfter(times: readonly number[]): number {
  let clocks: ClockHistory | undefined;
  let watermark = -Infinity;
  for (const time of times) {
    const judged = judgeTime(time * 1_000, 0, clocks);
    clocks = JSON.parse(JSON.stringify(judged.clocks));
    watermark = Math.max(watermark, judged.credible / 1_000);
  }
  return watermark;
}

it.each([
  ['regular steps', [10, 20, 30], 30],
  ['a last step into the next window', [0, 1, 61], 61],
  ['long regular steps', [HOUR, 2 * HOUR, 3 * HOUR], 3 * HOUR],
  ['a confirmed leap', [10, 20, HOUR, HOUR + 1], HOUR + 1],
])('a partition that runs ahead is believed: %s', (_, times, watermark) => {
  expect(watermarkAfter(times)).toBe(watermark);
});

it('one stray record has no effect, wherever it falls', () => {
  for (const times of [
    [-30, -20, -10, 0],
    [-10, 0, 10, 20, 30, 40],
    [10, 20, 30, 40],
  ]) {
    for (let at = 0; at <= times.length; at += 1) {
      expect(watermarkAfter(times.toSpliced(at, 0, 3 * HOUR))).toBe(times.at(-1));
    }
  }
});

it('a slightly fast producer does not vouch for a stray record', () => {
  expect(watermarkAfter([0.01, 0.02, 60])).toBe(0.02);
});

it('a burst from a wrong time zone is outvoted by the punctual records', () => {
  expect(watermarkAfter([...repeat(2_000, -1), ...repeat(1_000, 3 * HOUR)])).toBe(-1);
});
