/** A tab from before a deploy, whose schema lacks tables and images, beside one that has them. */
import { afterAll, describe, expect, it } from 'vitest';
import { hasChromium, Pages } from './pages.ts';

const PROGRAM = `
  import { baseKeymap } from '@tiptap/pm/commands';
  import { keymap } from '@tiptap/pm/keymap';
  import { Schema } from 'prosemirror-model';
  import { EditorState } from 'prosemirror-state';
  import { EditorView } from 'prosemirror-view';
  import { Document } from './src/document.ts';
  import { content, sharedContent } from './src/prosemirror.ts';

  const p = { group: 'block', content: 'text*', toDOM: () => ['p', 0], parseDOM: [{ tag: 'p' }] };
  const nodes = { doc: { content: 'block+' }, p, text: {} };
  const added = {
    table: { group: 'block', content: 'cell+' },
    cell: { content: 'p+' },
    image: { group: 'block' },
  };
  const schemas = [new Schema({ nodes }), new Schema({ nodes: { ...nodes, ...added } })];
  const [older, newer] = schemas.map(
    (each, nth) => new Document({ replica: 1 + nth, schema: { body: content(each) } }),
  );
  const line = (text) => ({ type: 'p', text });
  const cells = ['one', 'two'].map((text) => ({ type: 'cell', children: [line(text)] }));
  const blocks = [{ type: 'table', children: cells }, { type: 'image' }, line('end')];
  older.apply(newer.change(({ body }) => body.push(...blocks)));

  const refused = [];
  const onUnknownNode = (type) => refused.push(type);
  const plugins = [sharedContent(older, ['body'], { onUnknownNode }), keymap(baseKeymap)];
  new EditorView(document.body, { state: EditorState.create({ schema: schemas[0], plugins }) });

  const show = ({ type, text, children }) => text[0]?.text ?? type + '(' + children.map(show) + ')';
  globalThis.tab = {
    refused,
    typeInNewer: () => newer.change(({ body }) => body.at(2).text.insert(0, 'the ')),
    merged() {
      older.apply(newer.updateSince());
      return older.value.body.map(show).join(' ');
    },
  };`;

declare const tab: { refused: string[]; typeInNewer(): unknown; merged(): string };

describe.skipIf(!hasChromium)('an older schema in Chromium', { timeout: 120_000 }, () => {
  let pages: Pages;
  afterAll(() => pages?.close());

  it('stores typing, and takes back the keys that reach an unknown node', async () => {
    pages = await Pages.open(PROGRAM);
    const page = await pages.visit(await pages.context());
    const lines = page.locator('.ProseMirror p');
    const refusals = (count: number) =>
      page.waitForFunction((expected) => tab.refused.length === expected, count);
    await page.evaluate(() => void tab.typeInNewer());

    // The image is shown as a blank paragraph.
    await lines.nth(2).click();
    await page.keyboard.insertText('x');
    await refusals(1);
    await page.keyboard.press('Control+a');
    await page.keyboard.press('Backspace');
    await refusals(2);
    expect(await lines.allTextContents()).toEqual(['one', 'two', '', 'end']);

    await lines.nth(3).click();
    await page.keyboard.press('End');
    await page.keyboard.insertText('!');
    await expect
      .poll(() => page.evaluate(() => tab.merged()), { timeout: 60_000 })
      .toBe('table(cell(one),cell(two)) image() the end!');
    expect(await page.evaluate(() => tab.refused)).toEqual(['image', 'cell']);
    expect(pages.complaints).toEqual([]);
  });
});
