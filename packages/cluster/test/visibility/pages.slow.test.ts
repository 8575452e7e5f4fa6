/**
 * A member's pages in Chromium, with a dead member, a lost object, and hostile keys and values.
 * `DS_SCREENSHOTS` names a directory for a picture of each.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { reservePorts } from '@ds/internal/reserve-ports';
import { chromium, type Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { addWork, loseObject, MARKUP, openSite, PATIENT, TOKEN } from './site.ts';

const CANDIDATES = [process.env.CHROMIUM_PATH, '/usr/bin/chromium', '/usr/bin/chromium-browser'];
const executablePath = CANDIDATES.find((path) => path !== undefined && existsSync(path));
const hasNoBrowser = executablePath === undefined && process.env.CI !== 'true';

async function expectIntact(page: Page, name: string): Promise<void> {
  const { DS_SCREENSHOTS } = process.env;
  for (const width of [375, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    const path = `${DS_SCREENSHOTS}/${name}-${width}.png`;
    if (DS_SCREENSHOTS) await page.screenshot({ path, fullPage: true });
    expect(await page.evaluate('document.documentElement.scrollWidth'), name).toBe(width);
  }
  expect(await page.locator('img').count()).toBe(0);
}

it.skipIf(hasNoBrowser)('the pages show faults, and data as text, at any width', async () => {
  const site = await openSite(['a', 'c', 'b']);
  onTestFinished(site.close);
  const { member, url } = site;
  const indexes = { city: { fields: 'city' } };
  const people = await member.store('people', { topology: 'raft', shards: 2, indexes });
  await people.put(MARKUP, `</script>${MARKUP}`, { ttlMs: 3_600_000 });
  await people.put('a\u202egpj.exe\n', Uint8Array.of(0xff, 0, 0x1b));
  await people.put('b'.repeat(300), `${'é'.repeat(500)}the end`);
  await Promise.all(
    Array.from({ length: 60 }, (_, i) => people.put(`p${i}`, `{"city":"${i ? 'Rome' : 'Oslo'}"}`)),
  );
  await addWork(member);
  await loseObject(site);
  await site.group.members.c!.close();

  const browser = await chromium.launch({ executablePath: executablePath! });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(PATIENT.timeout);
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));
  const signIn = async (path: string): Promise<void> => {
    await page.goto(`${url}/${path}`);
    await page.locator('#token').fill(TOKEN);
    await page.getByRole('button', { name: 'Sign in' }).click();
  };

  let html = '';
  const load = async (): Promise<string> => {
    await people.put('p1', '{"city":"Rome"}');
    html = await (await fetch(url)).text();
    return html;
  };
  await expect.poll(load, PATIENT).toMatch(/card down.*<polyline.*<h2>Queues/s);
  // A reload would interrupt the checks.
  await page.setContent(html.replace(/<script.*<\/script>/s, ''));
  expect(await page.locator('.down h3').allInnerTexts()).toEqual(['c']);
  expect(await page.locator('.stores .badge').textContent()).toBe('degraded');
  expect(await page.locator('.problems').textContent()).toContain("'photos' has no intact copy");
  expect(await page.locator('td').allInnerTexts()).toContain(MARKUP);
  await expectIntact(page, 'status');

  await signIn('browse');
  await page.getByText('Page 1').waitFor();
  const [hostile, binary] = await page.locator('#entries tr').allInnerTexts();
  expect(hostile).toContain(`</script>${MARKUP}`);
  expect(hostile).toContain('until ');
  expect(binary).toMatch(/"a\\u202egpj.exe\\n".*"\\xff\\u0000\\u001b"/s);
  await expectIntact(page, 'browse');
  await page.getByRole('button', { name: 'Show more' }).click();
  await page.getByText('the end').waitFor();
  await page.getByRole('button', { name: 'Next' }).click();
  await page.getByText('Page 2').waitFor();
  expect(await page.locator('#entries tr').count()).toBe(13);
  await page.locator('#index').selectOption('city');
  await page.locator('#search').fill('Os');
  await page.locator('#search').press('Enter');
  await expect.poll(() => page.locator('#entries').textContent(), PATIENT).not.toContain('Rome');
  await page.getByText('["Oslo"]').waitFor();

  await signIn('queues');
  await page.getByText('emails').first().waitFor();
  await expectIntact(page, 'queues');
  await signIn('sagas');
  await page.getByText('order-1').first().click();
  await page.getByRole('button', { name: 'Give up' }).waitFor();
  await expectIntact(page, 'sagas');
  expect(errors).toEqual([]);
});

it.skipIf(hasNoBrowser)('the status page is marked stale until its member returns', async () => {
  const [port] = await reservePorts(1);
  const site = await openSite(['a'], port);
  onTestFinished(site.close);
  const browser = await chromium.launch({ executablePath: executablePath! });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(PATIENT.timeout);
  await page.clock.install();
  await page.goto(site.url);
  const textAfterReload = async (): Promise<string | null> => {
    await page.clock.runFor(1_000);
    return page.locator('body').textContent();
  };

  site.server.close().closeAllConnections();
  await expect.poll(textAfterReload, PATIENT).toMatch(/Not updated since.*There are no stores/s);
  await expectIntact(page, 'stale');

  await site.member.store('orders', { topology: 'single' });
  await once(site.server.listen(port, '127.0.0.1'), 'listening');
  await expect.poll(textAfterReload, PATIENT).toContain('orders');
  expect(await page.locator('#problem').textContent()).toBe('');
  expect(await page.locator('.stale').count()).toBe(0);
  await expectIntact(page, 'returned');
});
