/** Runs a program, bundled from this package's sources, in Chromium pages. */
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
// @boundaries-ignore how pages are bundled is decided once, at the root
import { bundleOf } from '../../../../scripts/checks/packed-bytes.ts';
// @boundaries-ignore how tests start Chromium is decided once, at the root
import { CHROMIUM_ARGS } from '../../../../scripts/testing/chromium.ts';

const CANDIDATES = [process.env.CHROMIUM_PATH, '/usr/bin/chromium', '/usr/bin/chromium-browser'];
const executablePath = CANDIDATES.find((path) => path !== undefined && existsSync(path));
export const hasChromium: boolean = executablePath !== undefined;

if (!hasChromium && process.env.CI === 'true') {
  throw new Error('The browser tests need Chromium: install it, or set CHROMIUM_PATH.');
}

/** Withholds `selectionchange` events during `act`, as a busy browser does in favour of input. */
export async function withLateSelection(page: Page, act: () => Promise<void>): Promise<void> {
  const withholding = await page.evaluateHandle(() => {
    const controller = new AbortController();
    const options = { capture: true, signal: controller.signal };
    addEventListener('selectionchange', (event) => event.stopImmediatePropagation(), options);
    return controller;
  });
  await act();
  await withholding.evaluate((controller) => {
    controller.abort();
    document.dispatchEvent(new Event('selectionchange'));
  });
}

export class Pages {
  readonly complaints: string[] = [];
  readonly #browser: Browser;
  readonly #address: string;
  readonly #close: () => unknown;

  private constructor(browser: Browser, address: string, close: () => unknown) {
    this.#browser = browser;
    this.#address = address;
    this.#close = close;
  }

  /** `program` resolves its imports relative to this package. */
  static async open(program: string, options?: Parameters<typeof bundleOf>[2]): Promise<Pages> {
    const code = bundleOf(program, fileURLToPath(new URL('../..', import.meta.url)), options);
    const server = createServer((request, response) => {
      const isCode = request.url === '/main.js';
      response.writeHead(200, { 'content-type': isCode ? 'text/javascript' : 'text/html' });
      const html = '<!doctype html><body><script type="module" src="/main.js"></script>';
      response.end(isCode ? code : html);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const browser = await chromium.launch({
      executablePath: executablePath as string,
      args: CHROMIUM_ARGS,
    });
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    return new Pages(browser, address, () => server.close());
  }

  /** Creates an isolated browser context. */
  context(): Promise<BrowserContext> {
    return this.#browser.newContext();
  }

  async visit(context: BrowserContext): Promise<Page> {
    const page = await context.newPage();
    page.on('pageerror', (error) => this.complaints.push(error.message));
    await page.goto(this.#address);
    return page;
  }

  async close(): Promise<void> {
    await this.#browser.close();
    this.#close();
  }
}
