/** End-to-end test of the demo on generated flights: real processes, kills, and the page. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BuiltDemo, type RunningDemo, requireChromium } from '@ds/demo/built';
import { chromium } from 'playwright-core';
import { afterAll, beforeAll, expect, it, type TestContext } from 'vitest';
import { PROGRAMS } from '../programs.ts';

const executablePath = requireChromium();
const airports = [
  { code: 'ORD', city: 'Chicago', state: 'IL', latitude: 42, longitude: -87.9 },
  { code: 'LAX', city: 'Los Angeles', state: 'CA', latitude: 33.9, longitude: -118.4 },
  { code: 'SFO', city: '<b>San Francisco</b>', state: 'CA', latitude: 37.6, longitude: -122.4 },
];
/** Every 100th flight is over three hours late, and every 500th over ten. */
const flights = Array.from({ length: 2_000 }, (_, row) => ({
  minute: 16_305_120 + 2 * row,
  delay: row % 500 === 0 ? 700 : row % 100 === 0 ? 200 : ((row * 37) % 90) - 20,
  distance: 1_000,
  origin: airports[row % 3]!.code,
  destination: airports[(row + 1) % 3]!.code,
}));
let built: BuiltDemo;

beforeAll(async () => {
  const root = fileURLToPath(new URL('..', import.meta.url));
  built = await BuiltDemo.build({ root, programs: PROGRAMS });
}, 60_000);

afterAll(() => built?.remove());

function run(
  { task, onTestFinished }: TestContext,
  input: unknown,
  ...args: string[]
): RunningDemo {
  const file = join(built.directory, `${task.id}.json`);
  writeFileSync(file, JSON.stringify(input));
  const demo = built.run(['--input', file, ...args]);
  onTestFinished(async () => {
    demo.signal('SIGINT');
    await demo.exited;
    expect(demo.leftovers()).toEqual([]);
    await demo.close();
  });
  return demo;
}

it.concurrent('gives exact results although workers are killed', async (context) => {
  const demo = run(context, { flights, airports }, '--headless', '--json');
  expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('All results')]);
  expect(demo.result()).toMatchObject({ kills: 3, windows: 201, sent: 16, dead: 4, faults: [] });
}, 180_000);

it.concurrent('names the invalid field of an input file', async (context) => {
  const demo = run(context, { flights: [{ ...flights[0], delay: 'long' }], airports });
  const message = 'flights[0].delay must be a number, got "long"';
  expect([await demo.exited, demo.output]).toEqual([1, expect.stringContaining(message)]);
}, 60_000);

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
    page.setDefaultTimeout(120_000);
    const errors: string[] = [];
    page.on('pageerror', ({ message }) => errors.push(message));
    await page.goto(await demo.url());
    await page.getByText('All results equal a plain computation').waitFor();
    await page.getByTitle('Kill worker-2').getByText('running').click();
    await page.getByTitle('Kill worker-2').getByText('killed 1').waitFor();
    expect(await page.locator('#lag span:last-child').allTextContents()).toEqual(['0', '0', '0']);
    expect(await page.locator('#dead li').count()).toBe(4);
    expect(await page.locator('circle title').last().textContent()).toMatch(
      /^<b>San Francisco<\/b> \(SFO\): [1-9]\d* flights/,
    );
    expect(errors).toEqual([]);
    demo.signal('SIGINT');
    expect(await demo.exited).toBe(0);
  },
  180_000,
);
