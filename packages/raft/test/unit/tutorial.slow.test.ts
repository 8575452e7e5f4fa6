/** Runs the simulation of docs/tutorial.md from its files, as a reader would save them. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

it("the tutorial's counters apply each increment once under faults", async () => {
  // Inside the package, so that the files can import it and its dependencies.
  mkdirSync(join(root, '.ds'), { recursive: true });
  const directory = mkdtempSync(join(root, '.ds', 'tutorial-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const page = readFileSync(join(root, 'docs/tutorial.md'), 'utf8');
  for (const [, name, code] of page.matchAll(/^```js\r?\n\/\/ (\S+)\r?\n(.*?)^```/gms)) {
    writeFileSync(join(directory, name!), code!.replace('seeds: 10', 'seeds: 2'));
  }
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await expect(import(pathToFileURL(join(directory, 'simulate.mjs')).href)).resolves.toBeDefined();
});
