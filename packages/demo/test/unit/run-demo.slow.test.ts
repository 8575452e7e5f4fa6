/** Tests `runDemo` in a child process. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, it } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';

const directory = mkdtempSync(join(tmpdir(), 'ds-play-'));
beforeAll(async () => {
  const source = fileURLToPath(new URL('./program.ts', import.meta.url));
  await build(program({ program: source }, directory));
});
afterAll(() => rmSync(directory, { recursive: true }));

function run(args: readonly string[], signals: readonly NodeJS.Signals[] = []) {
  const env = { ...process.env, NO_COLOR: '1' };
  const child = spawn(process.execPath, [join(directory, 'program.mjs'), ...args], { env });
  const heard = { out: '', error: '' };
  const left = [...signals];
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    heard.out += text;
    const signal = left.shift();
    if (signal) child.kill(signal);
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    heard.error += text;
  });
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, ...heard })));
}

it('passes the parsed options to the demo and uses its exit code', async () => {
  const options = { headless: true, json: false, port: 0, count: 12, name: 'x', loud: false };
  const out = expect.stringContaining(JSON.stringify(options));
  expect(await run(['--headless', '--count', '12', '--name', 'x'])).toEqual({
    code: 7,
    out,
    error: '',
  });
});

it('prints its help', async () => {
  expect(await run(['--help'])).toEqual({ code: 0, out: 'Try it.\n', error: '' });
});

it.each([
  [['--count', 'many'], "--count must be an integer from 1 to 20, got 'many'."],
  [['--count', ''], "--count must be an integer from 1 to 20, got ''."],
  [['--port', '70000'], "--port must be an integer from 0 to 65535, got '70000'."],
  [['--fast'], "Unknown option '--fast'; see --help."],
])('exits with 2 and a one-line error for %j', async (args, sentence) => {
  expect(await run(args)).toEqual({ code: 2, out: '', error: `The demo failed: ${sentence}\n` });
});

it("exits with the signal's code after cleaning up", async () => {
  const { code, out } = (await run(['--loud'], ['SIGTERM'])) as { code: number; out: string };
  expect([code, out]).toEqual([143, 'waits\nclosed\n']);
});

it('notifies the demo of a second signal', async () => {
  const { code, out } = (await run(['--loud', '--name', 'slow'], ['SIGINT', 'SIGINT'])) as {
    code: number;
    out: string;
  };
  expect([code, out]).toEqual([130, 'waits\nlast words\nclosed\n']);
});

it('explains system errors, and prints the stack of a bug', async () => {
  expect(await run(['--name', 'taken'])).toMatchObject({
    code: 1,
    error: expect.stringContaining('Port 80 is in use'),
  });
  expect(await run(['--name', 'defect'])).toMatchObject({
    code: 1,
    error: expect.stringMatching(/oops\n {4}at/),
  });
});
