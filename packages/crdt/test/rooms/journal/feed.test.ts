import { expect, it, onTestFinished, vi } from 'vitest';
import { Feed, type Gap } from '../../../src/rooms/journal/feed.ts';
import { failure } from '../memory-journal.ts';
import { Fixture, STREAM } from './fixture.ts';

class Follower extends Fixture {
  readonly positions: number[] = [];
  readonly gaps: unknown[] = [];
  readonly feed = new Feed(this.journal, this.clock, {
    record: ({ position }) => this.positions.push(position),
    skipped: ({ isHistoryLost, backlog }: Gap) =>
      this.gaps.push([isHistoryLost, backlog?.map(({ position }) => position)]),
    failed: this.failed,
    cutOff: () => {},
  });

  /** Starts after two existing records. */
  async start() {
    onTestFinished(() => this.feed.close());
    for (const _ of [1, 2]) this.append(STREAM, 'old');
    await this.settle(this.feed.start());
    return this;
  }

  /** Makes the next live reads fail. */
  failReads(...errors: Error[]) {
    const read = this.journal.read.bind(this.journal);
    this.journal.read = (options) => {
      if (options.follow && errors.length > 0) throw errors.shift();
      return read(options);
    };
  }
}

it('passes on each later record in order, and resumes after an outage', async () => {
  const site = new Follower();
  site.failReads(...[1, 2, 3].map(() => failure('JOURNAL_FAILED')));
  site.journal.now = () => 5;
  await site.start();
  site.journal.now = () => 7;
  for (const _ of [3, 4]) site.append(STREAM, 'new');
  expect([site.feed.passed, site.feed.now()]).toEqual([2, 5]);
  await site.pass(2_000);
  expect([site.positions, site.gaps, site.failures.length]).toEqual([[3, 4], [], 1]);
  expect([site.feed.passed, site.feed.now()]).toEqual([4, 7]);
});

it('reports a gap with the unread records that remain, and continues after them', async () => {
  const site = await new Follower().start();
  for (const _ of [3, 4, 5, 6]) site.append(`${STREAM}2`, 'new');
  void site.journal.retain(`${STREAM}2`, { fromVersion: 2 });
  await site.pass();
  expect(site.feed.passed).toBe(2);
  await site.pass(1_000);
  site.append(STREAM, 'new');
  await site.pass(100);
  expect([site.gaps, site.positions]).toEqual([[[false, [4, 5, 6]]], [7]]);
});

it('reports a backlog oldest first if it is all that the journal has', async () => {
  const site = await new Follower().start();
  for (const _ of [3, 4, 5]) site.append(STREAM, 'new');
  void site.journal.retain(STREAM, { fromVersion: 4 });
  await site.pass(1_000);
  expect([site.gaps, site.positions]).toEqual([[[false, [4, 5]]], []]);
});

it.each([
  ['too many records', 2_001, () => 0],
  ['too many bytes', 18, () => new Uint8Array(999_000)],
])('gives no partial backlog of %s', async (_, count, dataOf) => {
  const site = new Follower();
  site.failReads(failure('JOURNAL_REMOVED'));
  await site.start();
  const data = dataOf();
  const records = Array.from({ length: count }, () => ({ type: 'new', data }));
  await site.journal.append([{ stream: STREAM, records }]);
  await site.pass(1_000);
  expect([site.gaps, site.feed.passed]).toEqual([[[false, undefined]], count + 2]);
});

it('reports lost history although the first attempt to skip it fails', async () => {
  const site = new Follower();
  site.failReads(failure('JOURNAL_REMOVED', { isHistoryLost: true }));
  await site.start();
  site.append(STREAM, 'new');
  vi.spyOn(site.journal, 'read').mockThrowOnce(failure('JOURNAL_REMOVED'));
  await site.pass(1_000);
  expect(site.gaps).toEqual([[true, undefined]]);
});

it('tells a waiting room whether a page came', async () => {
  const site = await new Follower().start();
  expect(await site.settle(site.feed.nextPage())).toBe(false);
  const next = site.feed.nextPage();
  site.append(STREAM, 'new');
  expect([await site.settle(next), site.positions]).toEqual([true, [3]]);
});

it.each(['it', 'the journal'])('stops reading when %s is closed', async (which) => {
  const site = new Follower();
  site.failReads(failure(which === 'it' ? 'JOURNAL_FAILED' : 'JOURNAL_CLOSED'));
  await site.start();
  if (which === 'it') site.feed.close();
  site.append(STREAM, 'new');
  await site.pass(5_000);
  expect([site.positions, site.failures.length]).toEqual([[], which === 'it' ? 0 : 1]);
});

it.each([
  ['JOURNAL_FAILED', 'after some seconds'],
  ['JOURNAL_CLOSED', 'immediately'],
])('takes %s for an outage %s', async (code, when) => {
  const site = new Follower();
  const error = failure(code);
  await site.pass(60_000);
  site.failReads(error);
  await site.start();
  site.journal.read = () => {
    throw error;
  };
  await site.pass(4_000);
  expect(site.feed.outage).toEqual(when === 'immediately' ? { error } : undefined);
  await site.pass(4_000);
  expect(site.feed.outage).toEqual({ error });
});
