/** rclone against `s3Handler`. It gets only this environment, and so no other remote or credentials. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { findProgram } from '@ds/internal/seaweedfs';
import { expect, it, onTestFinished } from 'vitest';
import { listed, pattern } from '../../src/conformance/context.ts';
import { CREDENTIALS, serveBucket } from '../subjects.ts';

const program = findProgram('rclone');

const FILES = {
  'a b.txt': 'space',
  'a+b.txt': 'plus',
  empty: '',
  'grüße/日本語 😀 100%.txt': 'text',
  'large.bin': pattern(11 * 2 ** 20),
};

it.skipIf(!program && process.env.CI !== 'true')(
  'rclone syncs, checks and restores a folder',
  async () => {
    await using server = await serveBucket();
    const home = mkdtempSync(join(tmpdir(), 'ds-rclone-'));
    onTestFinished(() => rmSync(home, { recursive: true }));
    const remote = {
      TYPE: 's3',
      PROVIDER: 'Other',
      ENV_AUTH: 'false',
      ENDPOINT: server.endpoint,
      ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
      UPLOAD_CUTOFF: '5M',
      LIST_CHUNK: '2',
    };
    const env = {
      HOME: home,
      RCLONE_CONFIG: '/dev/null',
      AWS_EC2_METADATA_DISABLED: 'true',
      ...Object.fromEntries(
        Object.entries(remote).map(([name, value]) => [`RCLONE_CONFIG_DS_${name}`, value]),
      ),
    };
    const rclone = async (...args: string[]): Promise<string> => {
      const once = ['--retries=1', '--low-level-retries=1'];
      return (
        await promisify(execFile)(program ?? 'rclone', [...args, ...once], { env, cwd: home })
      ).stderr;
    };
    for (const [name, content] of Object.entries(FILES)) {
      mkdirSync(dirname(join(home, 'source', name)), { recursive: true });
      writeFileSync(join(home, 'source', name), content);
    }

    const storedKeys = async () =>
      (await listed(server.store)).keys.filter((key) => !key.startsWith('.multipart/receipts/'));
    await rclone('sync', 'source', 'ds:files');
    expect(await storedKeys()).toEqual(Object.keys(FILES));
    const report = await rclone('check', 'source', 'ds:files');
    expect(report).toMatch(/5 matching files/);
    expect(report).not.toMatch(/could not be checked/);

    rmSync(join(home, 'source/a b.txt'));
    writeFileSync(join(home, 'source/a+b.txt'), 'PLUS');
    await expect(rclone('check', 'source', 'ds:files')).rejects.toThrow(/2 differences found/);
    await rclone('sync', '--checksum', 'source', 'ds:files');
    await rclone('move', 'ds:files/grüße', 'ds:files/moved +');
    await rclone('move', 'ds:files/moved +', 'ds:files/grüße');
    await rclone(
      'sync',
      '--s3-list-version=2',
      '--s3-list-url-encode=true',
      'ds:files',
      'restored',
    );
    expect(await rclone('check', 'source', 'restored')).toMatch(/4 matching files/);
  },
);
