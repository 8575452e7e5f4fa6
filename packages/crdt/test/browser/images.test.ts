/** The image that a browser keeps beside its log. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it, vi } from 'vitest';
import { decodeImage, encodeImage } from '../../src/browser/stored-image.ts';
import { openDocument } from '../../src/browser.ts';
import { partsOf } from '../../src/document/api/document.ts';
import { Document, text } from '../../src/document.ts';
import { withBrokenHistory, withUnreadablePages } from '../save/broken-history.ts';
import { SharedStorage } from './shared-storage.ts';

const schema = { title: '', note: text() };
const PAGE = 'Some ordinary words. '.repeat(50);

function openBrowser() {
  const clock = new ManualClock();
  const storage = new SharedStorage();
  const open = async () => {
    const tab = storage.tab();
    const exchange = vi.spyOn(tab, 'exchange');
    const kept = await openDocument({ name: 'a', schema, clock, storage: async () => tab });
    const type = async (words: string): Promise<void> => {
      kept.document.change(({ note }) => note.insert(note.length, words));
      await kept.settled();
    };
    return { kept, tab, type, exchange, readAfter: exchange.mock.calls[0]?.[0] };
  };
  /** What the log has without the image. */
  const replayed = (): string => {
    const document = new Document({ replica: 1, schema });
    for (const { update } of storage.updates) document.apply(update);
    return document.value.note;
  };
  return { clock, storage, open, replayed };
}

it('an open replays only the updates after the image, and the log stays complete', async () => {
  const { clock, open, replayed } = openBrowser();
  const first = await open();
  await first.type(PAGE);
  await clock.run(3_000);
  await first.type('later');

  const second = await open();
  expect([second.readAfter, second.kept.document.value.note]).toEqual([1, `${PAGE}later`]);
  await second.type('!');
  expect(replayed()).toBe(`${PAGE}later!`);
});

it('closing renews the image while the clock stands still, but not for a few events', async () => {
  const { storage, open } = openBrowser();
  for (const [words, last] of [
    ['a', undefined],
    [PAGE, 2],
    ['b', 2],
  ] as const) {
    const { kept, type } = await open();
    await type(words);
    await kept.close();
    expect(storage.image && decodeImage(storage.image).last).toBe(last);
  }
});

it('a change between two steps ends the renewal, and the next one has it', async () => {
  const { clock, storage, open } = openBrowser();
  const { type, exchange } = await open();
  await type(PAGE);
  exchange.mockClear();
  clock.advance(3_000);
  while (exchange.mock.calls.length < 3) await undefined;
  await type('meanwhile');
  await clock.run(0);
  expect(storage.image).toBeUndefined();

  await clock.run(3_000);
  const { saved } = decodeImage(storage.image as Uint8Array);
  expect(Document.load(saved, { replica: 1, schema }).value.note).toBe(`${PAGE}meanwhile`);
});

it('a long log is compacted with the next image', async () => {
  const { storage, open, replayed } = openBrowser();
  for (const count of [260, 300]) {
    const { kept, type } = await open();
    for (let rest = count; rest > 0; rest -= 1) await type('keys');
    await kept.close();
  }
  expect([storage.updates.length, replayed().length]).toEqual([1, 2_240]);
  const last = await open();
  expect([last.readAfter, last.kept.document.value.note.length]).toEqual([562, 2_240]);
});

it('a damaged image is ignored', async () => {
  const { storage, open } = openBrowser();
  const { kept, type } = await open();
  await type(PAGE);
  await kept.close();
  const image = storage.image as Uint8Array;
  for (const at of [1, image.length >> 1]) {
    storage.image = image.with(at, (image[at] as number) ^ 2);
    const again = await open();
    expect([again.readAfter, again.kept.document.value.note]).toEqual([0, PAGE]);
  }
});

it('an image that closes the document is dropped, so that the next open works', async () => {
  const { storage, open } = openBrowser();
  await (await open()).type('in the log');
  storage.image = encodeImage({ last: 1, entries: 1, saved: withBrokenHistory() });
  const { kept, tab } = await open();
  expect(() => kept.document.updateSince()).toThrow('corrupt save');
  tab.leaving();
  expect((await open()).kept.document.value.note).toBe('in the log');
});

it.each(['stays', 'unloads'])(
  'an edit is kept if the document closes before it is stored, and the page %s',
  async (page) => {
    const { saved, history } = withUnreadablePages();
    const { storage, open } = openBrowser();
    await storage.tab().exchange(0, () => ({ update: history, isWhole: false }));
    storage.image = encodeImage({ last: 1, entries: 1, saved });
    const { kept, tab } = await open();

    // The checksum in this edit's update needs a page of the image.
    kept.document.change(({ note }) => note.set('accepted'));
    if (page === 'unloads') {
      tab.leaving();
      tab.end();
    } else {
      await kept.settled();
      expect(kept.status).toMatchObject({ isPersisted: true, problem: { reason: 'corrupt-save' } });
    }
    await undefined;
    expect((await open()).kept.document.value).toEqual({ title: 'broken', note: 'accepted' });
  },
);

it('an open replays the log if its later updates reach a corrupt part of the image', async () => {
  const { saved, history, undo } = withUnreadablePages();
  const { storage, open } = openBrowser();
  for (const update of [history, undo]) {
    await storage.tab().exchange(0, () => ({ update, isWhole: false }));
  }
  storage.image = encodeImage({ last: 1, entries: 1, saved });
  const { kept } = await open();
  expect([kept.document.value.title, kept.document.version().get(1)]).toEqual(['broken', 21]);
  expect(kept.status.problem).toBeUndefined();
});

it.each(['stays', 'unloads'])(
  "an edit of a server's corrupt save waits for the history, if the page %s",
  async (page) => {
    const { saved, history } = withUnreadablePages();
    const { open } = openBrowser();
    const { kept, tab } = await open();
    partsOf(kept.document).applySave(saved);
    kept.document.change(({ note }) => note.set('accepted'));
    if (page === 'unloads') {
      tab.leaving();
      tab.end();
    } else await kept.close();

    // One visit is offline.
    await (await open()).kept.close();
    const { document } = (await open()).kept;
    document.apply(history);
    expect(document.value).toEqual({ title: 'broken', note: 'accepted' });
  },
);

it("the history in a server's save reaches the log, one page for each transaction", async () => {
  const author = new Document({ replica: 1, schema });
  for (let nth = 0; nth < 200; nth += 1) author.change(({ note }) => note.insert(0, PAGE));
  const { clock, open, replayed } = openBrowser();
  const { kept, exchange } = await open();
  partsOf(kept.document).applySave(author.save());
  exchange.mockClear();
  await clock.run(1_000);
  expect(exchange.mock.calls.length).toBeGreaterThan(4);
  expect([kept.status.isPersisted, replayed()]).toEqual([true, author.value.note]);
});
