import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'vitest';

/** Writes a JSON file for `--input`, which is removed after the test. */
export function inputFile({ onTestFinished }: TestContext, input: unknown): string {
  const directory = mkdtempSync(join(tmpdir(), 'flights-input-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'input.json');
  writeFileSync(file, JSON.stringify(input));
  return file;
}
