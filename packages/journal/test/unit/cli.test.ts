import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'tsup';
import { afterAll, beforeAll, expect, it } from 'vitest';
// @boundaries-ignore how programs are built for tests is decided once, at the root
import program from '../../../../scripts/build/program.ts';

const folder = mkdtempSync(join(tmpdir(), 'ds-journal-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const source = (path: string): string => new URL(path, import.meta.url).pathname;

/** Creates a project with the storage engine installed. */
beforeAll(async () => {
  const engine = join(folder, 'node_modules/@ds/storage-lsm');
  mkdirSync(engine, { recursive: true });
  writeFileSync(join(engine, 'package.json'), '{ "main": "index.mjs" }');
  await build(program({ index: source('../../../storage-lsm/src/index.ts') }, engine));
  await build(program({ bin: source('../../src/bin.ts') }, folder));
}, 60_000);

const run = (args: readonly string[], input = ''): string =>
  execFileSync(process.execPath, [join(folder, 'bin.mjs'), ...args], {
    ...{ cwd: folder, encoding: 'utf8', stdio: ['pipe', 'pipe', 'pipe'], input },
    // Omits NODE_PATH, which would expose the packages of other projects.
    env: { PATH: process.env.PATH },
  });

const LINES = [
  { stream: 'order/1', type: 'placed', data: { total: 40 }, id: 'x', metadata: { by: 'ada' } },
  { stream: 'order/2', type: 'placed', bytes: 'AAEC' },
  { stream: 'order/1', type: 'paid', data: null },
  { stream: 'order/2', type: '$deleted', data: null },
];

it('export and import round-trip', () => {
  run(['import', 'a'], LINES.map((line) => JSON.stringify(line)).join('\n'));
  const exported = run(['export', 'a']);
  const records = exported.trim().split('\n');
  expect(records.map((line) => JSON.parse(line) as object)).toMatchObject([
    LINES[0]!,
    LINES[2]!,
    LINES[3]!,
  ]);
  writeFileSync(join(folder, 'lines'), exported);
  run(['import', 'b', 'lines']);
  const [streams, again] = [run(['streams', 'b']), run(['read', 'b', '--stream', 'order/1'])];
  expect(streams).toMatch(/^order\/1 {2}2 {2}20\d\d-.*Z\n$/);
  expect(again.trim().split('\n').length).toBe(2);
  expect(run(['read', 'a', '--reverse', '--limit', '1', '--category', 'order'])).toContain('$del');
  expect(run(['read', 'b', '--since', '2099-01-01'])).toBe('');
});

it('reports each error with a clear message', () => {
  expect(() => run(['read', 'nowhere'])).toThrow('there is no store in nowhere');
  expect(() => run(['import', 'a'], '{}')).toThrow('import requires an empty journal');
  expect(() => run(['import', 'c'], '{}')).toThrow('line 1: a line must have');
  const many = Array.from({ length: 1_001 }, () => JSON.stringify(LINES[0]));
  const halfway = /line 1002: a line must have.*The first 1000 lines are in the journal/;
  expect(() => run(['import', 'e'], [...many, '{}'].join('\n'))).toThrow(halfway);
  expect(() => run(['read'])).toThrow('usage: ds-journal');
  expect(() => run(['read', 'a', '--limit', 'many'])).toThrow('limit must be');
  expect(() => run(['read', 'a', '--since', 'yesterday'])).toThrow(
    '--since must be a date or time',
  );
  expect(() => run(['import', 'd', 'missing'])).toThrow('no such file');
  expect(() => run(['read', 'postgres://localhost/none'])).toThrow('npm i pg');
});
