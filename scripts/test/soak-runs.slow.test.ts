import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { startSoakWorkers } from '../testing/soak-workers.mjs';

it('the stack of an error in a soak names functions, and no files', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ds-soak-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'soak.ts');
  writeFileSync(file, "export function run() { return new TypeError('declined').stack; }");
  const program = `
    const { load } = await import(process.argv[1]);
    const { run, close } = await load(process.argv[2]);
    console.log(run());
    await close();`;
  const runner = new URL('../testing/load-run.mjs', import.meta.url).href;
  const args = ['--input-type=module', '--eval', program, runner, file];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toBe('TypeError: declined\n    at run\n    at <anonymous>\n');
});

it('the workers of a soak run each seed once, and add up the simulated time', async () => {
  const file = join(import.meta.dirname, '../../packages/sim/test/fixtures/hourly-soak.ts');
  const { run, scenarios, close } = await startSoakWorkers(file, false, 2);
  onTestFinished(close);
  const options = { firstSeed: 1, seeds: 5, signal: new AbortController().signal, progress() {} };

  expect(scenarios).toEqual(['crash']);
  expect(await run(options, undefined)).toEqual({
    seeds: 5,
    simulatedMs: 5 * 3_600_000,
    failed: [{ seed: 4, message: 'unlucky' }],
    coverage: { sumOfSeeds: 1 + 2 + 3 + 5 },
  });
  await expect(run(options, 'crash')).rejects.toThrow('ended with the exit code 3');
});
