/** Tables in Chromium. */
import { requireChromium } from '@ds/demo/built';
import { type Browser, chromium } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { agreement, BrowserUser } from '../../src/demo/browser-user.ts';
import { servedNotes } from '../support/served-notes.ts';

const WITHIN = { timeout: 60_000, interval: 50 };

describe.skipIf(requireChromium() === undefined)('a table', { timeout: 180_000 }, () => {
  const app = servedNotes();
  let browser: Browser;
  let ada: BrowserUser;
  let ben: BrowserUser;

  beforeAll(async () => {
    const args = ['--no-sandbox', '--disable-background-networking', '--disable-gpu'];
    browser = await chromium.launch({ executablePath: requireChromium()!, args });
    ada = await BrowserUser.visit(browser, app.visitAs('Ada'));
    ben = await BrowserUser.visit(browser, app.visitAs('Ben'));
  }, 120_000);
  afterAll(() => browser?.close());

  const shows = (user: BrowserUser, ...lines: string[]) =>
    expect.poll(() => user.lines(), WITHIN).toEqual(lines);
  const click = ({ page }: BrowserUser, name: string) =>
    page.getByRole('button', { name, exact: true }).click();
  const paste = ({ page }: BrowserUser, html: string) =>
    page.locator('.ProseMirror').evaluate((editor, html) => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/html', html);
      editor.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
    }, html);

  async function goTo(user: BrowserUser, text: string): Promise<void> {
    await user.page.locator('td, th').filter({ hasText: text }).first().click();
    await user.moveCursor('End');
  }

  /** Presses Tab before each text. */
  async function fill(user: BrowserUser, ...texts: string[]): Promise<void> {
    for (const text of texts) {
      await user.press('Tab');
      await user.page.keyboard.insertText(text);
    }
  }

  it('keeps its values under their headings when one of two users edits it offline', async () => {
    await ada.begin('Order\n');
    await click(ada, 'Table');
    await ada.page.keyboard.type('Item');
    await fill(ada, 'Count', 'Price', 'Ink', '3', '12', 'Pen', '5', '7');
    await ben.follow(ada);
    await shows(ben, 'Order', 'Item | Count | Price', 'Ink | 3 | 12', 'Pen | 5 | 7', '');

    await ben.goOffline();
    await goTo(ben, '7');
    await ben.page.keyboard.type('0');
    await fill(ben, 'Nib', '2', '99');

    await goTo(ada, 'Item');
    await click(ada, 'Add column');
    await fill(ada, 'Colour');
    await goTo(ada, 'Pen');
    await click(ada, 'Delete row');
    await ada.isSaved();
    await shows(
      ben,
      'Order',
      'Item | Count | Price',
      'Ink | 3 | 12',
      'Pen | 5 | 70',
      'Nib | 2 | 99',
      '',
    );

    await ben.goOnline();
    const start = ['Order', 'Item | Colour | Count | Price', 'Ink |  | 3 | 12', ' |  |  | 0'];
    expect(await agreement([ada, ben], 'Nib', 'Colour')).toEqual([...start, 'Nib |  | 2 | 99', '']);

    // Neither user has created this cell.
    await goTo(ben, 'Nib');
    await fill(ben, 'red');
    await shows(ada, ...start, 'Nib | red | 2 | 99', '');
    await ada.page.reload();
    await shows(ada, ...start, 'Nib | red | 2 | 99', '');
  });

  it('keeps its cells when Backspace or Delete reaches it from outside', async () => {
    await ada.begin('Kept\nabove\n');
    await click(ada, 'Table');
    await ada.page.keyboard.type('a');
    await fill(ada, 'b', 'c');
    const table = ['a | b | c', ' |  | ', ' |  | '];
    await ada.moveCursor('Control+End');
    await ada.press('Backspace', 'Backspace', 'Control+Backspace', 'Shift+Backspace');
    await ada.page.keyboard.type('below');
    await shows(ada, 'Kept', 'above', ...table, 'below');

    // An empty line next to the table is removed.
    await ada.moveCursor('Home');
    await ada.press('Enter');
    await ada.moveCursor('ArrowUp');
    await ada.press('Backspace', 'Backspace', '>');
    await shows(ada, 'Kept', 'above', ...table, '>below');

    await ada.page.locator('.line', { hasText: 'above' }).click();
    await ada.moveCursor('End');
    await ada.press('Enter', 'Delete', 'Delete', 'Control+Delete', '!');
    await shows(ada, 'Kept', 'above!', ...table, '>below');
  });

  it('can be pasted, and takes new and pasted lines in a cell', async () => {
    await ada.begin('Pasted\n');
    await paste(
      ada,
      '<table><tr><th>a</th><th>b</th></tr><tr><td><p>c</p></td><td>d</td></tr></table>',
    );
    await goTo(ada, 'c');
    await ada.press('Enter');
    await paste(ada, '<h2>e</h2><ul><li>f</li></ul>');
    await click(ada, 'Checklist');
    await shows(ada, 'Pasted', 'a | b', 'cef | d', '');
    expect(await ada.page.locator('td').first().locator('p').allTextContents()).toEqual([
      'c',
      'e',
      'f',
    ]);

    await click(ada, 'Delete table');
    await shows(ada, 'Pasted', '');
    expect(await ada.page.locator('.table-tools').isHidden()).toBe(true);
  });
});
