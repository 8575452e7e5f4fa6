/** End-to-end test of the demo on generated flights: real processes, kills, and the page. */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { demoRunner, type RunningDemo, requireChromium } from '@ds/demo/built';
import { chromium } from 'playwright-core';
import { expect, it, type TestContext } from 'vitest';
import { EXTERNAL, PROGRAMS } from '../programs.ts';
import { inputFile } from './input-file.ts';

const executablePath = requireChromium();
const airports = [
  { code: 'ORD', city: 'Chicago', state: 'IL', latitude: 42, longitude: -87.9 },
  { code: 'LAX', city: 'Los Angeles', state: 'CA', latitude: 33.9, longitude: -118.4 },
  { code: 'LGB', city: 'Long Beach', state: 'CA', latitude: 33.8, longitude: -118.2 },
  { code: 'SFO', city: '<b>San Francisco</b>', state: 'CA', latitude: 37.6, longitude: -122.4 },
];
/** Every 100th flight is over three hours late, and every 500th over ten. */
const flights = Array.from({ length: 2_000 }, (_, row) => ({
  minute: 16_305_120 + row,
  delay: row % 500 === 0 ? 700 : row % 100 === 0 ? 200 : ((row * 37) % 90) - 20,
  distance: 1_000,
  origin: airports[row % 4]!.code,
  destination: airports[(row + 1) % 4]!.code,
}));
const root = fileURLToPath(new URL('..', import.meta.url));
const start = demoRunner({ root, programs: PROGRAMS, external: EXTERNAL });

function run(context: TestContext, input: unknown, ...args: string[]): RunningDemo {
  return start(context, '--input', inputFile(context, input), ...args);
}

it.concurrent('gives exact results although workers are killed', async (context) => {
  const demo = run(context, { flights, airports }, '--headless', '--json');
  expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('All results')]);
  expect(demo.result()).toMatchObject({ kills: 3, windows: 136, sent: 16, dead: 4, faults: [] });
});

it.concurrent('gives exact results across a savepoint and a rescale', async (context) => {
  const demo = run(context, { flights, airports }, '--rescale', '--json');
  expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('All results')]);
  expect(demo.result()).toMatchObject({ windows: 136, faults: [] });
});

it.concurrent('counts more keys than its memory budget holds', async (context) => {
  const demo = start(context, '--keys', '200000', '--json');
  expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('Every key')]);
  expect(demo.result()).toMatchObject({ windows: { 1: 180_000, 2: 20_000 }, faults: [] });
});

it.skipIf(executablePath === undefined).concurrent(
  'has a page with a map, lag, dead letters and kill buttons',
  async (context) => {
    const demo = run(context, { flights, airports });
    const browser = await chromium.launch({
      executablePath: executablePath!,
      args: ['--no-sandbox'],
    });
    context.onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(300_000);
    const errors: string[] = [];
    page.on('pageerror', ({ message }) => errors.push(message));
    await page.goto(await demo.url());
    await page.getByText('All results equal a plain computation').waitFor();
    await page.getByTitle('Kill worker-2').getByText('running').click();
    await page.getByTitle('Kill worker-2').getByText('kills: 1').waitFor();
    expect(await page.locator('#lag span:last-child').allTextContents()).toEqual(['0', '0', '0']);
    expect(await page.locator('#dead li').count()).toBe(4);
    expect(await page.locator('circle title').last().textContent()).toMatch(
      /^<b>San Francisco<\/b> \(SFO\): [1-9]\d* flights/,
    );
    // LAX and LGB are too close for two labels.
    const labels = await page.locator('text:not(:empty)').allTextContents();
    expect(labels).toEqual(['ORD', 'LAX', 'SFO']);
    expect(errors).toEqual([]);
    demo.signal('SIGINT');
    expect(await demo.exited).toBe(0);
  },
);

it.skipIf(executablePath === undefined).concurrent(
  'has a search page that opens without reindexing',
  async (context) => {
    const input = inputFile(context, { flights, airports });
    const args = ['--search', '--input', input, '--directory', join(dirname(input), 'indexes')];
    const first = start(context, ...args, '--headless', '--json');
    expect([await first.exited, first.result()]).toMatchObject([0, { indexed: 2_000, faults: [] }]);
    const demo = start(context, ...args);
    const browser = await chromium.launch({
      executablePath: executablePath!,
      args: ['--no-sandbox'],
    });
    context.onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(300_000);
    await page.goto(await demo.url());
    await page.getByText('without reindexing').waitFor();
    await page.getByLabel('Airport name').fill('san fra');
    await page.locator('#airports button').getByText('<b>San Francisco</b>, CA').click();
    await page.locator('#nearby button').first().getByText('LAX').waitFor();
    await page.locator('#counts').getByText('500 from SFO').waitFor();
    await page.locator('[name=to]').fill('lgb');
    await page.getByText('SFO → ORD → LAX → LGB').first().waitFor();
    await context.expect
      .poll(() => page.locator('#delays rect').count(), { timeout: 300_000 })
      .toBe(34);
    await page.getByLabel('Airport name').fill('"san');
    await page.getByText('an unclosed quote at offset 0').waitFor();
    demo.signal('SIGINT');
    expect(await demo.exited).toBe(0);
  },
);
