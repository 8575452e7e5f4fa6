/** Runs drill.ts on a leader, and with `DS_EXTENDED` also on a follower. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { freeAddress } from '../free-address.ts';

const UNSHARE = ['--user', '--map-root-user', '--mount', '--pid', '--kill-child'];
const ROLES = process.env.DS_EXTENDED ? ['leader', 'follower'] : ['leader'];
const canMount =
  spawnSync('unshare', [...UNSHARE, 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()]).status === 0;

it.skipIf(!canMount)(
  "one member's real disk fills or hangs, or its clock is wrong, and the advice of status cures it",
  { timeout: 900_000 },
  async ({ signal }) => {
    const directory = mkdtempSync(join(tmpdir(), 'ds-small-disks-'));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
    await build(program({ drill: join(import.meta.dirname, 'drill.ts') }, directory));
    const ports: string[] = [];
    while (ports.length < 3) ports.push(new URL(await freeAddress()).port);
    const command = [
      process.execPath,
      join(directory, 'drill.mjs'),
      directory,
      ROLES.join(),
      ...ports,
    ];
    // The program is bundled, and needs no hooks.
    const env = { ...process.env, NODE_OPTIONS: '' };
    const child = spawn('unshare', [...UNSHARE, ...command], {
      env,
      signal,
      killSignal: 'SIGKILL',
    });
    const outputs = [text(child.stdout), text(child.stderr), once(child, 'close')] as const;
    const [output, log, [code]] = await Promise.all(outputs);
    expect(code, output + log).toBe(0);
    expect(output.match(/: cured/g)).toHaveLength(4 * ROLES.length);
  },
);
