/** End-to-end test of the demo: real processes, killed at random, and the page in Chromium. */
import { fileURLToPath } from 'node:url';
import { demoRunner, requireChromium } from '@ds/demo/built';
import { chromium } from 'playwright-core';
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

it.skipIf(executablePath === undefined)('has a page that kills processes', async (context) => {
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
  await page.getByText('The total is unchanged').waitFor();
  const sagas = (await page.locator('#sagas').getAttribute('href'))!;
  // The coordinator, which serves this page, may be killed between any two steps.
  const showEndedOrder = async (): Promise<void> => {
    const soon = { timeout: 10_000 };
    await page.goto(sagas, soon);
    await page.getByRole('button', { name: 'ended' }).click(soon);
    // The list is ordered by the time of ending, so no particular order need be on its first page.
    await page.locator('#sagas button', { hasText: 'order-' }).first().click(soon);
    await page
      .getByText(/(checkout, version 2|payment, version 1): (completed|compensated)/)
      .waitFor(soon);
  };
  await vi.waitFor(showEndedOrder, { timeout: 150_000, interval: 500 });
  expect(complaints).toEqual([]);
  demo.signal('SIGINT');
  expect(await demo.exited).toBe(0);
});
