import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { capture } from '../setup/child.mjs';
import { BUILD_CAUSES, explain, INSTALL_CAUSES } from '../setup/stop.mjs';
import { members } from '../setup/workspace.mjs';

it('a tool that was killed says so, even when it printed nothing', async () => {
  const { code, output } = await capture(process.execPath, ['-e', 'process.kill(process.pid)']);
  expect({ code, output }).toEqual({ code: 1, output: 'ended by SIGTERM\n' });
});

describe("a failed tool's output is classified", () => {
  const said = (output: string): string =>
    explain('installing', output, 'test-explain.log', INSTALL_CAUSES).message;

  it.each([
    [' ERR_PNPM_OUTDATED_LOCKFILE  Cannot install', 'pnpm-lock.yaml does not match'],
    ['ENOSPC: no space left on device, write', 'The disk is full'],
    ['GET https://host/x error (ERR_PNPM_ENOSPC). ECONNRESET', 'The disk is full'],
    ['FetchError: request to https://host/pnpm failed, reason: connect ECONNREFUSED', 'registry'],
    ['Error: spawn npx ENOENT\n', 'npm is not on the PATH'],
    ['getaddrinfo ENOTFOUND registry', 'registry cannot be reached'],
    ["EACCES: permission denied, mkdir '/x'", 'could not be written'],
    ['some other trouble', 'Something went wrong while installing.'],
  ])('%s', (output, sentence) => {
    expect(said(output)).toContain(sentence);
    expect(said(output)).toContain(join('.ds', 'test-explain.log'));
  });

  it('and source code in the output of a compiler is not taken for a cause', () => {
    const { message } = explain('building', "if (code === 'ENOTFOUND')", 'x.log', BUILD_CAUSES);
    expect(message).toContain('Something went wrong while building.');
  });
});

it('packages are found by their manifests', () => {
  const names = members('packages').map(({ manifest }) => manifest.name);
  expect(names).toEqual(expect.arrayContaining(['@ds/clock', '@ds/storage', '@ds/transport']));
});
