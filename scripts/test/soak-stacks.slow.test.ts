import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';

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
  const runner = new URL('../commands/evidence.mjs', import.meta.url).href;
  const args = ['--input-type=module', '--eval', program, runner, file];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toBe('TypeError: declined\n    at run\n    at <anonymous>\n');
});
