/**
 * The headless scenario, in two real pages: two users on different servers edit one note, and one
 * kills her server while typing. They go offline, drag the same item to different positions,
 * reconnect and converge. The whole app then restarts and still has the note.
 */
import { join } from 'node:path';
import { DemoError, findChromium } from '@ds/demo';
import { type Browser, chromium } from 'playwright-core';
import type { Notes } from '../open-notes.ts';
import { agreement, BrowserUser, until } from './browser-user.ts';

export interface ScenarioOptions {
  open(): Promise<Notes>;
  /** Reports each step. */
  readonly tell: (step: string) => void;
  /** The directory for screenshots. */
  readonly pictures: string | undefined;
  readonly signal: AbortSignal;
}

export interface ScenarioResult {
  /** The lines of the converged note. */
  readonly lines: readonly string[];
  readonly survivedRestart: boolean;
  /** Errors raised in the pages. */
  readonly complaints: readonly string[];
}

/** @throws {DemoError} if Chromium is missing, or a step times out. */
export async function runScenario(options: ScenarioOptions): Promise<ScenarioResult> {
  const executablePath = findChromium();
  if (executablePath === undefined) {
    throw new DemoError('--headless needs Chromium: install it, or set CHROMIUM_PATH.');
  }
  const browser = await chromium.launch({
    executablePath,
    args: ['--no-sandbox', '--disable-background-networking'],
    handleSIGINT: false,
    handleSIGTERM: false,
    handleSIGHUP: false,
  });
  const end = (): void => void browser.close();
  options.signal.addEventListener('abort', end);
  try {
    return await play(browser, options);
  } catch (error) {
    options.signal.throwIfAborted();
    throw error;
  } finally {
    options.signal.removeEventListener('abort', end);
    await browser.close();
  }
}

async function play(browser: Browser, options: ScenarioOptions): Promise<ScenarioResult> {
  const { open, tell, pictures } = options;
  const complaints: string[] = [];
  const visit = (url: string, name: string): Promise<BrowserUser> =>
    BrowserUser.visit(browser, { url, name, complain: (complaint) => complaints.push(complaint) });
  const picture = async ({ page }: BrowserUser, title: string): Promise<void> => {
    if (pictures !== undefined) await page.screenshot({ path: join(pictures, `${title}.png`) });
  };
  let notes = await open();
  try {
    const ada = await visit(notes.url, 'Ada');
    await ada.begin('Saturday dinner\nWe are six.\n[] bread\ntomatoes\nolives');
    const ben = await visit(ada.page.url(), 'Ben');
    await agreement([ada, ben], 'olives');
    await ben.write('\nwine');
    await until("Ada sees Ben's cursor", async () => {
      return (await ada.page.locator('.ProseMirror-otherName').allTextContents()).includes('Ben');
    });
    await agreement([ada, ben], 'wine');
    tell("Ada and Ben write a list together, and see each other's cursors");
    await picture(ada, 'together');

    const killed = await ada.server();
    if (killed === (await ben.server())) throw new DemoError('Both users are on one server.');
    await ada.write('\n');
    await Promise.all([ada.page.keyboard.type('lemons and mint', { delay: 40 }), ada.killServer()]);
    await agreement([ada, ben], 'lemons and mint');
    tell(`Ada kills ${killed} while typing, moves to ${await ada.server()}, and loses nothing`);
    await picture(ada, 'killed');

    await Promise.all([ada.goOffline(), ben.goOffline()]);
    await ada.drag('bread', 'wine');
    await ben.drag('bread', 'tomatoes');
    await ben.page.getByRole('checkbox', { name: 'bread' }).click();
    await ada.write('\nbasil');
    await picture(ada, 'offline');
    tell('offline, both drag the bread to different positions, and Ben ticks it off');
    await Promise.all([ada.goOnline(), ben.goOnline()]);
    const lines = await agreement([ada, ben], 'basil', '[x] bread');
    if (lines.filter((line) => line.includes('bread')).length !== 1) {
      throw new DemoError('The bread is there twice.');
    }
    tell('after reconnecting they see the same list, with the bread in one position');
    await Promise.all([ada.isSaved(), ben.isSaved()]);
    await Promise.all([ada.leave(), ben.leave()]);
    await notes.close();
    notes = await open();
    const cleo = await visit(notes.url, 'Cleo');
    const found = await agreement([cleo], 'basil');
    tell('everything has restarted, and Cleo finds what they wrote');
    await cleo.leave();
    return { lines, survivedRestart: String(found) === String(lines), complaints };
  } finally {
    await notes.close();
  }
}
