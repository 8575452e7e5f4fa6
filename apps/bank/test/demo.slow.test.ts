/** End-to-end test of the demo, with the status page open in Chromium. */
import { fileURLToPath } from 'node:url';
import { demoRunner, requireChromium } from '@ds/demo/built';
import { chromium } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { PROGRAMS } from '../programs.ts';
import type { Result } from '../src/story.ts';

const executablePath = requireChromium();
const run = demoRunner({ root: fileURLToPath(new URL('..', import.meta.url)), programs: PROGRAMS });

it.skipIf(executablePath === undefined)(
  'passes its audit, and its page follows the kills and the resharding',
  async (context) => {
    const args = ['--no-sandbox', '--disable-background-networking'];
    const browser = await chromium.launch({ executablePath: executablePath!, args });
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ viewport: { width: 1100, height: 760 } });
    page.setDefaultTimeout(180_000);
    const demo = run(context, '--json', '--rate', '10');
    let sawDeadMember = false;
    await page.exposeFunction('report', () => (sawDeadMember = true));
    await page.addInitScript(
      `setInterval(() => document.querySelector('.card.down') && report(), 500)`,
    );
    await page.goto(await demo.url());

    // The test never reloads, so the page must outlive every member that serves it.
    const result = await demo.until(() =>
      /^\{.*\n/m.test(demo.output) ? demo.result<Result>() : undefined,
    );
    expect(result, demo.output).toMatchObject({ kills: 5, shards: 4 });
    expect(result.checks.map(({ faults }) => faults)).toEqual([[], [], [], []]);
    expect(result.paid).toBeGreaterThan(50);
    expect(sawDeadMember).toBe(true);
    await page.getByText('Shard 3').waitFor();
    await page.getByRole('heading', { name: 'Cluster bank: healthy' }).waitFor();
    await page
      .locator('td[data-label="Completed"]', { hasText: new RegExp(`^${result.paid}$`) })
      .waitFor();

    await page.getByRole('link', { name: 'Browse stores' }).click();
    await page.locator('input[type=password]').fill(/token: (\w+)/.exec(demo.output)![1]!);
    await page.keyboard.press('Enter');
    await page.getByText('accounts/account-').first().waitFor();

    demo.signal('SIGINT');
    expect(await demo.exited).toBe(0);
  },
);

it('stops its members and removes their files at Ctrl-C', async (context) => {
  const demo = run(context, '--headless');
  await demo.until(() => demo.output.includes('starting the members') || undefined);
  expect(demo.leftovers()).toHaveLength(1);
  demo.signal('SIGINT');
  // The demo cannot exit while the pipes of a member are open.
  expect(await demo.exited).toBe(130);
  expect(demo.leftovers()).toEqual([]);
});
