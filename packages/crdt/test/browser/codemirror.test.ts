/** Two users in one page, each with an editor, a replica and a connection. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasChromium, Pages } from './pages.ts';

const PROGRAM = `
  import { EditorView } from '@codemirror/view';
  import { MemoryStore } from '@ds/storage/memory';
  import { MemoryNetwork } from '@ds/transport/memory';
  import { sharedText } from './src/codemirror.ts';
  import { Document, list, text } from './src/document.ts';
  import { joinRoom, Rooms } from './src/rooms.ts';

  const network = new MemoryNetwork();
  new Rooms({ transport: network.join('server'), store: new MemoryStore(), access: () => 'write' });
  const schema = { notes: list({ note: text() }) };
  const first = new Document({ replica: 1, schema });
  first.change(({ notes }) => notes.push({ note: 'Hello' }));
  const saved = first.save();
  const near = (transport) => ({
    self: transport.self,
    channel: (name, decode) => transport.channel(name, decode),
    peers: () => ['server'],
    onPeer: (tell) => transport.onPeer((event) => event.peer === 'server' && tell(event)),
  });
  globalThis.people = ['alice', 'ben'].map((name, nth) => {
    const document = Document.load(saved, { replica: 2 + nth, schema });
    const presence = { name, colour: '#c2410c', cursor: '' };
    const room = joinRoom(document, { name: 'a', transport: near(network.join(name)), presence });
    const parent = globalThis.document.createElement('div');
    parent.id = name;
    globalThis.document.body.append(parent);
    const path = ['notes', document.keyOf(document.value.notes[0]), 'note'];
    const extensions = [sharedText(document, path, { room })];
    const view = new EditorView({ parent, extensions });
    const note = () => document.value.notes.at(-1).note;
    const caret = () => view.state.selection.main.head;
    return { document, room, view, shown: () => view.state.sliceDoc(), note, caret };
  });`;

interface Somebody {
  readonly view: { destroy(): void };
  readonly document: {
    change(
      act: (draft: { notes: { insert(...of: unknown[]): void; delete(at: number): void } }) => void,
    ): void;
    undo(): void;
    readonly value: { readonly notes: readonly unknown[] };
  };
  shown(): string;
  note(): string;
  caret(): number;
}
declare const people: readonly [Somebody, Somebody];

describe.skipIf(!hasChromium)('an editor in Chromium', { timeout: 120_000 }, () => {
  let pages: Pages;
  let page: Page;

  const both = async (text: string): Promise<void> => {
    const agree = (wanted: string): boolean =>
      people.every((each) => each.shown() === wanted && each.note() === wanted);
    await page.waitForFunction(agree, text, { polling: 20 });
  };
  const type = async (name: string, keys: string, text: string): Promise<void> => {
    await page.locator(`#${name} .cm-content`).click();
    const nth = name === 'alice' ? 0 : 1;
    const length = await page.evaluate((which) => people[which]?.shown().length, nth);
    const wanted = keys === 'Control+Home' ? 0 : length;
    // Without a keymap the browser moves the caret, and reports that in a later task.
    do await page.keyboard.press(keys);
    while ((await page.evaluate((which) => people[which]?.caret(), nth)) !== wanted);
    // Insert the text in one event, because undo grouping depends on pauses.
    await page.keyboard.insertText(text);
  };

  beforeAll(async () => {
    pages = await Pages.open(PROGRAM);
    page = await pages.visit(await pages.context());
  });

  afterAll(() => pages?.close());

  it('shows all edits, and undoes only those of its own user', async () => {
    await both('Hello');
    await type('alice', 'Control+End', ' Ben');
    await both('Hello Ben');
    await type('ben', 'Control+Home', '> ');
    await both('> Hello Ben');
    await page.locator('#alice .cm-content').click();
    await page.keyboard.press('Control+z');
    await both('> Hello');
    await page.keyboard.press('Control+y');
    await both('> Hello Ben');
    // Move the note. Its editors must follow.
    await page.evaluate(() => people[0].document.change(({ notes }) => notes.insert(0, {})));
    await type('ben', 'Control+End', '!');
    await both('> Hello Ben!');
  });

  it('blocks edits of a removed item until the removal is undone', async () => {
    await page.evaluate(() => people[0].document.change(({ notes }) => notes.delete(1)));
    await page.waitForFunction(() => people[1].document.value.notes.length === 1);
    await type('ben', 'Control+End', ' lost?');
    expect(await page.evaluate(() => people[1].shown())).toBe('> Hello Ben!');
    await page.evaluate(() => people[0].document.undo());
    await page.waitForFunction(() => people[1].document.value.notes.length === 2);
    await type('ben', 'Control+End', '!');
    await both('> Hello Ben!!');
    await page.keyboard.press('Backspace');
    await both('> Hello Ben!');
  });

  it('shows remote cursors until their editor closes', async () => {
    await type('alice', 'Control+Home', '');
    do await page.keyboard.press('Shift+End');
    while ((await page.evaluate(() => people[0].caret())) === 0);
    const flag = page.locator('#ben .cm-otherName');
    await flag.waitFor({ state: 'attached' });
    expect(await flag.textContent()).toBe('alice');
    const selected = () => page.locator('#ben .cm-otherSelection').allTextContents();
    await expect.poll(selected, { timeout: 60_000 }).toEqual(['> Hello Ben!']);
    await page.evaluate(() => people[0].view.destroy());
    await flag.waitFor({ state: 'detached' });
    expect(pages.complaints).toEqual([]);
  });
});
