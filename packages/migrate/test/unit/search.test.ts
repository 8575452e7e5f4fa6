import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FileSystem } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { expect, onTestFinished, test } from 'vitest';
import { migrate } from '../../src/index.ts';
import { GOLDEN } from '../engine-stores.ts';

function dataWith(name: string): string {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'ds-migrate-search-')));
  onTestFinished(() => fs.rmSync(root, { recursive: true, force: true }));
  fs.cpSync(join(GOLDEN, name, 'data'), join(root, name), { recursive: true });
  return root;
}

test('links to files and dangling links are reported as not searched', async () => {
  const directory = dataWith('btree');
  fs.symlinkSync('absent', `${directory}/dangling`);
  fs.symlinkSync('btree/tree.data', `${directory}/file`);
  const { skipped } = await migrate({ directory, dryRun: true });
  expect(skipped).toEqual([
    { path: `${directory}/dangling`, reason: 'symbolic link' },
    { path: `${directory}/file`, reason: 'symbolic link' },
  ]);
});

test.each([
  ['EACCES', 'permission denied'],
  ['ENOENT', 'deleted during the search'],
])('an unrelated file that fails with %s is reported and stops nothing', async (code, reason) => {
  const directory = dataWith('btree');
  const path = `${directory}/private.key`;
  fs.writeFileSync(path, 'secret');
  const real = nodeFileSystem();
  let opens = 0;
  // Root can read any file, so the failure is injected. The first open only lists the file.
  const open: FileSystem['open'] = (name, options) => {
    if (name === path && ++opens > 1) throw new Error('cannot open', { cause: { code } });
    return real.open(name, options);
  };
  const fileSystem = new Proxy(real, {
    get: (target, key) => {
      const member = key === 'open' ? open : Reflect.get(target, key);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  expect(await migrate({ directory, fileSystem })).toMatchObject({
    units: [{ kind: 'B+tree', status: 'converted' }],
    skipped: [{ path, reason }],
  });
});
