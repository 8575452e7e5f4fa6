/** Two users in one page, each with ProseMirror, a replica and a connection. */
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { hasChromium, Pages, withLateSelection } from './pages.ts';

/** Without it, a space typed after a remote cursor becomes a no-break space. */
const STYLES = createRequire(import.meta.url).resolve('prosemirror-view/style/prosemirror.css');

const PROGRAM = `
  import { Schema } from 'prosemirror-model';
  import { EditorState } from 'prosemirror-state';
  import { EditorView } from 'prosemirror-view';
  import { MemoryStore } from '@ds/storage/memory';
  import { MemoryNetwork } from '@ds/transport/memory';
  import { Document } from './src/document.ts';
  import { content, sharedContent } from './src/prosemirror.ts';
  import { joinRoom, Rooms } from './src/rooms.ts';

  const toDOM = () => ['p', 0];
  const nodes = { doc: { content: 'p+' }, p: { content: 'text*', toDOM }, text: {} };
  const editing = new Schema({ nodes, marks: {} });
  const network = new MemoryNetwork();
  new Rooms({ transport: network.join('server'), store: new MemoryStore(), access: () => 'write' });
  const schema = { body: content(editing) };
  const near = (transport) => ({
    self: transport.self,
    channel: (name, decode) => transport.channel(name, decode),
    peers: () => ['server'],
    onPeer: (tell) => transport.onPeer((event) => event.peer === 'server' && tell(event)),
  });
  globalThis.people = ['alice', 'ben'].map((name, nth) => {
    const document = new Document({ replica: 1 + nth, schema });
    const presence = { name, colour: '#c2410c', cursor: '' };
    const room = joinRoom(document, { name: 'a', transport: near(network.join(name)), presence });
    const parent = globalThis.document.createElement('div');
    parent.id = name;
    globalThis.document.body.append(parent);
    const plugins = [sharedContent(document, ['body'], { room })];
    const state = EditorState.create({ schema: editing, plugins });
    const view = new EditorView(parent, { state });
    const shown = () => view.state.doc.children.map((each) => each.textContent).join('|');
    const offset = () => view.state.selection.$head.parentOffset;
    const insert = (text, at) => view.dispatch(view.state.tr.insertText(text, 1 + at));
    return { view, room, shown, offset, insert };
  });`;

interface Somebody {
  readonly view: { destroy(): void };
  readonly room: { setPresence(presence: { name: string }): void };
  insert(text: string, at: number): void;
  shown(): string;
  offset(): number;
}
declare const people: readonly Somebody[];

describe.skipIf(!hasChromium)('ProseMirror in Chromium', { timeout: 120_000 }, () => {
  let pages: Pages;
  let page: Page;

  const both = async (text: string): Promise<void> => {
    const shown = () => page.evaluate(() => people.map((each) => each.shown()));
    await expect.poll(shown, { timeout: 60_000, interval: 20 }).toEqual([text, text]);
  };
  const type = async (name: string, keys: 'Home' | 'End', text: string): Promise<void> => {
    await page.locator(`#${name} .ProseMirror`).click();
    const nth = name === 'alice' ? 0 : 1;
    // Soon after a focus, ProseMirror takes a move to the start for the browser's, and undoes it.
    for (let isThere = false; !isThere;) {
      await page.keyboard.press(keys);
      const offset = await page.evaluate((which) => people[which]?.offset(), nth);
      isThere =
        offset === (keys === 'Home' ? 0 : await page.evaluate(() => people[0]?.shown().length));
    }
    // Insert the text in one event, because undo grouping depends on pauses.
    await page.keyboard.insertText(text);
  };

  beforeAll(async () => {
    pages = await Pages.open(PROGRAM);
  });

  beforeEach(async () => {
    page = await pages.visit(await pages.context());
    await page.addStyleTag({ path: STYLES });
    return () => page.close();
  });

  afterAll(() => pages?.close());

  it('shows all edits and cursors, and undoes only the edits of its own user', async () => {
    await type('alice', 'End', 'Hello');
    await both('Hello');
    await type('ben', 'End', ' Alice');
    await both('Hello Alice');
    const flag = page.locator('#alice .ProseMirror-otherName');
    await flag.waitFor({ state: 'attached' });
    expect(await flag.textContent()).toBe('ben');
    await type('alice', 'Home', '> ');
    await both('> Hello Alice');
    await page.keyboard.press('Control+z');
    await both('Hello Alice');
    await page.keyboard.press('Control+Shift+z');
    await both('> Hello Alice');
    await page.evaluate(() => people[1]?.view.destroy());
    await flag.waitFor({ state: 'detached' });
    expect(pages.complaints).toEqual([]);
  });

  it('types at a caret that the browser has not reported yet, whatever arrives meanwhile', async () => {
    await type('alice', 'End', 'Hello');
    await page.locator('#ben').getByText('alice').waitFor({ state: 'attached' });
    await withLateSelection(page, async () => {
      await type('ben', 'End', ' Ann');
      await both('Hello Ann');

      await page.keyboard.press('ArrowLeft');
      await page.evaluate(() => people[0]?.insert('> ', 0));
      await both('> Hello Ann');
      await page.keyboard.insertText('to');
      await both('> Hello Anton');

      await page.keyboard.press('ArrowRight');
      await page.evaluate(() => people[0]?.room.setPresence({ name: 'alicia' }));
      await page.locator('#ben').getByText('alicia').waitFor({ state: 'attached' });
      await page.keyboard.insertText('!');
      await both('> Hello Anton!');
    });
    expect(pages.complaints).toEqual([]);
  });
});
