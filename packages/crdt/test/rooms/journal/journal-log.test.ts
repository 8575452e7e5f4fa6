import { expect, it, vi } from 'vitest';
import { Document, list } from '../../../src/document.ts';
import { JournalLog } from '../../../src/rooms/journal/journal-log.ts';
import { PART_BYTES } from '../../../src/rooms/journal/records.ts';
import { StaleRoom } from '../../../src/rooms/journal/stream-cursor.ts';
import { begin } from '../../../src/rooms/server-document.ts';
import { failure } from '../memory-journal.ts';
import { Fixture, STREAM } from './fixture.ts';

/** Returns a function that makes a client's next commit, of one event. */
function client(replica: number) {
  const document = new Document({ replica, schema: { count: 0 } });
  return () => document.change((draft) => void (draft.count += 1));
}

class Servers extends Fixture {
  readonly trims: number[] = [];

  async open() {
    const trim = (_: string, fromVersion: number) => this.trims.push(fromVersion);
    const log = new JournalLog('a', this.ports({ trim, pruneAfterMs: 100 }));
    await this.settle(log.load());
    return log;
  }

  /** Stores a new room, and opens it on two servers. */
  async pair() {
    const one = await this.open();
    begin(one.document, Math.random);
    await this.save(one);
    return [one, await this.open()] as const;
  }

  save(log: JournalLog, ...updates: Uint8Array[]) {
    for (const update of updates) log.apply(update);
    return this.settle(log.save());
  }

  /** Runs before the next append. */
  beforeAppend(action: () => unknown) {
    const append = this.journal.append.bind(this.journal);
    vi.spyOn(this.journal, 'append').mockImplementationOnce(async (writes) => {
      await action();
      return append(writes);
    });
  }

  /** Makes the records since the last snapshot outweigh it. */
  lengthen(log: JournalLog) {
    log.cursor.offer(this.put('part', new Uint8Array(PART_BYTES), { id: 1 }));
  }
}

const advanceWatermark = (log: JournalLog) => [...log.prune()];

it('counts an edit as saved only once the stream has it', async () => {
  const site = new Servers();
  const [one, two] = await site.pair();
  const [alice, ben] = [client(1), client(2)];
  await site.save(two, ben());
  await site.settle(one.cursor.catchUp());
  site.beforeAppend(() => one.apply(alice()));
  await site.save(one, alice());
  expect([one.isChanged, one.durableOf(1), one.durableOf(2)]).toEqual([true, 1, 1]);
  await site.save(one);
  expect([one.isChanged, (await site.open()).countOf(1)]).toEqual([false, 2]);
  expect([site.types(), site.trims]).toEqual([['snapshot', 'update', 'update', 'update'], []]);
});

it("still saves an edit after merging another server's", async () => {
  const site = new Servers();
  const [one, two] = await site.pair();
  const merged = vi.fn();
  one.listener = { merged, failed: site.failed };
  one.apply(client(1)());
  await site.save(two, client(2)());
  await site.settle(one.cursor.catchUp());
  await site.save(one);
  expect([(await site.open()).countOf(1), merged.mock.calls]).toEqual([1, [[false]]]);
});

it('does not take a buffered commit for saved when a stored one unblocks it', async () => {
  const site = new Servers();
  const [one, two] = await site.pair();
  const merged = vi.fn();
  one.listener = { merged, failed: site.failed };
  const alice = client(1);
  await site.save(two, alice());
  one.apply(alice());
  await site.settle(one.cursor.catchUp());
  expect([one.durableOf(1), one.isChanged, merged.mock.calls]).toEqual([1, true, [[true]]]);
  await site.save(one);
  expect((await site.open()).countOf(1)).toBe(2);
});

it('never lowers what is saved because of a repeated commit', async () => {
  const site = new Servers();
  const [one] = await site.pair();
  const alice = client(1);
  const first = alice();
  await site.save(one, first, alice());
  one.cursor.offer(site.put('update', first));
  expect([one.durableOf(1), one.isChanged]).toEqual([2, false]);
});

it.each(['lacks a part', 'lacks its dependencies'])('rejects an entry that %s', async (reason) => {
  const site = new Servers();
  await site.pair();
  const alice = client(1);
  alice();
  site.put('update', alice(), { index: reason === 'lacks a part' ? 1 : 0 });
  await expect(site.open()).rejects.toThrow(reason);
});

it('never mixes the documents of two servers that create a room at the same time', async () => {
  const site = new Servers();
  const late = await site.open();
  late.listener = { merged() {}, failed: site.failed };
  begin(late.document, Math.random);
  expect([late.durableIdentity, late.isDeleted]).toEqual([undefined, false]);
  const [one, two] = await site.pair();
  expect(one.durableIdentity?.length).toBeGreaterThan(0);
  await expect(site.save(late)).rejects.toThrow(StaleRoom);
  expect(site.failures).toMatchObject([{ cause: { message: expect.stringMatching('created') } }]);
  expect([site.types(), two.durableIdentity]).toEqual([['snapshot'], one.durableIdentity]);
});

it('does not bring a deleted room back', async () => {
  const site = new Servers();
  const [one] = await site.pair();
  expect(one.isEndedByDeletion).toBe(false);
  site.put('deleted');
  await expect(site.save(one, client(1)())).rejects.toThrow(StaleRoom);
  const later = await site.open();
  expect([one.isEndedByDeletion, later.isDeleted, later.isEmpty]).toEqual([true, true, true]);
  expect(site.trims).toEqual([2]);
  expect((await site.pair()).map(({ isDeleted }) => isDeleted)).toEqual([false, false]);
});

it('loses no edit that is stored while it compacts', async () => {
  const site = new Servers();
  const [one] = await site.pair();
  site.lengthen(one);
  site.beforeAppend(() => site.put('update', client(2)()));
  await site.save(one);
  expect([site.types().at(-1), site.trims]).toEqual(['snapshot', [4]]);
  await site.journal.retain(STREAM, { fromVersion: 4 });
  expect((await site.open()).countOf(2)).toBe(1);
});

it('compacts a room that only the server changes', async () => {
  const site = new Servers();
  const [one] = await site.pair();
  const edit = client(1);
  for (const changes of [0, 1]) {
    const isWanted = () => one.changes === changes;
    await site.settle(one.appendChange({ body: edit(), isWanted }));
    site.lengthen(one);
  }
  expect(site.types()).toEqual(['snapshot', 'change', 'part', 'change', 'snapshot', 'part']);
});

it("dates a watermark by the journal's clock, and keeps that date", async () => {
  const site = new Servers();
  const [one, two] = await site.pair();
  advanceWatermark(one);
  expect(one.isChanged).toBe(true);
  site.lengthen(two);
  await site.save(two);
  site.journal.now = () => 50;
  await site.save(one);
  expect([one.isChanged, one.mark?.atMs]).toEqual([false, 50]);
  site.journal.now = () => 90;
  site.lengthen(one);
  await site.save(one);
  const later = await site.open();
  expect(later.mark?.atMs).toBe(50);
  const isDueAt = (nowMs: number) => {
    site.journal.now = () => nowMs;
    return later.isDue;
  };
  expect([10, 149, 150].map(isDueAt)).toEqual([false, false, true]);
});

it('accepts no edit on top of history that another server has pruned', async () => {
  const site = new Servers();
  const [one, two] = await site.pair();
  const document = new Document({ replica: 1, schema: { items: list({ done: false }) } });
  document.apply(one.document.updateSince());
  await site.save(
    one,
    document.change(({ items }) => items.push({})),
  );
  for (const _ of [1, 2, 3]) advanceWatermark(one);
  await site.save(one);
  await expect(site.save(two, client(2)())).rejects.toThrow(StaleRoom);
  const later = await site.open();
  expect([later.settledOf(1) > 0, later.isChanged]).toEqual([true, false]);
});

it('finishes a write before it closes, and writes nothing afterwards', async () => {
  const site = new Servers();
  const [one] = await site.pair();
  const alice = client(1);
  one.apply(alice());
  vi.spyOn(site.journal, 'append').mockRejectedValueOnce(failure('JOURNAL_FAILED'));
  await site.settle(Promise.all([one.save(), one.close()]));
  await expect(site.save(one, alice())).rejects.toThrow(StaleRoom);
  expect((await site.open()).countOf(1)).toBe(1);
});

/** Opens a room with one stored edit of replica 1, which the next watermark prunes. */
async function almostPruned(site: Servers) {
  const [one] = await site.pair();
  const document = new Document({ replica: 1, schema: { count: 0 } });
  document.apply(one.document.updateSince());
  const edit = () => document.change((draft) => void (draft.count += 1));
  await site.save(one, edit());
  for (const _ of [1, 2]) advanceWatermark(one);
  return { one, edit };
}

it('discards a snapshot that pruning has outdated', async () => {
  const site = new Servers();
  const { one } = await almostPruned(site);
  site.beforeAppend(() => {
    advanceWatermark(one);
    site.put('part', '', { id: 1 });
  });
  await site.save(one);
  expect(site.types()).toEqual(['snapshot', 'update', 'part', 'snapshot']);
  expect((await site.open()).document.updateSince()).toEqual(one.document.updateSince());
});

it('counts pruned history as saved although a commit is buffered', async () => {
  const site = new Servers();
  const { one } = await almostPruned(site);
  advanceWatermark(one);
  await site.save(one);
  await site.journal.retain(STREAM, { fromVersion: 3 });
  const log = new JournalLog('a', site.ports());
  const ben = client(2);
  ben();
  log.apply(ben());
  await site.settle(log.load());
  expect([log.durableOf(1), log.isChanged]).toEqual([1, false]);
});

it('keeps the final record of a snapshot small although much was edited meanwhile', async () => {
  const site = new Servers();
  const [one] = await site.pair();
  site.lengthen(one);
  const document = new Document({ replica: 2, schema: { title: '' } });
  const update = document.change((draft) => void (draft.title = 'x'.repeat(PART_BYTES)));
  site.beforeAppend(() => site.put('update', update));
  await site.save(one);
  expect(site.types()).toEqual(['snapshot', 'part', 'update']);
});

it('stores the watermark of an imported room', async () => {
  const site = new Servers();
  const [one] = await site.pair();
  const known = one.document.version();
  one.adoptMark({ atMs: 7, known, settled: known });
  await site.save(one);
  expect((await site.open()).mark).toEqual({ atMs: 1, known, settled: known });
});

it('closes only after a write that was queued behind another', async () => {
  const site = new Servers();
  const [log] = await site.pair();
  const edit = client(1);
  let release = () => {};
  site.journal.onAppend = vi.fn().mockImplementationOnce(() => {
    log.apply(edit());
    site.beforeAppend(() => new Promise<void>((resolve) => (release = resolve)));
  });
  log.apply(edit());
  const saving = Promise.all([log.save(), log.save()]);
  await site.pass();
  const closed = vi.fn();
  const closing = log.close().then(closed);
  await site.pass();
  expect(closed).not.toHaveBeenCalled();
  release();
  await site.settle(Promise.all([saving, closing]));
  expect((await site.open()).countOf(1)).toBe(2);
});

it('appends an edit as an update before a snapshot has it, also after a lost race', async () => {
  const site = new Servers();
  const [one, two] = await site.pair();
  advanceWatermark(one);
  await site.save(two, client(2)());
  await site.save(one, client(1)());
  expect(site.types()).toEqual(['snapshot', 'update', 'update', 'snapshot']);
});
