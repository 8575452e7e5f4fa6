/** The built demo: its headless run, and its page in Chromium. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { BuiltDemo, CHROMIUM_ARGS, type RunningDemo, requireChromium } from '@ds/demo/built';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { PROGRAMS } from '../programs.ts';
import { SCENARIO_IDS } from '../src/catalog.ts';

interface Result {
  readonly runs: readonly { scenario: string; traceHash: string }[];
}

const executablePath = requireChromium();
const WITHIN = { timeout: 120_000 };
let built: BuiltDemo;

beforeAll(async () => {
  const root = fileURLToPath(new URL('..', import.meta.url));
  built = await BuiltDemo.build({ root, programs: PROGRAMS });
}, 600_000);
afterAll(() => built?.remove());

async function headless(...args: string[]): Promise<RunningDemo> {
  const demo = built.run(['--headless', '--json', ...args]);
  onTestFinished(async () => void (await demo.close()));
  await demo.exited;
  return demo;
}

it('exits with 2 and a message for a malformed link', async () => {
  const demo = await headless('--link', '#seed=x');
  expect([await demo.exited, demo.output]).toEqual([2, expect.stringMatching(/seed must be/)]);
});

describe.skipIf(executablePath === undefined)('the page', () => {
  let server: RunningDemo;
  let browser: Browser;
  /** The paths that pages and their workers have asked for. */
  const requested = new Set<string>();
  beforeAll(async () => {
    server = built.run([]);
    browser = await chromium.launch({ executablePath: executablePath!, args: CHROMIUM_ARGS });
  });
  afterAll(async () => {
    await browser?.close();
    expect(await server?.close()).toBe(0);
  });

  /** With reduced motion, the page starts paused. */
  async function open(fragment: string, width = 1280, height = 800): Promise<Page> {
    const page = await browser.newPage({
      reducedMotion: 'reduce',
      viewport: { width, height },
    });
    const errors: string[] = [];
    page.setDefaultTimeout(WITHIN.timeout);
    page.on('request', (request) => requested.add(new URL(request.url()).pathname));
    page.on('pageerror', ({ message }) => errors.push(message));
    onTestFinished(async () => {
      await page.close();
      expect(errors).toEqual([]);
    });
    await page.goto((await server.url()) + fragment);
    return page;
  }
  const hashOf = (page: Page) => page.locator('[aria-busy=false] [data-hash]').textContent();

  it.each(SCENARIO_IDS)('downloads under 320 kB gzipped for the scenario %s', async (scenario) => {
    requested.clear();
    await hashOf(await open(`#scenario=${scenario}`));
    const sizes = [...requested].map((path) => {
      const file = join(built.directory, 'web', path === '/' ? 'index.html' : path);
      return gzipSync(readFileSync(file)).length;
    });
    // The page, its style and script, the worker, and what that has loaded.
    expect(sizes.length).toBeGreaterThan(4);
    expect(sizes.reduce((a, b) => a + b)).toBeLessThan(320_000);
  });

  it("has the trace hash of Node in every scenario, and its controls fit a phone's first screen", async () => {
    const demo = await headless();
    expect(await demo.exited, demo.output).toBe(0);
    const { runs } = demo.result<Result>();
    expect(runs.map(({ scenario }) => scenario)).toEqual(SCENARIO_IDS);
    const page = await open('', 360, 640);
    for (const { scenario, traceHash } of runs) {
      await page.locator(`nav [href="#scenario=${scenario}"]`).click();
      await page.locator(`nav [href="#scenario=${scenario}"][aria-current]`).waitFor();
      expect(await hashOf(page), scenario).toBe(traceHash);
      const width = await page.evaluate(() => document.documentElement.scrollWidth);
      expect(width, scenario).toBeLessThanOrEqual(360);
      const bottom = await page
        .locator('.fault-bar fieldset')
        .evaluate((controls) => controls.getBoundingClientRect().bottom + scrollY);
      expect(bottom, scenario).toBeLessThanOrEqual(640);
    }
    await page.getByText('✗ Linearizability').waitFor();
    await page.locator('.whole li').last().getByText('already acknowledged').waitFor();
    await page.getByLabel('Bug switched on').uncheck();
    await page.getByText('✓ Linearizability').waitFor();
  }, 600_000);

  it("takes the visitor's faults by keyboard, and its address replays them", async () => {
    const page = await open('#scenario=raft&faults=&at=2000');
    const calm = await hashOf(page);
    const time = () => page.getByLabel('Simulated time').inputValue().then(Number);
    await page.keyboard.press('ArrowRight');
    await expect.poll(time, WITHIN).toBeGreaterThan(2_000);
    await page.keyboard.press('ArrowLeft');
    await expect.poll(time, WITHIN).toBeLessThanOrEqual(2_000);
    const atMs = await time();
    await page.locator('[data-node=b]').press('Enter');
    await page.locator('[data-node=b][aria-pressed=true]').waitFor();
    await page.getByRole('button', { name: 'Crash', exact: true }).press('Enter');
    await page.locator('[data-node=b]').getByText('crashed').waitFor();
    await page.getByLabel('Cut link to c').press('Space');
    await page.getByRole('combobox', { name: 'Clock' }).selectOption('slow');
    const faults = `${atMs}.crash.b,${atMs}.cut.b.c,${atMs}.clock.b.slow`;
    await page.waitForURL((url) => url.hash.endsWith(`faults=${faults}&at=${atMs}`));
    const broken = await hashOf(page);
    expect(broken).not.toBe(calm);

    await page.reload();
    expect([await hashOf(page), await time()]).toEqual([broken, atMs]);
    const replay = await headless('--link', page.url());
    expect(replay.result<Result>().runs).toMatchObject([{ traceHash: broken }]);
    await page.keyboard.press('Space');
    await expect.poll(time, WITHIN).toBeGreaterThan(atMs);
  }, 600_000);

  it('runs the election timers, and shows the contents of a message on a click', async () => {
    const page = await open('#scenario=raft&at=300');
    const timer = () => page.locator('[data-node=a] .timer .left').boundingBox();
    const { width } = (await timer())!;
    await page.getByLabel('Simulated time').fill('500');
    await expect.poll(async () => (await timer())!.width, WITHIN).toBeLessThan(width);
    const request = page.getByRole('button', { name: /^Read "vote\?"/ }).last();
    while (!(await request.isVisible())) await page.getByLabel('Step forward').click();
    await request.click();
    const inspector = page.getByRole('region', { name: 'Message', exact: true });
    expect(await inspector.textContent()).toMatch(/RequestVote.*term1.*last log index0/);
    await page.keyboard.press('Escape');
    await inspector.waitFor({ state: 'hidden' });
  }, 600_000);

  it('sends a request without ending the script, and breaks a disk', async () => {
    const page = await open('#scenario=raft&at=2000');
    await hashOf(page);
    await page.getByRole('button', { name: 'Write', exact: true }).click();
    await page.locator('.caption').getByText('You ask a to write').waitFor();
    await page.waitForURL((url) => url.hash.endsWith('seed=1&calls=2000.write.a&at=2000'));
    await page.getByRole('combobox', { name: 'Disk of a' }).selectOption('full');
    await page.locator('[data-node=a]').getByText('a: disk full').waitFor();
    await page.waitForURL((url) => url.hash.includes('faults=2000.disk.a.full&calls=2000.write.a'));
    const replay = await headless('--link', page.url());
    expect(replay.result<Result>().runs).toMatchObject([{ traceHash: await hashOf(page) }]);
  }, 600_000);

  it.each([
    ['healthy', 'follower'],
    ['failing', 'stopped'],
  ])(
    'draws a restarted leader with a %s disk as starting, then as %s',
    async (disk, role) => {
      const page = await open(
        `#scenario=raft&seed=1&faults=2500.crash.b,4000.disk.b.${disk}&at=5000`,
      );
      await hashOf(page);
      await page.locator('[data-node=b]').click();
      await page.getByRole('button', { name: 'Restart', exact: true }).click();
      await page.waitForURL(/5000.restart.b/);
      await hashOf(page);
      const roleOfB = () => page.locator('[data-node=b] .name span').textContent();
      expect(await roleOfB()).toBe('starting');
      await page.getByLabel('Simulated time').fill('6000');
      await expect.poll(roleOfB, WITHIN).toBe(role);
      expect(await page.locator('.node .name', { hasText: 'leader' }).count()).toBe(1);
    },
    600_000,
  );

  it('plays and steps by keyboard after a control was used with the mouse', async () => {
    const page = await open('#scenario=raft&faults=&at=2000');
    await hashOf(page);
    const faults = () => page.locator('.faults li').count();
    const clock = page.getByRole('combobox', { name: 'Clock' });
    await clock.focus();
    await clock.selectOption('ahead');
    await page.keyboard.press('ArrowRight');
    await expect.poll(faults, WITHIN).toBeGreaterThan(0);
    await hashOf(page);
    expect(await faults()).toBe(1);
    expect(Number(await page.getByLabel('Simulated time').inputValue())).toBeGreaterThan(2_000);

    await page.getByRole('button', { name: 'Crash', exact: true }).click();
    await page.keyboard.press('Space');
    await page.getByRole('button', { name: 'Pause' }).waitFor();
    expect(await faults()).toBe(2);
  }, 600_000);

  it('shows the intent in a prepare of two-phase commit', async () => {
    const page = await open('#scenario=two-phase-commit&at=0');
    await hashOf(page);
    const prepare = page.getByRole('button', { name: /^Read "prepare"/ }).last();
    while (!(await prepare.isVisible())) await page.keyboard.press('ArrowRight');
    await prepare.dispatchEvent('click');
    expect(await page.locator('.inspector dl').textContent()).toMatch(
      /^put\w+: an intent, 100 → \d+$/,
    );
  }, 600_000);

  it('adds a word of its own to the list for a visitor', async () => {
    const page = await open('#scenario=crdt&calls=2000.add.alice&at=2000');
    await page.locator('.caption').getByText('You add "plum"').waitFor();
    expect(await page.locator('[data-node=alice] i').allTextContents()).toContain('plum');
  }, 600_000);

  it('names the node whose disk is full', async () => {
    const page = await open('#scenario=raft&faults=2000.disk.a.full&at=9000');
    await page
      .locator('.log')
      .getByText(/a reports: .*disk/)
      .first()
      .waitFor();
  }, 600_000);

  it('takes a double click on Crash as one press', async () => {
    const page = await open('#scenario=raft&faults=&at=2000');
    await hashOf(page);
    await page.getByRole('button', { name: 'Crash', exact: true }).dblclick({ delay: 200 });
    await page.getByLabel('Cut link to c').click();
    await page.waitForURL(/faults=2000.crash.a,2000.cut.a.c&/);
  }, 600_000);

  it('covers no name with a badge, and no button with a message, on a phone', async () => {
    const page = await open('#scenario=raft&faults=0.clock.a.slow,1.disk.a.slow&at=500', 360, 640);
    const request = page.getByRole('button', { name: /^Read "/ }).last();
    while (!(await request.isVisible())) await page.getByLabel('Step forward').click();
    await request.dispatchEvent('click');
    await page.locator('.inspector').waitFor();
    const overlaps = await page.evaluate(() => {
      const boxesOf = (selector: string) =>
        Array.from(document.querySelectorAll(selector), (each) => each.getBoundingClientRect());
      return boxesOf('.badge, .inspector').filter((a) =>
        boxesOf('.node .name, .fault-bar button, .controls button').some(
          (b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom,
        ),
      ).length;
    });
    expect([await page.locator('.badge').count(), overlaps]).toEqual([2, 0]);
  }, 600_000);

  it('keeps a card whose contents wrap inside the picture, on a phone', async () => {
    // The card of b then has a badge for its clock.
    const page = await open('#scenario=vector-clocks&at=7000', 360, 640);
    await hashOf(page);
    const picture = (await page.locator('.cluster').boundingBox())!;
    const cards = await page
      .locator('.node')
      .evaluateAll((all) => all.map((card) => card.getBoundingClientRect().toJSON() as DOMRect));
    expect(
      cards.filter(({ height }) => height > 75),
      'the cards that wrap',
    ).not.toEqual([]);
    for (const { top, bottom } of cards) {
      expect(top).toBeGreaterThan(picture.y - 1);
      expect(bottom).toBeLessThan(picture.y + picture.height + 1);
    }
  }, 600_000);

  it('follows a link although the former scenario updates the address just then', async () => {
    const page = await open('#scenario=raft&at=2000');
    await page.getByRole('link', { name: 'CRDT' }).evaluate((link: HTMLElement) => {
      const former = location.href;
      link.click();
      history.replaceState(null, '', former);
    });
    await page.locator('nav [href="#scenario=crdt"][aria-current]').waitFor();
    await page.waitForURL(/#scenario=crdt/);
  }, 600_000);

  it('explains a malformed link, as text', async () => {
    const page = await open('#scenario=<b>rafts</b>');
    expect(await page.getByRole('alert').textContent()).toMatch(/malformed.*got '<b>rafts<\/b>'/);
    await page.getByRole('link', { name: 'CRDT' }).press('Enter');
    await page.getByText('✓ No lost edit').waitFor();
  }, 600_000);
});
