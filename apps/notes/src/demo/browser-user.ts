/**
 * A scripted user with a browser context of its own, who operates the page by keyboard and mouse.
 */
import { DemoError } from '@ds/demo';
import type { Browser, BrowserContext, Page } from 'playwright-core';

const WITHIN_MS = 120_000;
const POLL_EVERY_MS = 50;
/** ProseMirror restores its own selection 20 ms after it gains the focus. */
const FOCUS_MS = 25;

export interface VisitOptions {
  readonly url: string;
  readonly name: string;
  /** Receives the page's errors. */
  readonly complain: (complaint: string) => void;
}

export class BrowserUser {
  readonly page: Page;
  readonly #options: VisitOptions;

  private constructor(page: Page, options: VisitOptions) {
    this.page = page;
    this.#options = options;
  }

  /** Opens the page in a new browser context. */
  static async visit(browser: Browser, options: VisitOptions): Promise<BrowserUser> {
    const viewport = { width: 1_100, height: 720 };
    const context = await browser.newContext({ viewport, colorScheme: 'light' });
    context.setDefaultTimeout(WITHIN_MS);
    const person = await BrowserUser.#open(context, options);
    // The page is ready when it enables this button.
    await person.page.locator('.new:enabled').waitFor();
    await person.page.getByLabel('Your name').fill(options.name);
    return person;
  }

  static async #open(
    context: BrowserContext,
    { url, name, complain }: VisitOptions,
  ): Promise<BrowserUser> {
    const page = await context.newPage();
    page.on('pageerror', (error) => complain(`${name}: ${error.stack ?? error.message}`));
    await page.goto(url);
    return new BrowserUser(page, { url, name, complain });
  }

  get name(): string {
    return this.#options.name;
  }

  /** Another tab of the same browser, with the same note. */
  openTab(): Promise<BrowserUser> {
    return BrowserUser.#open(this.page.context(), { ...this.#options, url: this.page.url() });
  }

  /**
   * The open note, a line each: `[x] bread`, `- tea`, `# To do`. The first is the title.
   * A table has a line for each row: `Ink | 3 | 12`.
   */
  lines(): Promise<string[]> {
    return this.page.locator('.ProseMirror').evaluate((note) => {
      const signs: Record<string, string> = { task: '[ ] ', bullet: '- ', number: '1. ' };
      const copy = note.cloneNode(true) as HTMLElement;
      for (const cursor of copy.querySelectorAll('.ProseMirror-otherCursor')) cursor.remove();
      return [...copy.children].flatMap((line) => {
        if (line instanceof HTMLTableElement) {
          return [...line.rows].map(({ cells }) =>
            [...cells].map((cell) => cell.textContent).join(' | '),
          );
        }
        const [, kind = ''] = line.className.split(' ');
        const sign = line.classList.contains('done') ? '[x] ' : (signs[kind] ?? '');
        return sign + line.textContent;
      });
    });
  }

  async press(...keys: readonly string[]): Promise<void> {
    for (const key of keys) await this.page.keyboard.press(key);
  }

  /** Creates a note. */
  async begin(text: string): Promise<void> {
    await this.page
      .getByRole('button', { name: /^New note|^Write the first/ })
      .first()
      .click();
    await this.page.locator('.ProseMirror:focus').waitFor();
    await this.page.keyboard.type(text);
  }

  /** Opens the note that another user has open. */
  async follow({ page }: BrowserUser): Promise<void> {
    const { hash } = new URL(page.url());
    const link = `.notes a[href="${hash}"]`;
    // A click is lost if the list changes between the press and the release, as when it is reordered.
    await until(`${this.name} has opened the note`, async () => {
      await this.page.locator(link).click();
      return (await this.page.evaluate(() => location.hash)) === hash;
    });
    await this.page.locator(`${link}[aria-current]`).waitFor();
    await this.page.locator('.ProseMirror').waitFor();
  }

  /** Writes at the end of the note. */
  async write(text: string): Promise<void> {
    await this.page.locator('.ProseMirror').focus();
    await this.moveCursor('Control+End');
    await this.page.keyboard.type(text);
  }

  /** Presses keys in the focused editor, and waits until it has noticed the new selection. */
  async moveCursor(...keys: readonly string[]): Promise<void> {
    await this.page.evaluate((ms) => new Promise((done) => setTimeout(done, ms)), FOCUS_MS);
    await this.press(...keys);
    // ProseMirror reads the selection on this event, which a busy browser fires late.
    await this.page.evaluate(() => document.dispatchEvent(new Event('selectionchange')));
  }

  /** Drags the line with these words to just below another one. */
  async drag(words: string, below: string): Promise<void> {
    const line = this.page.locator('.line', { hasText: words });
    await line.hover();
    await line.locator('.grip').hover();
    await this.page.mouse.down();
    const box = await this.page.locator('.line', { hasText: below }).boundingBox();
    if (box === null) throw new DemoError(`${this.name} does not see '${below}'.`);
    await this.page.mouse.move(box.x + 10, box.y + box.height - 3, { steps: 3 });
    await this.page.mouse.up();
  }

  /** The name of the server that the page says it is on. */
  async server(): Promise<string> {
    return String(await this.page.locator('.servers .own').textContent()).replace(/:.*/, '');
  }

  async killServer(): Promise<void> {
    await this.page.getByRole('button', { name: 'Kill my server' }).click();
  }

  goOffline(): Promise<void> {
    return this.page.context().setOffline(true);
  }

  goOnline(): Promise<void> {
    return this.page.context().setOffline(false);
  }

  async isSaved(): Promise<void> {
    await this.page.getByText('Saved', { exact: true }).filter({ visible: true }).waitFor();
  }

  async leave(): Promise<void> {
    await this.page.context().close();
  }
}

/** Waits until all users see the same note and it contains `parts`. Returns its lines. */
export async function agreement(
  people: readonly BrowserUser[],
  ...parts: readonly string[]
): Promise<string[]> {
  let all: string[][] = [];
  await until(`${people.map(({ name }) => name).join(' and ')} see the same`, async () => {
    all = await Promise.all(people.map((person) => person.lines()));
    const texts = all.map((lines) => lines.join('\n'));
    return new Set(texts).size === 1 && parts.every((part) => texts[0]?.includes(part));
  });
  return all[0] ?? [];
}

/** @throws {DemoError} on timeout. */
export async function until(
  what: string,
  holds: () => Promise<boolean>,
  signal?: AbortSignal,
): Promise<void> {
  for (let waitedMs = 0; !(await holds()); waitedMs += POLL_EVERY_MS) {
    signal?.throwIfAborted();
    if (waitedMs > WITHIN_MS) throw new DemoError(`Timed out waiting until ${what}.`);
    await new Promise((resolve) => setTimeout(resolve, POLL_EVERY_MS));
  }
}
