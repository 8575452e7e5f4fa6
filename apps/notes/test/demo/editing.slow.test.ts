/** Everyday editing in Chromium, and what the page says about it. */
import { requireChromium } from '@ds/demo/built';
import { type Browser, chromium } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { agreement, BrowserUser } from '../../src/demo/browser-user.ts';
import { servedNotes } from '../support/served-notes.ts';

const WITHIN = { timeout: 60_000, interval: 50 };

describe.skipIf(requireChromium() === undefined)('a page', { timeout: 180_000 }, () => {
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
  const listedTitle = ({ page }: BrowserUser, hash: string) =>
    expect.poll(() => page.locator(`.notes a[href="${hash}"] > span`).textContent(), WITHIN);
  const hashOf = ({ page }: BrowserUser): string => new URL(page.url()).hash;
  const paste = ({ page }: BrowserUser, data: string, type = 'text/html') =>
    page.locator('.ProseMirror').evaluate(
      (editor, { data, type }) => {
        const clipboardData = new DataTransfer();
        clipboardData.setData(type, data);
        editor.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
      },
      { data, type },
    );

  it('undoes three words in one step', async () => {
    await ada.begin('Dinner\n');
    await ben.follow(ada);
    // A pause begins a new step, and a busy machine must not cause one.
    await ada.page.evaluate(() => {
      const [now, time] = [Date.now, Date.now()];
      Object.assign(window, { now });
      Date.now = () => time;
    });
    await ada.page.keyboard.type('bread and olives', { delay: 60 });
    await ada.page.evaluate('void (Date.now = now)');
    await ada.press('Control+z');
    await shows(ada, 'Dinner', '');
  });

  it('makes a title of what is typed over the whole note', async () => {
    await ada.begin('Dinner\nbread\nolives');
    await ada.moveCursor('Control+a');
    await ada.page.keyboard.type('Shopping');
    await shows(ada, 'Shopping', '');
  });

  it('copies a whole note into a new one', async () => {
    await ada.begin('Dinner\n[] bread');
    await ada.press('Shift+Enter');
    await ada.page.keyboard.type('rye\nolives');
    const lines = await ada.lines();
    await ada.moveCursor('Control+a', 'Control+c');
    await ada.begin('');
    await ada.press('Control+v');
    await shows(ada, ...lines);
  });

  it.each([
    ['Delete', ['Control+Home', 'End']],
    ['Backspace', ['Home']],
  ])('joins the only line to the title with %s', async (key, moves) => {
    await ada.begin('Dinner\n');
    await ada.press('Control+b');
    await ada.page.keyboard.type('bread');
    await ada.moveCursor(...moves);
    await ada.press(key, '+');
    await shows(ada, 'Dinner+bread', '');
  });

  it('moves nothing if the dragged line is deleted meanwhile', async () => {
    await ada.begin('Dinner\nbread\ntomatoes\nolives\nbasil');
    await ben.follow(ada);
    await agreement([ada, ben], 'basil');
    const line = (words: string) => ada.page.locator('.line', { hasText: words });
    await line('tomatoes').hover();
    await line('tomatoes').locator('.grip').hover();
    await ada.page.mouse.down();
    const { x, y, height } = (await line('basil').boundingBox())!;
    await ada.page.mouse.move(x, y + height);

    await ben.page.locator('.line p', { hasText: 'tomatoes' }).click();
    await ben.moveCursor('End', 'Shift+Home');
    await ben.press('Backspace', 'Backspace');
    await shows(ada, 'Dinner', 'bread', 'olives', 'basil');
    await ada.page.mouse.move(x + 5, y + height);
    await ada.page.mouse.up();
    expect(await ada.lines()).toEqual(['Dinner', 'bread', 'olives', 'basil']);
  });

  it('keeps the formatting and line breaks of pasted HTML', async () => {
    await ada.begin('Dinner\n');
    const span = (weight: number, words: string) =>
      `<span style="font-weight:${weight};white-space:pre-wrap">${words}</span>`;
    const first = `<p>${span(400, 'fresh ')}${span(700, 'bread')}<br>${span(400, 'rye')}</p>`;
    await paste(ada, `<b style="font-weight:normal">${first}<br><p>olives<br></p></b>`);
    await shows(ada, 'Dinner', 'fresh bread\nrye', 'olives');
    expect(await ada.page.locator('.ProseMirror strong').allTextContents()).toEqual(['bread']);
  });

  it("keeps a list's numbers on one line", async () => {
    await ada.begin('Dinner\n');
    await paste(ada, `<ol>${'<li>bread</li>'.repeat(101)}</ol>`);
    const heights = await ada.page
      .locator('.line.number')
      .evaluateAll((lines) => lines.map((line) => line.clientHeight));
    expect([heights.length, new Set(heights).size]).toEqual([101, 1]);
  });

  it('lists the merged title after concurrent edits, although both users have moved on', async () => {
    await ada.begin('Dinner');
    await ben.follow(ada);
    await agreement([ada, ben], 'Dinner');
    const hash = hashOf(ada);
    for (const [user, key, words] of [
      [ada, 'Home', 'Late '],
      [ben, 'End', ' party'],
    ] as const) {
      await user.goOffline();
      await user.page.locator('.ProseMirror h1').click();
      await user.moveCursor(key);
      await user.page.keyboard.type(words);
      await listedTitle(user, hash).toContain(words);
      await user.begin('Other');
    }
    await Promise.all([ada.goOnline(), ben.goOnline()]);
    for (const user of [ada, ben]) await listedTitle(user, hash).toBe('Late Dinner party');
  });

  it('sends the note that a closed tab has written offline', async () => {
    await ada.page.evaluate(() => navigator.serviceWorker.ready);
    await ada.goOffline();
    const tab = await ada.openTab();
    await tab.page.locator('.ProseMirror').waitFor();
    await tab.begin('Picnic\nlemonade');
    const hash = hashOf(tab);
    await tab.page.close();
    await ada.goOnline();
    await ben.page.locator(`.notes a[href="${hash}"]`).click();
    await shows(ben, 'Picnic', 'lemonade');
    await ada.isSaved();
  });

  it('keeps the note that two taps on + create on a phone', async () => {
    const viewport = { width: 375, height: 700 };
    await using context = await browser.newContext({ viewport, isMobile: true, hasTouch: true });
    const page = await context.newPage();
    await page.goto(app.visitAs('Cleo').url);
    await page.locator('.notes.kept a').first().waitFor();
    const before = await page.locator('.notes.kept a').count();
    const { x, y, width, height } = (await page.locator('.new:enabled').boundingBox())!;
    for (const _ of [1, 2]) {
      await page.touchscreen.tap(x + width / 2, y + height / 2);
      await page.locator('.ProseMirror').waitFor();
    }
    expect(await page.locator('.notes.kept a').count()).toBe(before + 1);
  });

  it.each([
    ['text/plain', 'word', ['word!', '']],
    ['text/plain', 'one\ntwo', ['one', 'two!']],
    ['text/html', '<span>a <b>bold</b> word</span>', ['a bold word!', '']],
    ['text/html', '<h1>New</h1><ul><li>item</li></ul>', ['New', '- item!']],
  ])('begins with the title when %s %j is pasted over everything', async (type, data, lines) => {
    await ada.begin('Old\n- text');
    await ada.moveCursor('Control+a');
    await paste(ada, data, type);
    await ada.press('!');
    await shows(ada, ...lines);
  });

  // Must run last, because it discards the other tests' notes.
  it('warns after a restart without data, and shows no lost note as blank', async () => {
    await ben.begin('Only here\nsecret');
    const hash = hashOf(ben);
    await listedTitle(ada, hash).toBe('Only here');
    await ben.leave();
    await app.restartEmpty();
    await ada.page.getByText('The server has other notes now').waitFor();
    await ada.page.locator(`.notes a[href="${hash}"]`).click();
    await ada.page.getByText('This note is not on this device').waitFor();
    expect(await ada.page.locator('.side .saving').textContent()).toBe('Saved on this device');

    const banners = ada.page.locator(':is(.notice, .offline):visible');
    expect(await banners.count()).toBe(1);
    await ada.page.locator('.notice .close').click();
    expect(await banners.allTextContents()).toEqual(['What you write here stays on this device.']);
  });
});
