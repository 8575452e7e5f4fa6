import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileSystemConformance } from '@ds/storage/conformance';
import { nodeFileSystem } from '@ds/storage/node';
import { afterAll, describe, expect, it } from 'vitest';
import { compile } from '../unit/compiled.ts';

const compiled = compile();
afterAll(() => compiled.dispose());

const IS_WINDOWS = process.platform === 'win32';

const LOCK_AND_DIE = `
  const { nodeFileSystem } = await import(process.argv[1]);
  nodeFileSystem().lock(process.argv[2]);
  process.kill(process.pid, 'SIGKILL');
`;

describe('nodeFileSystem', () => {
  const { uncovered } = fileSystemConformance({
    describe,
    // Windows cannot replace an open file, and may keep a removed one's name until it is closed.
    it: (title, test) => it.skipIf(IS_WINDOWS && title.startsWith('rule 8'))(title, test),
    expect,
    create: () => {
      const root = mkdtempSync(join(tmpdir(), 'ds-storage-'));
      return {
        fileSystem: nodeFileSystem(),
        root,
        close: () => rmSync(root, { recursive: true, force: true }),
      };
    },
    secondView: () => nodeFileSystem(),
    lockAndDie: (_subject, path) => {
      const { node } = compiled;
      const program = ['--input-type=module', '-e', LOCK_AND_DIE, node, path];
      const { signal, status } = spawnSync(process.execPath, program);
      expect(signal ?? status).toBe(IS_WINDOWS ? 1 : 'SIGKILL');
    },
  });

  it('leaves the rules on power loss, full disks and device failures uncovered', () => {
    expect(uncovered).toEqual([
      'rule 2: a write that runs out of space leaves a prefix and keeps earlier data',
      'rule 7: a full disk is STORAGE_FULL, except within preallocated space',
      'durability: bytes and size survive a crash once datasync and syncDirectory resolved',
      'durability: the entries of a synced directory survive a crash',
      'durability: a new directory survives a crash once its parent is synced',
      'durability: a new directory and its entries survive a crash once it is synced',
      'rule 3: after a crash a rename target holds either the old or the new file, intact',
      'rule 5: a datasync that failed rejects with STORAGE_IO',
      'rule 5: a failed datasync does not affect previously synced data',
      'rule 6: a crash ends every lock',
    ]);
  });
});
