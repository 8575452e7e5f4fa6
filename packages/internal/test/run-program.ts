import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { onTestFinished } from 'vitest';

/** Runs a TypeScript program that must end by itself, and parses the JSON that it prints. */
export async function runProgram(source: URL): Promise<unknown> {
  const folder = mkdtempSync(join(tmpdir(), 'ds-program-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  // One bundle starts much faster than the sources, which counts in a program that forks.
  const outfile = join(folder, 'program.mjs');
  const settings = { bundle: true, platform: 'node', format: 'esm', target: 'es2023' } as const;
  await build({
    ...settings,
    entryPoints: [fileURLToPath(source)],
    conditions: ['@ds/source'],
    outfile,
  });
  const { stdout } = await promisify(execFile)(process.execPath, [outfile], {
    cwd: folder,
    timeout: 100_000,
  });
  return JSON.parse(stdout);
}
