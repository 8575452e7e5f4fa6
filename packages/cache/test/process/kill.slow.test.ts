import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom } from '@ds/sim';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, it } from 'vitest';
// @boundaries-ignore how programs are built for tests is decided once, at the root
import program from '../../../../scripts/build/program.ts';

const KILLS = Math.max(2, Math.round(8 * Number(process.env.DS_SEEDS ?? 1)));
const seed = Number(process.env.DS_SEED ?? process.env.DS_FIRST_SEED ?? 1);

let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ds-write-behind-'));
  await build(program({ writer: new URL('writer.ts', import.meta.url).pathname }, folder));
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Runs the writer, and kills it after a number of acknowledged changes. */
async function run(first: number, until: number | 'written'): Promise<void> {
  const args = [join(folder, 'writer.mjs'), folder, String(first)];
  if (until === 'written') args.push(until);
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = new Promise((resolve) => child.once('close', resolve));
  let seen = 0;
  for await (const dots of child.stdout) {
    seen += dots.length;
    if (until !== 'written' && seen >= until) child.kill('SIGKILL');
  }
  await ended;
  expect([child.exitCode, child.signalCode]).toEqual(
    until === 'written' ? [0, null] : [null, 'SIGKILL'],
  );
}

/** Each key's values in file order. A kill may truncate the last line. */
function valuesIn(file: string): Map<string, number[]> {
  const values = new Map<string, number[]>();
  for (const line of readFileSync(join(folder, file), 'utf8').split('\n').slice(0, -1)) {
    const [key = '', value] = line.split(' ');
    values.set(key, [...(values.get(key) ?? []), Number(value)]);
  }
  return values;
}

it('acknowledged changes survive repeated kills, in order', async () => {
  const random = seededRandom(seed, 'kills');
  for (let kill = 0; kill < KILLS; kill += 1) {
    await run(1 + kill * 1_000_000, Math.ceil(300 * random()));
  }
  await run(0, 'written');
  const written = valuesIn('database');
  for (const [key, acknowledged] of valuesIn('acknowledged')) {
    const values = written.get(key) ?? [];
    expect(values.at(-1), key).toBeGreaterThanOrEqual(Math.max(...acknowledged));
    expect(values, key).toEqual([...values].sort((a, b) => a - b));
  }
  expect(written.size).toBe(20);
}, 120_000);
