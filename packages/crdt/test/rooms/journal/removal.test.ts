import { describe, expect, it, vi } from 'vitest';
import { Eraser } from '../../../src/rooms/journal/eraser.ts';
import { ERASURES, SIGNALS } from '../../../src/rooms/journal/room-journal.ts';
import { Trimmer } from '../../../src/rooms/journal/trimmer.ts';
import { failure } from '../memory-journal.ts';
import { Fixture, STREAM } from './fixture.ts';

describe('the eraser', () => {
  /** Notes a deletion that a consumer holds back, and then retires the consumer. */
  async function noted() {
    const site = new Fixture();
    const eraser = new Eraser(site.journal, site.clock, site.failed);
    site.append('other', 'first');
    await site.journal.moveCheckpoint('slow', { from: 0, to: 1 });
    for (const type of ['snapshot', 'deleted']) site.put(type);
    await eraser.erase({ stream: STREAM, fromVersion: 2 });
    await site.journal.moveCheckpoint('slow', { from: 1, to: 0 });
    return { site, eraser };
  }

  it('spares a new document that uses the versions of the deleted one again', async () => {
    const site = new Fixture();
    new Eraser(site.journal, site.clock, site.failed);
    for (const stream of [`${STREAM}2`, STREAM]) {
      site.append(ERASURES, 'erasure', { format: 1, stream, fromVersion: 2 });
    }
    for (const type of ['snapshot', 'update']) site.put(type);
    await site.pass(60_000);
    expect([site.types(), site.types(ERASURES)]).toEqual([['snapshot', 'update'], ['erasure']]);
    expect(site.failures).toEqual([]);
  });

  it.each([
    ['JOURNAL_FAILED', 1],
    ['JOURNAL_REMOVED', 0],
  ])('erases a room after sweeps have failed with %s', async (code, reports) => {
    const { site } = await noted();
    const read = vi.spyOn(site.journal, 'read');
    read.mockThrowOnce(failure(code)).mockThrowOnce(failure(code));
    await site.pass(180_000);
    expect([site.types(), site.failures.length]).toEqual([['deleted'], reports]);
    read.mockThrowOnce(failure('JOURNAL_REMOVED', { isHistoryLost: true }));
    await site.pass(60_000);
    expect(site.failures).toHaveLength(reports + 1);
  });

  it('leaves no timer if it is closed during a sweep', async () => {
    const { site, eraser } = await noted();
    site.clock.advance(60_000);
    eraser.close();
    await site.pass(1);
    expect([site.clock.pendingTimers, site.types(ERASURES)]).toEqual([0, ['erasure']]);
  });
});

describe('the trimmer', () => {
  function scheduled() {
    const site = new Fixture();
    const trimmer = new Trimmer(site.journal, site.clock, site.failed);
    for (const stream of [STREAM, SIGNALS]) {
      for (const type of ['old', 'new']) site.append(stream, type);
      trimmer.schedule(stream, 2);
    }
    return { site, trimmer };
  }

  it('gives the other servers time to read, and continues after a failure', async () => {
    const { site, trimmer } = scheduled();
    vi.spyOn(site.journal, 'retain').mockRejectedValueOnce(failure('JOURNAL_FAILED'));
    await site.pass(30_000);
    for (const fromVersion of [2, 1]) trimmer.schedule(STREAM, fromVersion);
    await site.pass(15_000);
    expect([site.types(), site.failures.length]).toEqual([['old', 'new'], 1]);
    await site.pass(15_000);
    expect([site.types(), site.clock.pendingTimers]).toEqual([['new'], 0]);
  });

  it.each([STREAM, undefined])('cancels a removal in %s that is almost due', async (stream) => {
    const { site, trimmer } = scheduled();
    for (const type of ['old', 'new']) site.append('other', type);
    trimmer.schedule('other', 2);
    await site.pass(15_000);
    trimmer.cancel(stream);
    await site.pass(15_000);
    expect([site.types(), site.types(SIGNALS)]).toEqual([['old', 'new'], ['new']]);
    expect(site.types('other')).toHaveLength(stream === undefined ? 2 : 1);
  });

  it('trims the rooms when it closes, but no signal that others may not have read', async () => {
    const { site, trimmer } = scheduled();
    await site.settle(trimmer.close());
    expect([site.types(), site.types(SIGNALS)]).toEqual([['new'], ['old', 'new']]);
  });
});
