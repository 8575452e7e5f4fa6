/** Runs the files of docs/guide.md as a reader would save them. */
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));

it('the guide builds a shop whose order fails over in the simulator', async () => {
  // Inside the app, so that the files can import its dependencies.
  mkdirSync(join(root, '.ds'), { recursive: true });
  const directory = mkdtempSync(join(root, '.ds', 'guide-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const guide = readFileSync(join(root, 'docs/guide.md'), 'utf8');
  for (const [, name, code] of guide.matchAll(
    /^```js\r?\n\/\/ ([\w.]+)(?:, continued)?\r?\n(.*?)^```/gms,
  )) {
    appendFileSync(join(directory, name!), code!);
  }
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  await import(pathToFileURL(join(directory, 'simulate.mjs')).href);
  expect(log.mock.calls.flat()).toEqual([
    ...['a', 'b', 'c'].map((id) => `${id} price: "12, as loaded by a"`),
    ...['a', 'b', 'c'].map((id) => `${id} order: "placed"`),
    'a order: "too many orders"',
    expect.stringMatching(/^b pay: \{"reserve":"a",.*"ship":"[bc]"\}$/),
    'c reserved: 3',
    'c board: ["a took order 0","b took order 1","c took order 2"]',
  ]);
});
