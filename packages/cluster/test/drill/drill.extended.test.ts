/** Runs drill.ts on 3,000 keys. `DS_DRILL=full` uses a million, and also checks the rates. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import type { DrillReport } from './drill.ts';

const IS_FULL = process.env.DS_DRILL === 'full';
const KEYS = IS_FULL ? 1_000_000 : 3_000;
const TIMEOUT_MS = IS_FULL ? 1_800_000 : 600_000;

it('a store is altered under transactions and kills, and loses nothing', {
  timeout: TIMEOUT_MS,
}, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-drill-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
  await build(program({ drill: join(import.meta.dirname, 'drill.ts') }, directory));
  const child = spawn(process.execPath, [join(directory, 'drill.mjs'), String(KEYS), directory]);
  // Its members exit with it.
  onTestFinished(() => void child.kill('SIGKILL'));
  if (IS_FULL) child.stderr.pipe(process.stderr);
  const outputs = [text(child.stdout), text(child.stderr), once(child, 'close')] as const;
  const [output, log, [code]] = await Promise.all(outputs);
  expect(code, log).toBe(0);

  const report: DrillReport = JSON.parse(output);
  expect(report.transfers).toBeGreaterThan(0);
  expect(report.peakHeapMegabytes).toBeLessThan(256);
  if (!IS_FULL) return;
  console.log(output);
  const [before] = report.stages;
  for (const { name, lowestRate } of report.stages) {
    expect(lowestRate, name).toBeGreaterThan(before!.rate / 2);
  }
});
