/** TipTap's table extension in Chromium: two users in one room, whose server is in the same page. */
import type { Editor } from '@tiptap/core';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasChromium, Pages } from './pages.ts';

const PROGRAM = `
  import { MemoryStore } from '@ds/storage/memory';
  import { MemoryNetwork } from '@ds/transport/memory';
  import { Editor, Extension, getSchema } from '@tiptap/core';
  import { TableKit } from '@tiptap/extension-table';
  import StarterKit from '@tiptap/starter-kit';
  import { Document } from './src/document.ts';
  import { content, exportContent, sharedContent } from './src/prosemirror.ts';
  import { joinRoom, Rooms } from './src/rooms.ts';

  const extensions = [StarterKit.configure({ undoRedo: false }), TableKit.configure({ table: { resizable: true } })];
  const editorSchema = getSchema(extensions);
  const schema = { body: content(editorSchema) };
  const network = new MemoryNetwork();
  const rooms = new Rooms({ transport: network.join('server'), store: new MemoryStore(), access: () => 'write' });

  const users = {};
  for (const name of ['ann', 'ben']) {
    const shared = new Document({ replica: name, schema });
    const transport = network.join(name);
    if (name === 'ben') network.cut('ann', 'ben');
    const room = joinRoom(shared, { name: 'prices', transport, presence: { name, cursor: '' } });
    const binding = Extension.create({
      name: 'shared',
      addProseMirrorPlugins: () => [sharedContent(shared, ['body'], { room })],
    });
    const element = document.body.appendChild(document.createElement('div'));
    element.id = name;
    users[name] = { room, editor: new Editor({ element, extensions: [...extensions, binding] }) };
  }

  const rowsOf = (doc) =>
    doc.children.filter(({ type }) => type.name === 'table').flatMap(({ children }) => children)
      .map((row) => row.children.map((cell) => cell.textContent || '-').join(' '));
  globalThis.app = {
    users,
    network,
    tables: () => [
      ...Object.values(users).map(({ editor }) => editor.state.doc),
      editorSchema.nodeFromJSON(exportContent(rooms.value('prices', schema).body, editorSchema)),
    ].map(rowsOf),
  };`;

type Name = 'ann' | 'ben';

declare const app: {
  readonly users: Record<Name, { editor: Editor; room: { status: { hasSynced: boolean } } }>;
  readonly network: Record<'cut' | 'heal', (a: string, b: string) => void>;
  /** The rows that Ann, Ben and the server have. */
  tables(): string[][];
};

describe.skipIf(!hasChromium)("TipTap's tables in Chromium", { timeout: 120_000 }, () => {
  let pages: Pages;
  let page: Page;

  beforeAll(async () => {
    pages = await Pages.open(PROGRAM);
    page = await pages.visit(await pages.context());
    await page.waitForFunction(
      'globalThis.app?.users.ann.room.status.hasSynced && app.users.ben.room.status.hasSynced',
    );
  }, 120_000);
  afterAll(async () => {
    await pages.close();
    expect(pages.complaints).toEqual([]);
  });

  const allShow = (...rows: string[]) =>
    expect
      .poll(() => page.evaluate(() => app.tables()), { timeout: 60_000 })
      .toEqual([rows, rows, rows]);

  /** Puts a user's cursor after a text, and runs one of TipTap's commands. */
  const at = (user: Name, text: string, command?: string) =>
    page.evaluate(
      ({ user, text, command }) => {
        const { editor } = app.users[user];
        editor.state.doc.descendants((node, position) => {
          if (node.text === text) editor.commands.setTextSelection(position + text.length);
        });
        editor.view.focus();
        if (command) Reflect.get(editor.commands, command)();
      },
      { user, text, command },
    );

  /** Presses Tab before each text. */
  async function fill(...texts: string[]): Promise<void> {
    for (const text of texts) {
      await page.keyboard.press('Tab');
      await page.keyboard.insertText(text);
    }
  }

  it('keep their values under their headings when one user has been offline', async () => {
    await at('ann', '', 'insertTable');
    await page.keyboard.insertText('Item');
    await fill('Count', 'Price', 'Ink', '3', '12', 'Pen', '5', '7');
    await allShow('Item Count Price', 'Ink 3 12', 'Pen 5 7');

    await page.evaluate(() => app.network.cut('ben', 'server'));
    await at('ben', '7');
    await page.keyboard.insertText('0');
    await fill('Nib', '2', '99');
    await at('ann', 'Item', 'addColumnAfter');
    await fill('Colour');
    await at('ann', 'Pen', 'deleteRow');
    await page.evaluate(() => app.network.heal('ben', 'server'));
    await allShow('Item Colour Count Price', 'Ink - 3 12', '- - - 0', 'Nib - 2 99');

    await at('ben', 'Nib');
    await fill('red');
    await allShow('Item Colour Count Price', 'Ink - 3 12', '- - - 0', 'Nib red 2 99');
    await at('ann', 'Ink');
    await page.keyboard.press('Control+z');
    await allShow('Item Colour Count Price', 'Ink - 3 12', 'Pen - 5 70', 'Nib red 2 99');
  });
});
