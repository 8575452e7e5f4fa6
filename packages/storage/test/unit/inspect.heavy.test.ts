import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Compiled, compile } from './compiled.ts';

let compiled: Compiled;
let directory: string;

/** A program that echoes its parsed arguments. */
const PROGRAM = (node: string): string => `
  import { runInspect } from '${node}';
  runInspect('usage: example', function* ({ fileSystem, directory, entries }) {
    yield directory + ' ' + entries;
    if (directory === 'damaged') yield* ['  ! corrupt at byte 7', 'the next file'];
    else yield* fileSystem.list(directory);
  });`;

beforeAll(() => {
  compiled = compile('internal-node.ts');
  directory = mkdtempSync(join(tmpdir(), 'ds-storage-inspect-'));
  writeFileSync(join(directory, 'program.mjs'), PROGRAM(compiled.node));
});

afterAll(() => {
  compiled.dispose();
  rmSync(directory, { recursive: true, force: true });
});

function run(...given: string[]): { status: number | null; output: string; complaint: string } {
  const program = join(directory, 'program.mjs');
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...given], {
    encoding: 'utf8',
  });
  return { status, output: stdout, complaint: stderr };
}

describe('runInspect', () => {
  it('prints its lines', () => {
    const expected = { status: 0, output: `${directory} true\nprogram.mjs\n`, complaint: '' };
    expect(run('inspect', directory, '--entries')).toEqual(expected);
  });

  it('exits with 1 after a report of damage, and still prints the rest', () => {
    const output = 'damaged false\n  ! corrupt at byte 7\nthe next file\n';
    expect(run('inspect', 'damaged')).toEqual({ status: 1, output, complaint: '' });
  });

  it.each([[], ['look', 'x'], ['inspect'], ['inspect', 'a', 'b']])(
    'prints usage for the arguments: %s',
    (...given) => {
      expect(run(...given)).toEqual({ status: 2, output: '', complaint: 'usage: example\n' });
    },
  );

  it('names an option that it does not know', () => {
    const { status, complaint } = run('inspect', 'x', '--all');
    expect(status).toBe(2);
    expect(complaint).toContain("'--all'");
  });

  it('prints a one-line error for an unreadable directory', () => {
    const { status, output, complaint } = run('inspect', join(directory, 'absent'));
    expect([status, output.split('\n').length]).toEqual([1, 2]);
    expect(complaint.trim().split('\n')).toHaveLength(1);
    expect(complaint).toContain('absent');
  });
});

it('exits quietly when its output pipe closes', () => {
  const many = join(directory, 'many.mjs');
  writeFileSync(
    many,
    `import { runInspect } from '${compiled.node}';
     runInspect('usage', function* () { for (let i = 0; i < 100_000; i += 1) yield 'line ' + i; });`,
  );
  const command = `"${process.execPath}" "${many}" inspect . | head -n 1`;
  const { stdout, stderr } = spawnSync('sh', ['-c', command], { encoding: 'utf8' });
  expect([stdout, stderr]).toEqual(['line 0\n', '']);
});

it('fails when its output file has no room for the last write', () => {
  const long = join(directory, 'long.mjs');
  writeFileSync(
    long,
    `import { runInspect } from '${compiled.node}';
     runInspect('usage', () => ['x'.repeat(5_000)]);`,
  );
  const command = `ulimit -f 1; "${process.execPath}" "${long}" inspect . > "${long}.txt"`;
  const { status, stderr } = spawnSync('sh', ['-c', command], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([1, expect.stringContaining('cannot write the output')]);
});
