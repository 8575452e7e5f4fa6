/** The main path in a stock Firefox, which Puppeteer can drive and Playwright cannot. */
import { type Browser, launch, type Page } from 'puppeteer-core';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore how a stock browser is kept off the network is decided once
import {
  FIREFOX_PREFERENCES,
  lacksBrowser,
  PROGRAMS,
} from '../../../../packages/internal/test/browsers.ts';
import { servedNotes } from '../support/served-notes.ts';

const WITHIN = { timeout: 90_000, interval: 50 };

describe.skipIf(lacksBrowser('firefox'))('in Firefox', { timeout: 300_000 }, () => {
  const app = servedNotes();

  async function visit(browser: Browser, name: string): Promise<Page> {
    const { url, complain } = app.visitAs(name);
    const page = await (await browser.createBrowserContext()).newPage();
    page.setDefaultTimeout(WITHIN.timeout);
    page.on('pageerror', complain);
    await page.setViewport({ width: 1_100, height: 720 });
    await page.goto(url);
    await page.waitForSelector('.new:enabled');
    return page;
  }

  /** The title and the items of the checklist. Another user's cursor adds a name to a line. */
  const shows = (page: Page, ...lines: string[]) =>
    expect
      .poll(
        () =>
          page.$$eval('.ProseMirror > :is(h1, .task)', (all) =>
            all.map((each) => each.textContent),
          ),
        WITHIN,
      )
      .toEqual(lines.map((line) => expect.stringContaining(line)));

  async function addItem(page: Page, words: string): Promise<void> {
    await page.bringToFront();
    await page.click('.line:last-child > p');
    // ProseMirror reads the selection on an asynchronous event.
    await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => setTimeout(done))));
    await page.keyboard.press('Enter');
    await page.keyboard.type(words);
  }

  it('two users write in one note, and lose nothing when a server is killed', async () => {
    await using browser = await launch({
      browser: 'firefox',
      executablePath: PROGRAMS.firefox,
      extraPrefsFirefox: FIREFOX_PREFERENCES,
      timeout: WITHIN.timeout,
    });
    const ada = await visit(browser, 'Ada');
    await ada.click('.new');
    await ada.waitForSelector('.ProseMirror:focus');
    await ada.keyboard.type('Dinner\n[] bread');
    const ben = await visit(browser, 'Ben');
    await shows(ben, 'Dinner', 'bread');
    await addItem(ben, 'olives');
    await shows(ada, 'Dinner', 'bread', 'olives');

    await ada.bringToFront();
    await ada.locator('.servers button').click();
    await addItem(ada, 'basil');
    await shows(ben, 'Dinner', 'bread', 'olives', 'basil');
    await ada.reload();
    await shows(ada, 'Dinner', 'bread', 'olives', 'basil');
  });
});
