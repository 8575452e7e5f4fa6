import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { localFiles } from '../../src/batch/node/files.ts';
import { dataset, runDataset } from '../../src/batch.ts';
import { MemoryObjects } from './memory-objects.ts';

let directory: string;
const path = (name: string): string => `${directory}/${name}`;
const job = dataset('in');
const run = (output: string) =>
  runDataset({ job, inputs: { in: path('in/') }, output: path(output) });

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ds-batch-test-'));
  mkdirSync(path('in'));
  writeFileSync(path('in/a.jsonl'), '1\n');
});
afterEach(() => rmSync(directory, { recursive: true }));

it('a run never reads the output of the previous one', async () => {
  symlinkSync(path('in'), path('link'));
  for (const output of ['in/all.jsonl', './in/new/all.jsonl', 'link/all.jsonl']) {
    await expect(run(output)).rejects.toThrow(/is inside the input/);
  }
  for (const output of ['in/_all.jsonl', 'in.jsonl']) expect((await run(output)).rowsRead).toBe(1);
  const options = { job, objects: new MemoryObjects(), inputs: { in: 'in/' }, output: 'in/b.csv' };
  await expect(runDataset(options)).rejects.toThrow(/is inside the input/);
});

it('a folder in place of the output is rejected before the job runs', async () => {
  mkdirSync(path('out.jsonl'));
  await expect(run('out.jsonl')).rejects.toThrow(/output must be a file/);
});

it('a broken link fails the job, unless its name is skipped', async () => {
  symlinkSync(path('absent'), path('in/.lock'));
  expect((await run('out.jsonl')).rowsRead).toBe(1);
  symlinkSync(path('absent'), path('in/2024'));
  await expect(run('out.jsonl')).rejects.toThrow(/2024: it is a broken link/);
});

it('a private output stays private when it is replaced', async () => {
  writeFileSync(path('out.jsonl'), '', { mode: 0o600 });
  await run('out.jsonl');
  expect(statSync(path('out.jsonl')).mode & 0o777).toBe(0o600);
});

it('a run removes the hidden files of dead writers, and no others', async () => {
  const hidden = () => readdirSync(directory).filter((name) => name.endsWith('.tmp'));
  async function* interrupted(): AsyncGenerator<Uint8Array> {
    const [live] = hidden() as [string];
    // No system has a process id this large.
    const dead = live.replace(`-${process.pid}-`, `-${2 ** 31 - 1}-`);
    const onHost = (digit: string) => dead.replace(/[0-9a-f]{16}/, digit.repeat(16));
    const [remote, expired, foreign] = [onHost('a'), onHost('b'), '.notes.tmp'];
    for (const name of [dead, remote, expired, foreign]) writeFileSync(path(name), '');
    for (const name of [expired, foreign]) utimesSync(path(name), 0, 0);
    await run('out.jsonl');
    expect(hidden().sort()).toEqual([live, remote, foreign].sort());
    yield Uint8Array.of(1);
  }
  await localFiles.put(path('concurrent'), interrupted());
  expect(statSync(path('concurrent')).size).toBe(1);
});
