/** What a visitor does with the demo in tabs. `DS_SCREENSHOT` names a file for a picture. */
import { fileURLToPath } from 'node:url';
import { demoRunner, requireChromium } from '@ds/demo/built';
import { chromium, type Page } from 'playwright-core';
import { expect, it, vi } from 'vitest';
// @boundaries-ignore how tests start Chromium is decided once, at the root
import { CHROMIUM_ARGS } from '../../../../scripts/testing/chromium.ts';
import { PROGRAMS } from '../../programs.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const run = demoRunner({ root, programs: PROGRAMS });
const executablePath = requireChromium();
const patiently = { timeout: 200_000, interval: 200 };

it.skipIf(!executablePath)(
  'an order survives its tab, and a reload of all',
  { timeout: 600_000 },
  async (test) => {
    const demo = run(test, '--transport', 'tabs');
    const url = await vi.waitUntil(() => /http:\S+/.exec(demo.output)?.[0], patiently);
    const args = [...CHROMIUM_ARGS, '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'];
    const ignoreDefaultArgs = ['--disable-back-forward-cache'];
    const browser = await chromium.launch({
      executablePath: executablePath!,
      args,
      ignoreDefaultArgs,
    });
    test.onTestFinished(() => browser.close());
    const context = await browser.newContext({ viewport: { width: 860, height: 560 } });
    context.setDefaultTimeout(patiently.timeout);
    const tabs = new Map<string, Page>();
    const open = async (id: string): Promise<Page> => {
      const page = await context.newPage();
      tabs.set(id, page);
      await page.goto(`${url}?node=${id}`);
      return page;
    };
    const cells = (page: Page) => page.locator('#order-1 td').allTextContents();

    for (const id of ['a', 'b', 'c']) await open(id);
    const leader = (await tabs.get('a')!.locator('.leader').getAttribute('id'))!.at(-1)!;
    const [survivor, other] = ['a', 'b', 'c'].filter((id) => id !== leader) as [string, string];
    const page = tabs.get(survivor)!;
    await tabs.get(leader)!.getByRole('button', { name: 'Place an order' }).click();
    await page.getByRole('button', { name: 'Pay' }).waitFor();
    await tabs.get(leader)!.close();
    await page.getByRole('button', { name: 'Pay' }).click();
    await page.locator('#order-1', { hasText: 'completed' }).waitFor();
    const shipped = await cells(page);
    expect([survivor, other]).toContain(shipped[3]);

    // No node runs in between, so the order can only come from the disks.
    await Promise.all([survivor, other].map((id) => tabs.get(id)!.goto('about:blank')));
    await Promise.all([survivor, other].map((id) => tabs.get(id)!.goto(`${url}?node=${id}`)));
    await open(leader);
    for (const tab of tabs.values())
      await expect.poll(() => cells(tab), patiently).toEqual(shipped);

    // An order that is placed while the ring has lapsed waits for a majority.
    for (const id of [other, leader]) await tabs.get(id)!.close();
    await page.getByText('Waiting for a majority').waitFor();
    await page.getByRole('button', { name: 'Place an order' }).click();
    await page.getByText('Placing an order').waitFor();
    if (process.env.DS_SCREENSHOT) await page.screenshot({ path: process.env.DS_SCREENSHOT });
    for (const id of [other, leader]) await open(id);
    await page.locator('#order-2').getByRole('button').waitFor();

    const fourth = await open('d');
    await expect.poll(() => cells(fourth), patiently).toEqual(shipped);
    await fourth.getByRole('button', { name: `Retire ${other}` }).click();
    await fourth.locator(`#node-${other}`, { hasText: 'not in the ring' }).waitFor();
    await fourth.getByRole('button', { name: 'Place an order' }).click();
    await page.locator('#order-3').getByRole('button').waitFor();
  },
);
