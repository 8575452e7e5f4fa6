/** End-to-end test of the demo: real processes, killed at random, and the page in Chromium. */
import { fileURLToPath } from 'node:url';
import { demoRunner, requireChromium } from '@ds/demo/built';
import { chromium, type Page } from 'playwright-core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { PROGRAMS } from '../programs.ts';
import type { Result } from '../src/demo/scenario.ts';

const executablePath = requireChromium();
const root = fileURLToPath(new URL('..', import.meta.url));
const run = demoRunner({ root, programs: PROGRAMS });

it('finishes every order while processes are killed, and all books balance', async (context) => {
  // With the default attempts, one slow restart can compensate most of so few orders.
  const demo = run(context, '--headless', '--json', '--orders', '200', '--attempts', '20');
  expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('balance')]);
  const result = demo.result<Result>();
  expect(result).toMatchObject({ orders: 200, faults: [] });
  expect(result.completed + result.cancelled).toBe(200);
  expect(result.completed).toBeGreaterThan(100);
});

it('exits with 2 and an error message for invalid options', async (context) => {
  const demo = run(context, '--orders', 'many');
  expect([await demo.exited, demo.output]).toEqual([2, expect.stringMatching(/an integer/)]);
});

it.skipIf(!executablePath)(
  'lets a visitor kill processes and resolve parked orders',
  async (context) => {
    const demo = run(context);
    const browser = await chromium.launch({
      executablePath: executablePath!,
      args: ['--no-sandbox'],
    });
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(120_000);
    const complaints: string[] = [];
    page.on('pageerror', ({ message }) => complaints.push(message));
    await page.goto(await demo.url());
    await page.getByText(/^\d+ orders, and every cent is accounted for/).waitFor();
    await page.locator('#latest .step.ended').first().waitFor();
    await page.getByTitle('Kill money').click();
    await page
      .getByTitle('Kill money')
      .getByText(/killed [1-9]/)
      .waitFor();
    const money = await page.getByText('The total is unchanged').textContent();
    // The customers place about eight orders a second, for about 12 € each.
    const euros = Number(/Customers have ([\d,]+)/.exec(money!)![1]!.replaceAll(',', ''));
    expect(euros / (8 * 12 * 3_600), 'the hours that their money lasts').toBeGreaterThan(24);

    const operator = await browser.newPage();
    operator.on('pageerror', ({ message }) => complaints.push(message));
    operator.on('dialog', (dialog) => void dialog.accept(''));
    const token = (await page.locator('#token').textContent())!;
    expect(demo.output).toContain(`its token is ${token}`);
    let id = '';
    for (const [action, ending] of [
      ['Retry', 'completed'],
      ['Mark as done', 'completed'],
      ['Compensate', 'compensated'],
      ['Give up', 'abandoned'],
    ] as const) {
      const link = page
        .locator('#resolve')
        .filter({ hasText: new RegExp(`^Resolve (?!it$|${id}$)`) });
      const url = (await link.getAttribute('href'))!;
      id = new URL(url).searchParams.get('id')!;
      await resolve(operator, url, action, ending);
    }
    expect(await operator.locator('#one').textContent()).not.toContain('money#start');
    expect(await page.locator('body').textContent()).not.toMatch(/ECONN|127\.0\.0\.1/);
    expect(complaints).toEqual([]);

    demo.signal('SIGINT');
    expect([await demo.exited, demo.output]).toEqual([
      0,
      expect.stringContaining('You abandoned 1'),
    ]);
    expect(demo.output).not.toContain('Warning');
    await page.getByText('The shop is closed').waitFor();
    expect(await page.locator('main').innerText()).not.toMatch(/running|in progress/);
  },
  600_000,
);

/** The coordinator, which serves the operator page, may be killed between any two steps. */
async function resolve(page: Page, url: string, action: string, ending: string): Promise<void> {
  const patiently = { timeout: 150_000, interval: 500 };
  await vi.waitFor(() => page.goto(url), patiently);
  const button = page.locator('#one').getByRole('button', { name: action });
  await vi.waitFor(async () => {
    if (await button.isVisible()) await button.click({ timeout: 5_000 });
    await page.locator('#one .badge').getByText(ending).waitFor({ timeout: 5_000 });
  }, patiently);
}
