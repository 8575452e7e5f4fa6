/** Runs the demo as a process, and drives its pages as two users in Chromium. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { type BuiltDemo, requireChromium } from '@ds/demo/built';
import { type Browser, chromium } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { agreement, BrowserUser, until } from '../../src/demo/browser-user.ts';
import { type Notes, openNotes } from '../../src/open-notes.ts';
import { buildDemo } from '../support/built-demo.ts';

let built: BuiltDemo;

beforeAll(async () => {
  built = await buildDemo();
});

afterAll(() => built?.remove());

describe('the demo', () => {
  it('prints its address, serves the page there, and leaves nothing behind', async () => {
    const demo = built.run([]);
    const url = await demo.url();
    expect(await (await fetch(url)).text()).toContain('<title>Notes</title>');
    demo.signal('SIGINT');
    expect(await demo.exited).toBe(0);
    expect(demo.leftovers()).toEqual([]);
    await demo.close();
  });

  it.skipIf(requireChromium() === undefined)(
    'ends with 0 when two people who wrote apart agree, also after a restart',
    async () => {
      const demo = built.run(['--headless', '--json']);
      expect(await demo.exited, demo.output).toBe(0);
      expect(demo.result()).toMatchObject({ good: true, survivedRestart: true });
      expect(demo.leftovers()).toEqual([]);
      await demo.close();
    },
  );
});

describe.skipIf(requireChromium() === undefined)('a page', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-notes-pages-'));
  const complaints: unknown[] = [];
  const complain = (complaint: unknown): void => void complaints.push(complaint);
  let browser: Browser;
  let notes: Notes;
  let ada: BrowserUser;
  let ben: BrowserUser;

  const serve = async (port: number, kept = directory): Promise<void> => {
    const webDirectory = join(built.directory, 'web');
    const serverProgram = join(built.directory, 'server.js');
    notes = await openNotes({
      directory: kept,
      webDirectory,
      serverProgram,
      port,
      onFailure: complain,
    });
  };

  beforeAll(async () => {
    // The server restarts on this port.
    await serve((await freePorts(1))[0]!);
    const args = ['--no-sandbox', '--disable-background-networking', '--disable-gpu'];
    browser = await chromium.launch({ executablePath: requireChromium()!, args });
    const { url } = notes;
    ada = await BrowserUser.visit(browser, { url, name: 'Ada', complain });
    ben = await BrowserUser.visit(browser, { url, name: 'Ben', complain });
  });

  afterAll(async () => {
    await browser?.close();
    await notes?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  /** Each test has a note of its own, which both have open. */
  beforeEach(async () => {
    await ada.begin('Dinner\n[] bread\ntomatoes\nolives');
    await ben.follow(ada);
    await agreement([ada, ben], 'olives');
    return () => expect(complaints).toEqual([]);
  });

  it("undoes the user's own edits and keeps those of others", async () => {
    await ada.page.getByRole('checkbox', { name: 'olives' }).click();
    await agreement([ada, ben], '[x] olives');
    await ben.drag('olives', 'bread');
    await agreement([ada, ben], 'bread\n[x] olives');
    await ada.page.getByRole('button', { name: 'Undo' }).click();
    await agreement([ada, ben], 'bread\n[ ] olives');
    await ben.page.getByRole('button', { name: 'Undo' }).click();
    await agreement([ada, ben], 'tomatoes\n[ ] olives');
  });

  it('leaves the focus in the name field when an untitled note opens', async () => {
    await ada.page.getByRole('button', { name: /^New note/ }).click();
    await ada.page.locator('.ProseMirror.untitled:focus').waitFor();
    await ben.page.getByLabel('Your name').focus();
    await ben.page.evaluate((url) => location.assign(url), ada.page.url());
    await ben.page.locator('.ProseMirror.untitled').waitFor();
    expect(await ben.page.locator('.me input:focus').count()).toBe(1);
  });

  /** Puts the cursor `offset` characters into the line with these words. */
  const goTo = async (user: BrowserUser, words: string, offset: number): Promise<void> => {
    await user.page.locator('.line p', { hasText: words }).click();
    await user.moveCursor('Home', ...Array.from({ length: offset }, () => 'ArrowRight'));
  };
  const apart = async (edit: () => Promise<void>): Promise<void> => {
    await Promise.all([ada.goOffline(), ben.goOffline()]);
    await edit();
    await Promise.all([ada.goOnline(), ben.goOnline()]);
  };

  it('keeps words typed into a line that another user joins to the previous one', async () => {
    await apart(async () => {
      await goTo(ada, 'olives', 0);
      // The first Backspace removes the checkbox.
      await ada.press('Backspace', 'Backspace');
      await ben.write(' and capers');
      expect((await ada.lines()).at(-1)).toBe('[ ] tomatoesolives');
    });
    const lines = await agreement([ada, ben], 'tomatoesolives and capers');
    expect(lines).toEqual(['Dinner', '[ ] bread', '[ ] tomatoesolives and capers']);
  });

  it('keeps each letter once when two users press Enter in one line', async () => {
    await apart(async () => {
      await goTo(ada, 'tomatoes', 2);
      await ada.press('Enter');
      await goTo(ben, 'tomatoes', 4);
      await ben.press('Enter');
      expect(await ben.lines()).toContain('[ ] toma');
    });
    const lines = await agreement([ada, ben], '[ ] ma\n');
    expect(lines.slice(2)).toEqual(['[ ] to', '[ ] ma', '[ ] toes', '[ ] olives']);
  });

  it("keeps another user's words in a new line when Enter is undone", async () => {
    await ada.write('\n');
    await agreement([ada, ben], 'olives\n');
    await ben.write('capers');
    await agreement([ada, ben], 'olives\n[ ] capers');
    await ada.press('Control+z');
    await agreement([ada, ben], '[ ] olivescapers');
  });

  it('shares a link, and asks again for an address that is unsafe', async () => {
    const answers = ['javascript:void 0', 'https://example.org/olives'];
    const questions: string[] = [];
    ada.page.on('dialog', (dialog) => {
      questions.push(dialog.message());
      void dialog.accept(answers.shift());
    });
    await ada.write(' ');
    await ada.press('Control+k');
    const link = ben.page.locator('.ProseMirror a');
    expect(await link.getAttribute('href')).toBe('https://example.org/olives');
    expect(questions[1]).toContain('must start with');
    ada.page.removeAllListeners('dialog');
  });

  it('restores a deleted note once when two users restore it', async () => {
    const { hash } = new URL(ada.page.url());
    const people = [ada, ben];
    const count = (): Promise<number[]> =>
      Promise.all(people.map(({ page }) => page.locator(`.kept a[href="${hash}"]`).count()));
    await ada.page.getByRole('button', { name: 'Delete' }).click();
    const back = people.map(({ page }) => page.getByRole('button', { name: 'Restore' }));
    await Promise.all(back.map((button) => button.waitFor()));
    expect(await count()).toEqual([0, 0]);
    await Promise.all(people.map(({ page }) => page.context().setOffline(true)));
    await Promise.all(back.map((button) => button.click()));
    await Promise.all(people.map(({ page }) => page.context().setOffline(false)));
    await Promise.all(people.map((person) => person.isSaved()));
    expect(await count()).toEqual([1, 1]);
    await agreement(people, 'olives');
  });

  const hashOf = ({ page }: BrowserUser): string => new URL(page.url()).hash;
  const listed = ({ page }: BrowserUser, list: string): Promise<string[]> =>
    page.locator(`${list} a > span`).allTextContents();

  it('stays in its note while another user creates, edits and deletes notes', async () => {
    await ben.page.goto(notes.url);
    await agreement([ada, ben], 'olives');
    const dinner = hashOf(ada);
    await ben.write(' and');
    await ada.begin('Lunch');
    await ben.page.locator('.kept li:first-child', { hasText: 'Lunch' }).waitFor();
    await ben.page.keyboard.type(' capers');
    expect([(await ben.lines()).at(-1), await ada.lines()]).toEqual([
      '[ ] olives and capers',
      ['Lunch', ''],
    ]);

    await ada.follow(ben);
    await ada.page.getByRole('button', { name: 'Delete' }).click();
    await ben.page.getByText('This note is deleted').waitFor();
    await ben.page.keyboard.type(' too');
    await ada.page.getByRole('button', { name: 'Restore' }).click();
    await agreement([ada, ben], 'olives and capers too');
    await ben.page.getByText('is deleted').waitFor({ state: 'hidden' });
    expect(hashOf(ben)).toBe(dinner);
  });

  it('deletes one note for a double click, and restores it after a reload', async () => {
    const hash = hashOf(ada);
    const { length } = await listed(ada, '.kept');
    await ada.page.getByRole('button', { name: 'Delete' }).dblclick();
    expect(await listed(ada, '.kept')).toHaveLength(length - 1);
    expect(await ada.page.getByRole('button', { name: 'Restore' }).isVisible()).toBe(true);
    await ada.isSaved();

    await ben.page.goto(notes.url);
    await ben.page.getByText('Recently deleted').click();
    await ben.page.locator(`.bin a[href="${hash}"]`).click();
    await ben.page.getByRole('button', { name: 'Restore' }).click();
    await ada.page.locator(`.kept a[href="${hash}"]`).waitFor();
    await agreement([ada, ben], 'olives');
  });

  it('says that a note which it has never had is not available offline', async () => {
    await ada.begin('Unseen\nby Ben');
    const link = ben.page.locator('.kept a', { hasText: 'Unseen' });
    await link.waitFor();
    await ben.goOffline();
    await link.click();
    await ben.page.getByText('not available offline').waitFor();
    expect(await ben.page.locator('.ProseMirror').count()).toBe(0);
    await ben.goOnline();
    await agreement([ada, ben], 'Unseen\nby Ben');
    expect(await link.count()).toBe(1);
  });

  it('lets a note be created offline, and written after a reload', async () => {
    await ada.page.evaluate(() => navigator.serviceWorker.ready);
    await ada.goOffline();
    await ada.begin('On the train');
    await ada.page.locator('.kept a', { hasText: 'On the train' }).waitFor();
    await ada.page.locator('.side').getByText('Saved on this device').waitFor();
    await ada.page.reload();
    await ada.write('to Basel');
    await ada.goOnline();
    await ben.follow(ada);
    await agreement([ada, ben], 'On the train\nto Basel');
  });

  it('gives no warning for typing while offline', async () => {
    await ada.goOffline();
    const banner = ada.page.locator('.offline');
    await banner.evaluate((element: HTMLElement) => {
      const record = (): void => {
        element.dataset.seen += element.textContent;
      };
      new MutationObserver(record).observe(element, { childList: true });
    });
    await ada.write('\nbasil');
    await ada.page.locator('.side').getByText('Saved on this device').waitFor();
    const seen = await banner.getAttribute('data-seen');
    expect(seen).toContain('is kept on this device');
    expect(seen).not.toContain('keep this page open');
    await ada.goOnline();
  });

  it('moves the same line again at each Alt+Up or Alt+Down, with its cursor', async () => {
    await goTo(ada, 'olives', 2);
    await ada.press('Alt+ArrowUp', 'Alt+ArrowUp', 'x');
    await agreement([ada, ben], 'Dinner\n[ ] olxives\n[ ] bread\n[ ] tomatoes');
    await ada.press('Alt+ArrowDown', 'Alt+ArrowDown', 'y');
    await agreement([ada, ben], 'Dinner\n[ ] bread\n[ ] tomatoes\n[ ] olxyives');
  });

  it('changes and removes the whole link that the cursor is in', async () => {
    const answers = ['https://example.org/a', 'https://example.org/b', ''];
    const offered: string[] = [];
    ada.page.on('dialog', (dialog) => {
      offered.push(dialog.defaultValue());
      void dialog.accept(answers.shift());
    });
    await goTo(ada, 'tomatoes', 1);
    await ada.moveCursor(...Array.from({ length: 5 }, () => 'Shift+ArrowRight'));
    await ada.press('Control+k');
    await goTo(ada, 'tomatoes', 3);
    await ada.press('Control+k');
    const link = ada.page.locator('.ProseMirror a[href$="/b"]');
    expect(await link.textContent()).toBe('omato');
    await ada.press('Control+k');
    await link.waitFor({ state: 'detached' });
    await agreement([ada, ben], '[ ] tomatoes\n');
    expect(offered).toEqual(['', 'https://example.org/a', 'https://example.org/b']);
    ada.page.removeAllListeners('dialog');
  });

  it('fits its toolbar on a phone, and shows there that the note is saved', async () => {
    const viewport = ada.page.viewportSize()!;
    await ada.page.setViewportSize({ width: 320, height: 640 });
    await ada.isSaved();
    const rightmost = await ada.page
      .locator('.bar button')
      .evaluateAll((all) => Math.max(...all.map((one) => one.getBoundingClientRect().right)));
    expect(rightmost).toBeLessThanOrEqual(320);
    await ada.page.setViewportSize(viewport);
  });

  it('keeps what was written offline, for all tabs, until the server has it', async () => {
    await ada.page.evaluate(() => navigator.serviceWorker.ready);
    await ada.goOffline();
    await ada.write('\nbasil');
    const tab = await ada.openTab();
    await agreement([ada, tab], 'basil');
    await tab.write('\npepper');
    await agreement([ada, tab], 'pepper');
    await tab.page.close();
    const { port } = new URL(notes.url);
    await notes.close();
    await ada.page.reload();
    await agreement([ada], 'basil\n[ ] pepper');
    await ada.goOnline();
    await serve(Number(port));
    await agreement([ada, ben], 'basil\n[ ] pepper');
  });

  it('warns when browser storage is full while offline', async () => {
    const devtools = await ada.page.context().newCDPSession(ada.page);
    const { origin } = new URL(notes.url);
    await devtools.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 1 });
    await ada.goOffline();
    await ada.write('\nbasil');
    // Browsers do not look at the quota for each small write.
    await until('Ada is warned', async () => {
      await ada.write('.');
      return ada.page.getByText('keep this page open').isVisible();
    });
    await devtools.send('Storage.overrideQuotaForOrigin', { origin });
    await ada.goOnline();
    await agreement([ada, ben], 'basil');
  });

  // Must run last, because it discards the other tests' notes.
  it('says that the server has other notes now, and shows them', async () => {
    const { port } = new URL(notes.url);
    await notes.close();
    await serve(0, join(directory, 'others'));
    const cleo = await BrowserUser.visit(browser, { url: notes.url, name: 'Cleo', complain });
    await cleo.begin('From others');
    await cleo.isSaved();
    await cleo.leave();
    await notes.close();
    await serve(Number(port), join(directory, 'others'));
    await ada.page.getByText('The server has other notes now').waitFor();
    await Promise.all([
      ada.page.waitForEvent('load'),
      ada.page.getByRole('button', { name: 'Show the new ones' }).click(),
    ]);
    await agreement([ada], 'From others');
  });
});
