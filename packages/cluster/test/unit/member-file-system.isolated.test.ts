import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { memberFileSystem } from '../../src/member/files/member-file-system.ts';

it.skipIf(process.platform === 'win32')("nothing above a member's directory is private", () => {
  const root = mkdtempSync(join(tmpdir(), 'ds-modes-'));
  const umask = process.umask(0o027);
  onTestFinished(() => {
    process.umask(umask);
    rmSync(root, { recursive: true });
  });
  const directory = join(root, 'var/data/member');
  memberFileSystem(`${directory}/`).mkdir(join(directory, 'stores/shop'));
  const modeOf = (path: string): number => statSync(join(directory, path)).mode & 0o777;
  const paths = ['../..', '..', '.', 'stores', 'stores/shop'];
  expect(paths.map(modeOf)).toEqual([0o750, 0o750, 0o700, 0o700, 0o700]);
});
