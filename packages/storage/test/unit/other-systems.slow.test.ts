/**
 * Locks and renames on Windows and macOS. The tests of Windows need Windows or Wine
 * (`npm run test:wine`). Those of macOS run anywhere, in a process whose host is simulated.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem } from '@ds/storage/node';
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { compile } from './compiled.ts';

const compiled = compile();
afterAll(() => compiled.dispose());

let directory: string;
let lock: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ds-systems-'));
  lock = join(directory, 'lock');
});
afterEach(() => rmSync(directory, { recursive: true, force: true, maxRetries: 20 }));

const script = (code: string, ...args: string[]) => ['--input-type=module', '-e', code, ...args];

function windowsTests(): void {
  const OWNER = `
    const { nodeFileSystem } = await import(process.argv[1]);
    nodeFileSystem().lock(process.argv[2]);
    console.log('locked');
    setInterval(() => {}, 1_000);`;
  /** Opens a file without sharing it, as a virus scanner does. */
  const SCANNER = `
    const { openSync } = await import('node:fs');
    openSync(process.argv[1], 0x10000000);
    console.log('scanning');
    setTimeout(() => {}, Number(process.argv[2]));`;

  async function start(code: string, ...args: string[]): Promise<() => Promise<unknown>> {
    const child = spawn(process.execPath, script(code, ...args));
    const closed = once(child, 'close');
    onTestFinished(() => void child.kill());
    await once(child.stdout, 'data');
    return () => {
      child.kill();
      return closed;
    };
  }

  /** Makes the record name a process that runs. */
  function reuseProcessId(fields: object = {}): void {
    const file = join(lock, '1/owner');
    const record = { ...JSON.parse(readFileSync(file, 'utf8')), pid: process.ppid, ...fields };
    writeFileSync(file, `${JSON.stringify(record)}\n`);
  }

  it.each([{}, { host: 'former-name' }])(
    'a lock ends with its owner, although its process id is in use again (%o)',
    async (fields) => {
      const kill = await start(OWNER, compiled.node, lock);
      expect(() => nodeFileSystem().lock(lock)).toThrow('is locked');
      await kill();
      reuseProcessId(fields);
      nodeFileSystem().lock(lock).release();
    },
  );

  it('a lock is held while its owner has yet to reopen the record', async () => {
    await (await start(OWNER, compiled.node, lock))();
    reuseProcessId({ open: 0 });
    expect(() => nodeFileSystem().lock(lock)).toThrow('is locked');
  });

  it('a rename waits for a virus scanner, but not for ever', async () => {
    const [from, to] = [join(directory, 'new'), join(directory, 'current')];
    writeFileSync(from, 'content');
    await start(SCANNER, from, '300');
    nodeFileSystem().rename(from, to);
    expect(readFileSync(to, 'utf8')).toBe('content');
    const kill = await start(SCANNER, to, '600000');
    expect(() => nodeFileSystem().rename(to, from)).toThrow('cannot rename');
    await kill();
  });
}

function macosTests(): void {
  /** Takes the lock, and exits without releasing it. */
  const OWNER = `
    import programs from 'node:child_process';
    import { syncBuiltinESMExports } from 'node:module';
    import os from 'node:os';
    const [node, lock, host, boot, device] = process.argv.slice(1);
    const outputs = {
      '/bin/ps': 'Mon Jan  5 10:00:00 2026',
      '/usr/sbin/sysctl': boot,
      '/bin/df': 'Filesystem 512-blocks Used Available Capacity Mounted on\\n' + device + ' 9 1 8 11% /',
    };
    Object.defineProperty(process, 'platform', { value: 'darwin' });
    os.hostname = () => host;
    programs.spawnSync = () => ({ status: null });
    programs.execFileSync = (program) => outputs[program];
    syncBuiltinESMExports();
    const { nodeFileSystem } = await import(node);
    try {
      nodeFileSystem().lock(lock);
      console.log('won');
    } catch (error) {
      console.log(error.code);
    }`;

  const attempt = (...host: string[]): string =>
    String(execFileSync(process.execPath, script(OWNER, compiled.node, lock, ...host))).trim();

  it.each([
    ['a local disk is free', '/dev/disk3s5', 'won'],
    ['a network share is respected', '//ada@files/share', 'STORAGE_LOCKED'],
  ])('after a reboot with a new host name, a lock on %s', (_, device, outcome) => {
    expect(attempt('home.local', 'boot 1', device)).toBe('won');
    utimesSync(join(lock, '1/owner'), 1, 1);
    expect(attempt('dhcp-17.office', 'boot 2', device)).toBe(outcome);
  });
}

// Neither group applies to the other's host, so it is not a skipped test there.
if (process.platform === 'win32') describe('on Windows', windowsTests);
else describe('on a simulated macOS', macosTests);
