/** The cleanup by a server that closes before its first periodic sweep. */
import type { Clock } from '@ds/clock';
import { expect, it, vi } from 'vitest';
import { JournalLink } from '../../../src/rooms/journal/journal-link.ts';
import { ERASURES, SIGNALS } from '../../../src/rooms/journal/room-journal.ts';
import { failure } from '../memory-journal.ts';
import { Fixture, STREAM } from './fixture.ts';

function setUp({ isClockManual = false } = {}) {
  const site = new Fixture();
  // A link that recognizes a `ManualClock` skips this sweep.
  const wrapped: Clock = {
    now: () => site.clock.now(),
    monotonic: () => site.clock.monotonic(),
    setTimer: (delayMs, fire) => site.clock.setTimer(delayMs, fire),
  };
  const clock = isClockManual ? site.clock : wrapped;
  const settings = { clock, random: () => 0.5, onFailure: site.failed };
  const listener = { recheck() {}, presenceChanged() {}, cutOff() {} };
  const link = new JournalLink(site.journal, settings as never, listener);

  async function queriesOfClose(): Promise<number> {
    const before = site.journal.queries;
    await site.settle(link.close());
    return site.journal.queries - before;
  }
  return { site, link, queriesOfClose };
}

it('erases a deleted room before the close resolves', async () => {
  const { site, link } = setUp();
  for (const type of ['snapshot', 'deleted']) site.put(type);
  site.append(ERASURES, 'erasure', { format: 1, stream: STREAM, fromVersion: 2 });
  await site.settle(link.start());
  expect(await site.settle(link.close().then(() => site.types()))).toEqual(['deleted']);
  expect([site.failures, site.clock.pendingTimers]).toEqual([[], 0]);
});

it('removes only the signals that the other servers have had 30 seconds to read', async () => {
  const { site, link } = setUp();
  for (const ageMs of [40_000, 30_000, 29_999, 0]) {
    site.journal.now = () => 100_000 - ageMs;
    site.append(SIGNALS, `aged ${ageMs}`);
  }
  await site.settle(link.start());
  await site.settle(link.close());
  expect(site.types(SIGNALS)).toEqual(['aged 29999', 'aged 0']);
});

it('does not report a sweep that fails', async () => {
  const { site, link } = setUp();
  await site.settle(link.start());
  const read = vi.spyOn(site.journal, 'read').mockThrowOnce(failure('JOURNAL_FAILED'));
  await site.settle(link.close());
  expect(read).toHaveBeenCalledOnce();
  expect([site.failures, site.clock.pendingTimers]).toEqual([[], 0]);
});

it('does not query a journal that the server has never reached', async () => {
  expect(await setUp().queriesOfClose()).toBe(0);
});

it('does not query the journal during an outage', async () => {
  const { site, link, queriesOfClose } = setUp();
  const read = site.journal.read.bind(site.journal);
  site.journal.read = async function* (options) {
    if (options.follow) throw failure('JOURNAL_CLOSED');
    yield* read(options);
  };
  await site.settle(link.start());
  expect(link.outage).toBeDefined();
  expect(await queriesOfClose()).toBe(0);
});

it('does not repeat a periodic sweep', async () => {
  const { site, link, queriesOfClose } = setUp();
  await site.settle(link.start());
  await site.pass(60_000);
  expect(await queriesOfClose()).toBe(0);
});

it('does not sweep with a manual clock, which could not time out the wait', async () => {
  const { site, link, queriesOfClose } = setUp({ isClockManual: true });
  await site.settle(link.start());
  expect(await queriesOfClose()).toBe(0);
});
