/** `ds-cluster serve`, in this process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { serve } from '../../src/operator/cli/serve.ts';

it('a member handles SIGHUP without stopping, and logs why it stops', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
  const lines: string[] = [];
  const log = vi.spyOn(console, 'log').mockImplementation((line) => void lines.push(line));
  onTestFinished(() => {
    log.mockRestore();
    rmSync(directory, { recursive: true, force: true });
  });
  const others = process.listeners('SIGHUP');
  const stop = new AbortController();
  const member = { name: 'shop', directory };
  const http = { host: '127.0.0.1', port: 0 };
  const serving = serve({ member, http, adminTokens: [] }, false, stop.signal);
  await expect.poll(() => lines.join(), { timeout: 60_000 }).toContain('is running');
  const [onHangUp] = process.listeners('SIGHUP').filter((each) => !others.includes(each));
  onHangUp!('SIGHUP');
  expect(lines.at(-1)).toContain('ignoring SIGHUP');
  stop.abort(new Error('interrupted', { cause: 'SIGTERM' }));
  await serving;
  expect(lines.join()).toContain('stopping: received SIGTERM');
}, 120_000);
