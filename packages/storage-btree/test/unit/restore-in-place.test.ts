import { copyFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
// @boundaries-ignore one helper for all engines of the repository
import { temporaryDirectory } from '../../../sim/test/engine-suites/defaults.ts';
import { openBtree } from '../../src/index.ts';

it('a reader follows a restore that overwrites the data file with an equal version', async () => {
  const root = temporaryDirectory();
  const [directory, backup] = [join(root, 'data'), join(root, 'backup.data')];
  const put = async (value: string): Promise<void> => {
    await using writer = await openBtree(directory);
    await writer.put('key', value);
  };
  await put('first');
  copyFileSync(join(directory, 'tree.data'), backup);
  await put('mistake');
  await using reader = await openBtree(directory, { readOnly: true });
  expect(reader.get('key')).toBe('mistake');

  const logs = readdirSync(directory).filter((name) => name.startsWith('tree-log'));
  for (const name of logs) rmSync(join(directory, name));
  copyFileSync(backup, join(directory, 'tree.data'));
  await put('correct');

  reader.refresh();
  expect(reader.get('key')).toBe('correct');
});
