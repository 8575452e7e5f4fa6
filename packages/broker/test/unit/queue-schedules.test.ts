import type { Clock } from '@ds/clock';
import type { ManualClock } from '@ds/clock/memory';
import type { Journal } from '@ds/journal';
import { describe, expect, it } from 'vitest';
import { openBroker, type ScheduleOptions } from '../../src/index.ts';
import { setUp } from './queue-fixture.ts';

const HOUR = 3_600_000;
const iso = (ms: number | undefined): string => new Date(ms!).toISOString().slice(5, 16);

describe('a schedule fires once per occurrence on three workers that are killed in turn', () => {
  it.each([
    ['30 2 * * *', 'Europe/Berlin', '2027-03-27T00:00Z', 60, '03-27T01:30 03-28T01:00 03-29T00:30'],
    ['30 2 * * *', 'Europe/Berlin', '2027-10-30T00:00Z', 60, '10-30T00:30 10-31T00:30 11-01T01:30'],
    ['30 2,14 * * *', 'Europe/Berlin', '2027-03-28T00:00Z', 24, '03-28T01:00 03-28T12:30'],
    ['0,30 2 * * *', 'Europe/Berlin', '2027-10-30T23:00Z', 12, '10-31T00:00 10-31T00:30'],
    [
      '30 2 * * *',
      'America/New_York',
      '2027-03-13T00:00Z',
      60,
      '03-13T07:30 03-14T07:00 03-15T06:30',
    ],
    [
      '30 1 * * *',
      'America/New_York',
      '2027-11-06T00:00Z',
      60,
      '11-06T05:30 11-07T05:30 11-08T06:30',
    ],
    [
      '15 * * * *',
      'Europe/Berlin',
      '2027-03-27T23:00Z',
      4,
      '03-27T23:15 03-28T00:15 03-28T01:15 03-28T02:15',
    ],
    [
      '15 * * * *',
      'Europe/Berlin',
      '2027-10-30T23:00Z',
      4,
      '10-30T23:15 10-31T00:15 10-31T01:15 10-31T02:15',
    ],
  ])('%s in %s from %s', async (cron, timeZone, from, hours, expected) => {
    const { start, clock } = await setUp({ leaseMs: HOUR }, Date.parse(from));
    const fired: string[] = [];
    const boot = async () => {
      const process = await start();
      await process.queue.schedule('report', { cron, timeZone, data: null });
      process.queue.work(({ scheduledAtMs }) => {
        expect(clock.now()).toBe(scheduledAtMs);
        fired.push(iso(scheduledAtMs));
      });
      return process;
    };
    const processes = [await boot(), await boot(), await boot()];
    for (let step = 0; step < 12; step += 1) {
      await clock.run((hours * HOUR) / 12);
      processes.shift()!.kill();
      processes.push(await boot());
    }
    expect(fired.join(' ')).toBe(expected);
  });
});

it.each<[Partial<ScheduleOptions>, string]>([
  [{ cron: '0 * * * *' }, '01-01T03:00 01-01T04:00'],
  [{ everyMs: HOUR }, '01-01T03:00 01-01T04:00'],
  [{ cron: '0 * * * *', whenMissed: 'all' }, '01-01T01:00 01-01T02:00 01-01T03:00 01-01T04:00'],
])('missed occurrences follow whenMissed: %j', async (timing, expected) => {
  const { start, clock } = await setUp({ leaseMs: HOUR }, 0);
  const { queue } = await start();
  await queue.schedule('s', { ...timing, data: 1 });
  await clock.run(3.5 * HOUR);
  // A deployment changes the data.
  await queue.schedule('s', { ...timing, data: 2 });
  const fired: string[] = [];
  queue.work(({ data, scheduledAtMs }) => data === 2 && fired.push(iso(scheduledAtMs)));
  await clock.run(HOUR);
  expect([await queue.unschedule('s'), await queue.unschedule('s')]).toEqual([true, false]);
  await clock.run(HOUR);
  expect(fired.join(' ')).toBe(expected);
});

it('a year of missed seconds yields one job', async () => {
  const { start, clock } = await setUp({}, 0);
  const { queue } = await start();
  await queue.schedule('s', { cron: '* * * * * *', data: 1 });
  clock.setWall(365 * 24 * HOUR + 500);
  const fired: unknown[] = [];
  queue.work(({ scheduledAtMs }) => fired.push(scheduledAtMs));
  await clock.run(0);
  expect(fired).toEqual([365 * 24 * HOUR]);
});

it('a process whose clock is a year ahead does not move a schedule', async () => {
  const { start, clock } = await setUp({ leaseMs: HOUR }, 0);
  const { queue } = await start({}, 365 * 24 * HOUR);
  await queue.schedule('s', { cron: '0 * * * *', data: 1 });
  const fired: string[] = [];
  queue.work(({ scheduledAtMs }) => fired.push(iso(scheduledAtMs)));
  await clock.run(2.5 * HOUR);
  expect(fired).toEqual(['01-01T01:00', '01-01T02:00']);
});

it.each<[Partial<ScheduleOptions>, RegExp]>([
  [{}, /either cron or everyMs/],
  [{ cron: '* * * * *', everyMs: 5 }, /either cron or everyMs/],
  [{ everyMs: 5, timeZone: 'UTC' }, /timeZone requires cron/],
  [{ cron: '61 * * * *' }, /cron must be an expression/],
  [{ cron: '2030-01-01T00:00:00' }, /cron must be an expression/],
  [{ cron: '* * * * *', timeZone: 'Mars/Olympus' }, /must be an IANA name/],
  [{ cron: '0 0 30 2 *' }, /no future occurrence/],
])('%j is rejected, and the old schedule stays', async (timing, message) => {
  const { queue } = await (await setUp()).start();
  const old = await queue.schedule('s', { everyMs: 5, data: 1 });
  await expect(queue.schedule('s', { ...timing, data: 1 })).rejects.toThrow(message);
  expect(await queue.schedules()).toEqual([old]);
});

describe('after a clock is set back by a day', () => {
  async function worker(
    journal: Journal,
    clock: ManualClock,
    error: { ms: number },
    fired: number[],
  ) {
    const own: Clock = {
      now: () => clock.now() + error.ms,
      monotonic: () => clock.monotonic(),
      setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
    };
    const queue = await (await openBroker({ journal, clock: own })).queue('q');
    await queue.schedule('s', { everyMs: 10_000, data: 1 });
    queue.work(({ scheduledAtMs }) => void fired.push(scheduledAtMs!));
  }

  it('a schedule that it had moved into the future resumes', async () => {
    const { journal, clock } = await setUp({}, 48 * HOUR);
    const [error, fired] = [{ ms: 0 }, [] as number[]];
    await worker(journal, clock, error, fired);
    await clock.run(25_000);
    error.ms = -24 * HOUR;
    await clock.run(120_000);
    fired.length = 0;
    await clock.run(60_000);
    expect(fired).toHaveLength(6);
    expect(Math.max(...fired)).toBeLessThanOrEqual(clock.now() + error.ms);
  });

  it('no occurrence is repeated while another worker keeps firing the schedule', async () => {
    const { journal, clock } = await setUp({}, 48 * HOUR);
    const [error, fired] = [{ ms: 0 }, [] as number[]];
    await worker(journal, clock, error, fired);
    await worker(journal, clock, { ms: 0 }, fired);
    await clock.run(25_000);
    error.ms = -24 * HOUR;
    await clock.run(180_000);
    expect(fired).toEqual(Array.from({ length: 20 }, (_, i) => 48 * HOUR + (i + 1) * 10_000));
  });
});
