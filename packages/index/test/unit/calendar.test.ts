import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type CalendarUnit, openSeriesIndex } from '../../src/series.ts';

const HOUR_MS = 3_600_000;

async function hourly(from: string, hours: number, stepMs = HOUR_MS) {
  const index = await openSeriesIndex({ store: new MemoryStore(), name: 's' });
  const times = Array.from({ length: hours }, (_, at) => Date.parse(from) + at * stepMs);
  await index.add(
    's',
    times.map((time) => ({ time, value: 1 })),
  );
  return { index, times };
}

it.each([
  ['Europe/Paris', '2024-03-30T23:00Z', 23],
  ['Europe/Paris', '2024-10-26T22:00Z', 25],
  ['Asia/Kathmandu', '2024-01-01T18:15Z', 24],
  // Clocks skipped midnight, repeated it, went back across it, and skipped a whole day.
  ['America/Sao_Paulo', '2018-11-04T03:00Z', 23],
  ['America/Havana', '2023-11-05T04:00Z', 25],
  ['America/St_Johns', '2010-11-07T02:30Z', 25],
  ['Pacific/Apia', '2011-12-30T10:00Z', 24],
  ['Europe/Paris', '1899-12-31T23:50:39Z', 24],
])('the day in %s that starts at %s has %i hours', async (timeZone, start, hours) => {
  const { index, times } = await hourly(start, 30);
  const [first, second] = index.aggregate('s', { every: 'day', timeZone });
  expect([first!.start, first!.count, second!.start]).toEqual([times[0], hours, times[hours]]);
  const late = index.aggregate('s', { every: 'day', timeZone, from: times[1]! });
  expect(late[0]!.start).toBe(times[0]);
});

it.each<[CalendarUnit, RegExp]>([
  ['week', /^Mon/],
  ['month', /\/1\//],
  ['quarter', / (1|4|7|10)\/1\//],
  ['year', / 1\/1\//],
])('a %s starts at the first local midnight of its kind', async (every, isFirstDay) => {
  const timeZone = 'America/New_York';
  // Each sample is at 00:00 or 01:00 local time, on consecutive days around 1970.
  const { index, times } = await hourly('1968-01-01T05:00Z', 800, 24 * HOUR_MS);
  const day = { weekday: 'short', year: 'numeric', month: 'numeric', day: 'numeric' } as const;
  const format = new Intl.DateTimeFormat('en-US', { timeZone, ...day });
  const firstDays = times.flatMap((time, at) => (isFirstDay.test(format.format(time)) ? [at] : []));
  const buckets = index.aggregate('s', { every, timeZone });
  expect(buckets.map(({ count }) => count)).toEqual(
    firstDays.map((at, next) => (firstDays[next + 1] ?? times.length) - at),
  );
  for (const [at, { start }] of buckets.entries()) {
    expect(format.format(start)).toBe(format.format(times[firstDays[at]!]));
    expect(format.format(start - 1)).not.toBe(format.format(start));
  }
});

it('the extreme times have a year, and contradictory options are rejected', async () => {
  const { index } = await hourly('2024-01-01T00:00Z', 0);
  await index.add(
    's',
    [-(2 ** 49), 2 ** 49].map((time) => ({ time, value: 1 })),
  );
  expect(index.aggregate('s', { every: 'year', timeZone: 'Asia/Tokyo' })).toHaveLength(2);
  expect(() => index.aggregate('s', { every: 'day', timeZone: 'Mars' })).toThrow(/IANA.*Mars/);
  expect(() => index.aggregate('s', { every: 'day', everyMs: 1 })).toThrow(/excludes everyMs/);
  expect(() => index.aggregate('s', { everyMs: 1, timeZone: 'UTC' })).toThrow(/needs a calendar/);
  expect(() => index.aggregate('s', {} as never)).toThrow(/everyMs/);
});
