/** Checks of a project that `ds new` wrote, once it is installed. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { toolEnvironment } from '../../setup/child.mjs';
import { freePort } from '../../testing/free-port.ts';
import { TIMEOUT_MS } from './project.ts';

const PATIENT = { timeout: TIMEOUT_MS / 2, interval: 100 };

/**
 * Runs the project until `nodes` nodes serve, and pays through each of them.
 * @param script the name of one of its scripts, or a command
 */
export async function checkService(
  project: string,
  script: string | readonly string[],
  nodes: number,
): Promise<void> {
  const members: Record<string, string> = {};
  for (const name of ['a', 'b', 'c']) members[name] = `ws://127.0.0.1:${await freePort()}`;
  const settings = { PORT: '0', ...(nodes > 1 && { MEMBERS: JSON.stringify(members) }) };
  const env = toolEnvironment({ NODE_OPTIONS: '', ...settings });
  const [program, ...args] = typeof script === 'string' ? ['npm', 'run', script] : script;
  const child = spawn(program!, args, { cwd: project, env, detached: true });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  let hasEnded = false;
  const ended = once(child, 'close').then(() => (hasEnded = true));
  onTestFinished(() => void (hasEnded || process.kill(-child.pid!, 'SIGKILL')));
  const served = (): string[] => output.match(/(?<=serves )http:\S+(?=\n)/g) ?? [];
  await vi.waitUntil(() => hasEnded || served().length === nodes, PATIENT);
  expect(served(), output).toHaveLength(nodes);

  for (const url of served()) {
    // A stalled machine can cause an election, and so a 503, which the caller answers by repeating.
    await vi.waitFor(async () => {
      const paid = await fetch(`${url}/transfers?id=1&from=ada&to=bob&amount=30`, {
        method: 'POST',
      });
      expect(await paid.json()).toEqual({ outcome: 'paid' });
      const read = await fetch(`${url}/accounts/bob`);
      expect(await read.json()).toEqual({ account: 'bob', balance: 130 });
    }, PATIENT);
    const invalid = await fetch(`${url}/transfers?id=2&from=a&to=b&amount=-1`, { method: 'POST' });
    expect(invalid.status).toBe(400);
  }
  const [admin] = /(?<=status page at )http:\S+/.exec(output) ?? [];
  const headers = { authorization: `Bearer ${readFileSync(join(project, 'data/admin-token'))}` };
  await vi.waitFor(async () => {
    const stores = await fetch(`${admin}/admin/v1/list`, { method: 'POST', headers });
    expect(await stores.text()).toContain('"topology":"raft"');
  }, PATIENT);
  // As Ctrl-C does. The pipes close only when every node has exited.
  process.kill(-child.pid!, 'SIGINT');
  await ended;
}
