/** The section "React and TipTap" of docs/prosemirror.md, with its server in the same page. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TiptapEditorHTMLElement } from '@tiptap/core';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasChromium, Pages } from './pages.ts';

const programWith = (folder: string): string => `
  import { MemoryStore } from '@ds/storage/memory';
  import { MemoryNetwork } from '@ds/transport/memory';
  import { createElement, StrictMode, useEffect } from 'react';
  import { flushSync } from 'react-dom';
  import { createRoot } from 'react-dom/client';
  import { Rooms } from './src/rooms.ts';
  import { createNote } from ${JSON.stringify(join(folder, 'create-note.js'))};
  import { Note } from ${JSON.stringify(join(folder, 'note.jsx'))};
  import { schema } from ${JSON.stringify(join(folder, 'schema.js'))};

  const network = new MemoryNetwork();
  const transport = network.join('user');
  let isAnswering = true;
  const access = () => (isAnswering ? 'write' : new Promise(() => (app.unanswered += 1)));
  const rooms = new Rooms({ transport: network.join('server'), store: new MemoryStore(), access });
  const root = createRoot(document.body.appendChild(document.createElement('main')));
  const textOf = ({ text, children }) => [...text.map((span) => span.text), ...children.map(textOf)].join('');

  function App({ name }) {
    useEffect(() => void (app.mounts += 1), []);
    return createElement(Note, { name, transport });
  }
  globalThis.app = {
    mounts: 0,
    unanswered: 0,
    create(name) {
      const paragraph = { type: 'paragraph', content: [{ type: 'text', text: name }] };
      return createNote(rooms, name, { type: 'doc', content: [paragraph] });
    },
    navigate: (name) => flushSync(() => root.render(createElement(StrictMode, null, createElement(App, { name })))),
    answer: (value) => void (isAnswering = value),
    texts: (name) => rooms.value(name, schema).body.map(textOf),
    ids: (name) => rooms.value(name, schema).body.map(({ attrs }) => attrs.id),
    joined: () => Object.entries(rooms.status().rooms).flatMap(([name, peers]) => peers.map(() => name)),
  };`;

declare const app: {
  readonly mounts: number;
  readonly unanswered: number;
  create(name: string): Promise<void>;
  navigate(name: string): void;
  answer(isAnswering: boolean): void;
  texts(name: string): string[];
  ids(name: string): string[];
  joined(): string[];
};

/** Bundles the manual's code blocks, each of which starts with its file name. */
async function openRecipe(): Promise<Pages> {
  const manual = readFileSync(new URL('../../docs/prosemirror.md', import.meta.url), 'utf8');
  // Within the package, so that the imports resolve.
  const scratch = fileURLToPath(new URL('../../.ds', import.meta.url));
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'react-'));
  try {
    for (const [, name, code] of manual.matchAll(/```js\r?\n\/\/ (\S+)(.*?)```/gs)) {
      writeFileSync(join(folder, name!), code!);
    }
    // A minified bundle has React's production build, in which StrictMode does nothing.
    return await Pages.open(programWith(folder), { jsx: 'automatic', minify: false });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe.skipIf(!hasChromium)('the React recipe in Chromium', { timeout: 120_000 }, () => {
  let pages: Pages;
  let page: Page;
  const eventually = (read: () => Promise<unknown>) => expect.poll(read, { timeout: 30_000 });
  const shown = () => page.locator('.tiptap > *').allTextContents();
  const stored = (name: string) => page.evaluate((room) => app.texts(room), name);
  const navigate = (name: string) => page.evaluate((room) => app.navigate(room), name);
  const button = (name: string) => page.getByRole('button', { name });

  const expectNote = async (name: string, texts: readonly string[]): Promise<void> => {
    await eventually(shown).toEqual(texts);
    await eventually(() => stored(name)).toEqual(texts);
  };
  const focusEnd = () =>
    page.locator('.tiptap').evaluate((element) => {
      const { editor } = element as TiptapEditorHTMLElement;
      editor!.commands.setTextSelection(editor!.state.doc.content.size);
      editor!.view.focus();
    });
  const openNew = async (name: string): Promise<void> => {
    await page.evaluate((room) => app.create(room), name);
    await navigate(name);
    await expectNote(name, [name]);
    await focusEnd();
  };

  beforeAll(async () => {
    pages = await openRecipe();
    page = await pages.visit(await pages.context());
    page.on('console', (message) => {
      if (message.type() === 'error') pages.complaints.push(message.text());
    });
  }, 120_000);
  afterAll(async () => {
    await pages.close();
    expect(pages.complaints).toEqual([]);
  });

  it('shows the initial content once, also if the server answers late', async () => {
    await page.evaluate(() => Promise.all([app.create('plan'), app.create('plan')]));
    const ids = await page.evaluate(() => app.ids('plan'));
    await page.evaluate(() => app.answer(false));
    await navigate('plan');
    await page.waitForFunction(() => app.unanswered > 0);
    await page.evaluate(() => app.answer(true));

    await expectNote('plan', ['plan']);
    expect(await page.evaluate(() => [app.mounts, app.ids('plan')])).toEqual([2, ids]);
  });

  it('undoes and redoes from the toolbar, and keeps the ids of the blocks', async () => {
    await openNew('tea');
    expect(await button('Undo').isDisabled()).toBe(true);
    await page.keyboard.press('Enter');
    await page.keyboard.insertText('milk');
    await expectNote('tea', ['tea', 'milk']);
    const ids = await page.evaluate(() => app.ids('tea'));
    expect([...new Set(ids)]).toEqual([expect.any(String), expect.any(String)]);

    for (const [label, texts] of [
      ['Undo', ['tea']],
      ['Redo', ['tea', 'milk']],
    ] as const) {
      await button(label).click();
      await button(label).click();
      await expectNote('tea', texts);
      await eventually(() => button(label).isDisabled()).toBe(true);
    }
    expect(await page.evaluate(() => app.ids('tea'))).toEqual(ids);
  });

  it('never copies a note into another room, and leaves each room', async () => {
    await openNew('private');
    for (let nth = 0; nth < 6; nth += 1) {
      // A room without content accepts any document.
      const name = `empty-${nth}`;
      await navigate(name);
      if (nth % 2 === 0) await eventually(shown).toEqual(['']);
      await navigate('private');
      await expectNote('private', ['private']);
      expect((await stored(name)).join('')).toBe('');
    }
    await eventually(() => page.evaluate(() => app.joined())).toEqual(['private']);
  });

  it('opens a known note without the server, and saves its edits later', async () => {
    await openNew('train');
    await openNew('other');
    await page.evaluate(() => app.answer(false));
    await navigate('train');
    await eventually(shown).toEqual(['train']);
    await focusEnd();
    await page.keyboard.insertText('s');
    await eventually(shown).toEqual(['trains']);

    await page.evaluate(() => app.answer(true));
    await expectNote('train', ['trains']);
  });

  it('keeps saving after a pasted list whose start is not a number', async () => {
    await openNew('list');
    await page.locator('.tiptap').evaluate((element) => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/html', '<p>:</p><ol start=""><li>one</li></ol><p>end</p>');
      element.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
    });
    await page.keyboard.insertText('!');
    await expectNote('list', ['list:', 'one', 'end!']);
  });
});
