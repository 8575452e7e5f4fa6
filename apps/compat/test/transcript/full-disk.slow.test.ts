/** Runs every command that exports or backs up, with space that ends shortly before its last byte. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { ROOT } from '../api/releases.ts';
import { Programs } from './programs.ts';

/** Random, so that a compressed backup is large too. */
const RECORDS = [1, 2, 3].map((version) => ({
  stream: 'people',
  version,
  type: 'added',
  data: randomBytes(3_000).toString('hex'),
}));

describe.skipIf(process.platform === 'win32')('with too little space', () => {
  const env: Record<string, string> = { DS_CLUSTER_ADMIN_TOKEN: randomBytes(32).toString('hex') };
  const sagaPage = createServer((_, response) => response.end(JSON.stringify({ result: RECORDS })));
  let programs: Programs;

  async function succeed(line: string): Promise<void> {
    const { exitCode, stderr } = await programs.runWithSpace('unlimited', line, env);
    expect(exitCode, stderr).toBe(0);
  }

  beforeAll(async () => {
    programs = new Programs(mkdtempSync(join(tmpdir(), 'ds-full-disk-')));
    await programs.build(ROOT);
    mkdirSync(join(programs.directory, 'out'));
    const input = RECORDS.map((record) => `${JSON.stringify(record)}\n`).join('');
    writeFileSync(join(programs.directory, 'input.jsonl'), input);

    const member = await programs.start('ds-cluster serve', {
      ...env,
      DS_CLUSTER_NAME: 'shop',
      DS_CLUSTER_DIRECTORY: 'member',
      DS_CLUSTER_HTTP: '127.0.0.1:0',
    });
    const node = await programs.start('dskv-server --id n1 --data node --http 127.0.0.1:0');
    await once(sagaPage.listen(0, '127.0.0.1'), 'listening');
    env.DS_CLUSTER_ENDPOINTS = member.url;
    env.DSKV_ENDPOINTS = node.url;
    env.DS_SAGA_URL = `http://127.0.0.1:${(sagaPage.address() as AddressInfo).port}`;
    for (const url of [`${member.url}/ready`, `${node.url}/health/ready`]) {
      await vi.waitFor(async () => expect((await fetch(url)).ok).toBe(true), { timeout: 60_000 });
    }

    await succeed('ds-cluster stores create people --topology raft');
    await succeed('ds-cluster import people input.jsonl --key version');
    await succeed('dskv import input.jsonl --key version');
    await succeed('ds-journal import journal input.jsonl');
  }, 180_000);

  afterAll(() => {
    sagaPage.close();
    programs.killAll();
    rmSync(programs.directory, { recursive: true, force: true, maxRetries: 5 });
  });

  test.each([
    ['ds-cluster export people >', 4],
    ['ds-cluster backup - --compress >', 4],
    ['ds-cluster --yes backup', 4],
    ['dskv scan --json >', 4],
    ['dskv backup', 2],
    ['ds-journal export journal >', 1],
    ['ds-saga history order >', 1],
  ])('%s FILE exits with %i, and harms no earlier backup', async (command, exitCode) => {
    const folder = join(programs.directory, 'out');
    await succeed(`${command} out/file`);
    const earlier = readFileSync(join(folder, 'file'));

    // The margin is for the size of a compressed backup, which varies by a few bytes.
    const kibibytes = Math.floor((earlier.length - 200) / 1_024);
    expect(await programs.runWithSpace(kibibytes, `${command} out/file`, env)).toEqual({
      exitCode,
      stderr: expect.stringContaining('EFBIG'),
    });
    expect(readdirSync(folder)).toEqual(['file']);
    // After `>`, the shell has emptied the file before the command starts.
    if (!command.endsWith('>')) expect(readFileSync(join(folder, 'file'))).toEqual(earlier);
  });
});
