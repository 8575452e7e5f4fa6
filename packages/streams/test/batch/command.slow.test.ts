/** `ds-batch`, built from the sources: real threads and files, and the steps that Spark runs. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';

const JOB = `
import { isMainThread } from 'node:worker_threads';
import { dataset } from './batch.js';
const sales = dataset('sales', { columns: { shop: 'string', price: 'number' } });
export default sales
  .map(({ shop, price }) => (console.log('noise'), [shop, price]))
  .reduceByKey((a, b) => a + b)
  .map(([shop, total]) => ({ shop, total, isMainThread }))
  .sortBy('total', { descending: true });
export const joined = sales.join(sales, { on: 'shop', strategy: 'broadcast' }).map(([a, b]) => a.price * b.price);
export const frequent = sales.flatMap(({ price }) => Array.from({ length: 70 }, (_, at) => [price, at])).sortBy(([price]) => -price);
export const throwing = sales.map(function broken() { throw new Error('no\\x1bpe'); });
export const exiting = sales.map(() => process.exit(3));
export const greedy = sales.map(() => { for (const all = []; ; ) all.push(Array(1e5).fill(1)); });
`;
const directory = mkdtempSync(join(tmpdir(), 'ds-batch-test-'));
const path = (name: string): string => join(directory, name);
const INPUT = ['job.js', '--input', 'sales=sales/'];
vi.setConfig({ testTimeout: 120_000 });

beforeAll(async () => {
  const source = (name: string) => fileURLToPath(new URL(`../../src/${name}.ts`, import.meta.url));
  const entries = ['batch', 'batch-worker', 'bin'].map((name) => [name, source(name)]);
  await build({
    ...program(Object.fromEntries(entries), directory),
    outExtension: { '.js': '.js' },
  });
  for (const folder of ['sales/2024', 'out']) mkdirSync(path(folder), { recursive: true });
  writeFileSync(path('package.json'), '{ "type": "module" }');
  writeFileSync(path('job.js'), JOB);
  writeFileSync(path('sales/2024/a.csv'), 'shop;price\nnorth;1\nsouth;2\n');
  writeFileSync(path('sales/b.jsonl'), '{"shop":"north","price":4}\n');
}, 120_000);
afterAll(() => rmSync(directory, { recursive: true }));

function dsBatch(args: readonly string[], input = '') {
  const env = { ...process.env, TMPDIR: path('out') };
  const command = ['--max-old-space-size=64', 'bin.js', ...args];
  return spawnSync(process.execPath, command, { cwd: directory, encoding: 'utf8', input, env });
}

it('--encoding reaches the threads, and the summary counts a skipped title', () => {
  writeFileSync(path('old.csv'), Buffer.from('Sales\nshop,price\n\x80 shop,1\n', 'latin1'));
  const run = (...args: string[]) =>
    dsBatch(['run', 'job.js', '--input', 'sales=old.csv', '--output', 'new.csv', ...args]);
  expect(run().stderr).toMatch(/line 3 .* --encoding/);
  expect(run('--encoding', 'ansi').stderr).toContain('--encoding must be an encoding');
  expect(run('--encoding', 'windows-1252', '--threads', '1').stderr).toContain(
    'read 1 rows, skipped 1 title or header rows, and wrote 1',
  );
  expect(readFileSync(path('new.csv'), 'utf8')).toContain('€ shop,1');
});

it('a job runs in threads, and a failed one leaves the output and no other file', () => {
  const run = (...args: string[]) =>
    dsBatch(['run', ...INPUT, '--output', 'out/totals.csv', ...args]);
  expect(run('--threads', '2')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('read 3 rows, and wrote 2'),
  });
  for (const [name, message] of [
    ['throwing', /no\\u001bpe\n +at broken .*job\.js/],
    ['exiting', /failed 4 times.*exited with code 3/],
    ['greedy', /ran out of heap/],
  ] as const) {
    expect(run('--export', name, '--threads', '1')).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(message),
    });
  }
  expect(readFileSync(path('out/totals.csv'), 'utf8')).toBe(
    'shop,total,isMainThread\nnorth,5,false\nsouth,2,false\n',
  );
  expect(readdirSync(path('out'))).toEqual(['totals.csv']);
});

/** Does what the launcher has Spark do, in one partition. */
function runPiped(exportName: string): string[] {
  const { job, stages } = JSON.parse(
    dsBatch(['plan', ...INPUT, '--export', exportName, '--partitions', '1']).stdout,
  );
  const outputs: string[][] = [];
  const groupsOf = (...parents: number[]): string[] =>
    parents
      .flatMap((parent) => outputs[parent]!)
      .sort()
      .map((line) => line.split('\t')[2]!);
  for (const [stage, { splits, parents, broadcasts }] of stages.entries()) {
    const sides: string[][] = broadcasts.map((right: number) => groupsOf(right));
    const lines = (splits ?? [null]).flatMap((split: unknown, task: number) => {
      const header = { job, stage, task, split, broadcasts: sides.map(({ length }) => length) };
      const input = [JSON.stringify(header), ...sides.flat(), ...groupsOf(...parents), 'end', ''];
      return dsBatch(['pipe', 'job.js'], input.join('\n')).stdout.split('\n').slice(0, -1);
    });
    outputs.push(lines);
  }
  return outputs.at(-1)!;
}

it('piped stages give the same rows', () => {
  expect(runPiped('default').map((line) => JSON.parse(line).total)).toEqual([5, 2]);
  expect(runPiped('joined')).toEqual(['1', '4', '4', '4', '16']);
  expect(runPiped('frequent')).toEqual(
    [4, 2, 1].flatMap((price) => Array.from({ length: 70 }, (_, at) => `[${price},${at}]`)),
  );
});

it('a pipe that closes early is a failure, and publishes nothing', () => {
  const { job } = JSON.parse(dsBatch(['plan', ...INPUT]).stdout);
  const header = JSON.stringify({ job, stage: 1, task: 0, split: null, broadcasts: [] });
  const failure = { status: 1, stderr: expect.stringContaining("without the line 'end'") };
  expect(dsBatch(['pipe', 'job.js'], `${header}\n["north",1,[1]]\n`)).toMatchObject(failure);
  expect(dsBatch(['write', 'job.js', '--output', 'cut/rows.jsonl'], '1\n')).toMatchObject(failure);
  expect(readdirSync(path('cut'))).toEqual([]);
});

it('a program that Node reads from its arguments can start threads', () => {
  const script = `
    import { collectDataset } from './batch.js';
    const options = { job: 'job.js', exportName: 'joined', inputs: { sales: 'sales/' }, threads: 1 };
    console.log((await collectDataset(options)).rows.length);`;
  const command = ['--input-type=module', '--eval', script];
  const result = spawnSync(process.execPath, command, { cwd: directory, encoding: 'utf8' });
  expect(result).toMatchObject({ status: 0, stdout: '5\n' });
});
