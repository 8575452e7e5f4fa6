import { expect, it } from 'vitest';
import { dateOf, firstDayOf } from '../../src/hybrid/calendar.ts';

const DAY_MS = 86_400_000;

it('every day from 1970 to 9999 has the date that `Date` gives it, and converts back', () => {
  const date = new Date(0);
  const wrong: string[] = [];
  let days = 0;
  for (; date.getUTCFullYear() < 10_000 && wrong.length < 10; date.setTime(++days * DAY_MS)) {
    const { year, month, day } = dateOf(days);
    const isRight =
      year === date.getUTCFullYear() &&
      month === date.getUTCMonth() + 1 &&
      day === date.getUTCDate() &&
      firstDayOf(year, month) + day - 1 === days &&
      firstDayOf(year, month + 1) > days;
    if (!isRight) wrong.push(date.toISOString());
  }
  expect(wrong).toEqual([]);
  expect(days).toBe(2_932_897);
});
