import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { openBtree } from '../../src/index.ts';

it('the salvage command names the lost keys, and has an exit code for each outcome', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ds-salvage-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  buildSync({
    entryPoints: [join(import.meta.dirname, '../../src/bin.ts')],
    outfile: join(cwd, 'bin.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@ds/source'],
  });
  const salvage = (...paths: string[]) => {
    const run = spawnSync(process.execPath, ['bin.mjs', 'salvage', ...paths], { cwd });
    return `${run.status} ${run.stdout}${run.stderr}`;
  };
  const db = await openBtree(join(cwd, 'data'));
  for (const id of [1, 2, 3]) await db.put(['user', id], `user ${id};`.repeat(1_000));
  await db.close();

  expect(salvage('data', 'whole')).toBe('0 copied 3 entries to whole; nothing was lost\n');
  expect(salvage('data', 'whole')).toMatch(/^1 .*holds a store/);
  expect(salvage('data')).toMatch(/^2 usage/);

  const path = join(cwd, 'data/tree.data');
  const bytes = readFileSync(path);
  bytes.write('!', bytes.indexOf('user 2;'));
  writeFileSync(path, bytes);
  expect(salvage(path, 'saved')).toMatch(/^3 copied 2 entries.*\n {2}from \[ 'user', 2 \] to /);

  // The option only widens the search below a damaged branch.
  expect(salvage('--search-all-pages', path, 'searched')).toMatch(/^3 copied 2 entries/);
});
