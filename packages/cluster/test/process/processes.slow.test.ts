/**
 * Runs a job on the README's cluster of three processes, with real sockets and disks, and kills the
 * job's holder with SIGKILL while a client observes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { connectCluster } from '../../src/index.ts';
import { freeAddress } from '../free-address.ts';

const OUT = join(import.meta.dirname, '../../node_modules/.ds-test', String(process.pid));
const README = join(import.meta.dirname, '../../README.md');
const KEY = 'a secret of more than 32 characters';
const token = 'a token of more than 32 characters';
const data = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
const members: Record<string, string> = {};
const running = new Map<string, ChildProcess>();

const IMPORTS = `
import { setTimeout as wait } from 'node:timers/promises';
import { openCluster } from '@ds/cluster';
`;
const JOB = `
await cluster.lead('cron', async (held) => {
  for (;;) {
    await cluster.put('last-run', { by: self, at: Date.now() }, { fence: held });
    await wait(100, undefined, { signal: held.signal });
  }
});
`;

beforeAll(async () => {
  let source = /```ts no-run\n(.*?)```/s.exec(readFileSync(README, 'utf8'))![1]!;
  for (const [i, name] of ['a', 'b', 'c'].entries()) {
    members[name] = await freeAddress();
    source = source.replace(`ws://10.0.0.${i + 1}:7100`, members[name]);
  }
  expect(source).toContain('{ name:');
  source = source.replace('{ name:', `{ token: '${token}', onProblem() {}, name:`);
  mkdirSync(OUT, { recursive: true });
  writeFileSync(join(OUT, 'cron.ts'), IMPORTS + source + JOB);
  await build(program({ cron: join(OUT, 'cron.ts') }, OUT));
}, 120_000);

afterAll(async () => {
  await Promise.all([...running.keys()].map(kill));
  for (const folder of [OUT, data]) rmSync(folder, { recursive: true, force: true });
});

async function kill(self: string): Promise<void> {
  const child = running.get(self);
  running.delete(self);
  if (child?.exitCode === null) {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
}

function start(self: string, ...flags: string[]): void {
  const cwd = join(data, self);
  mkdirSync(cwd, { recursive: true });
  const env = { ...process.env, SELF: self, KEY };
  const child = spawn(process.execPath, [join(OUT, 'cron.mjs'), ...flags], {
    cwd,
    env,
    stdio: 'inherit',
  });
  running.set(self, child);
}

it('the job fails over when its process is killed, and clients continue', async () => {
  for (const name of Object.keys(members)) start(name, '--init');
  // The processes may take longer to start than `connectCluster` waits.
  const connect = () => connectCluster({ members, token, onProblem: () => {} });
  await using client = await vi.waitFor(connect, 120_000);
  let killed = '';
  let moves = 0;
  for await (const { value } of client.watch('last-run')) {
    const { by } = value as { by: string };
    if (by === killed) continue;
    moves += 1;
    if (moves > 3) break;
    await kill(by);
    if (killed !== '') start(killed);
    killed = by;
  }
}, 240_000);
