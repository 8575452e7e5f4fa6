/** The cleanup by a server that starts, and may close before its first periodic sweep. */
import { expect, it, vi } from 'vitest';
import { JournalLink } from '../../../src/rooms/journal/journal-link.ts';
import { ERASURES, SIGNALS } from '../../../src/rooms/journal/room-journal.ts';
import { failure } from '../memory-journal.ts';
import { Fixture, STREAM } from './fixture.ts';

function setUp() {
  const site = new Fixture();
  const settings = { clock: site.clock, random: () => 0.5, onFailure: site.failed };
  const listener = { recheck() {}, presenceChanged() {}, cutOff() {} };
  return { site, link: new JournalLink(site.journal, settings as never, listener) };
}

function noteDeletion(site: Fixture, stream = STREAM): void {
  for (const type of ['snapshot', 'deleted']) site.append(stream, type);
  site.append(ERASURES, 'erasure', { format: 1, stream, fromVersion: 2 });
}

it('erases a deleted room', async () => {
  const { site, link } = setUp();
  noteDeletion(site);
  await site.settle(link.start());
  await site.pass(100);
  await link.close();
  expect([site.types(), site.failures, site.clock.pendingTimers]).toEqual([['deleted'], [], 0]);
});

it('removes only the signals that the other servers have had 30 seconds to read', async () => {
  const { site, link } = setUp();
  for (const ageMs of [40_000, 30_000, 29_999, 0]) {
    site.journal.now = () => 100_000 - ageMs;
    site.append(SIGNALS, `aged ${ageMs}`);
  }
  await site.settle(link.start());
  await site.pass(100);
  expect(site.types(SIGNALS)).toEqual(['aged 29999', 'aged 0']);
});

it('leaves the report of a failure to the periodic sweep', async () => {
  const { site, link } = setUp();
  noteDeletion(site);
  vi.spyOn(site.journal, 'retain').mockRejectedValue(failure('JOURNAL_FAILED'));
  await site.settle(link.start());
  await site.pass(100);
  expect(site.failures).toEqual([]);
  await site.pass(60_000);
  expect(site.failures).toHaveLength(1);
});

it('a close abandons the cleanup, and keeps its progress', async () => {
  const { site, link } = setUp();
  for (const number of [1, 2, 3]) noteDeletion(site, `${STREAM}${number}`);
  const retain = site.journal.retain.bind(site.journal);
  let release = (): void => {};
  const held = new Promise<void>((resolve) => (release = resolve));
  vi.spyOn(site.journal, 'retain').mockImplementation(async (stream, retention) => {
    if (stream === `${STREAM}2`) await held;
    return retain(stream, retention);
  });
  await site.settle(link.start());
  await site.pass(100);

  await link.close();
  release();
  await site.pass(60_000);
  expect(site.types(ERASURES)).toHaveLength(2);
  expect([site.types(`${STREAM}3`), site.failures]).toEqual([['snapshot', 'deleted'], []]);
});
