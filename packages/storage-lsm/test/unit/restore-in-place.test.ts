import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
// @boundaries-ignore one helper for all engines of the repository
import { temporaryDirectory } from '../../../sim/test/engine-suites/defaults.ts';
import { openLsm } from '../../src/index.ts';

it('a reader follows a restore that overwrites its log with an empty one', async () => {
  const directory = temporaryDirectory();
  const put = async (...keys: string[]): Promise<void> => {
    await using writer = await openLsm(directory);
    for (const key of keys) await writer.put(key, true);
  };
  await put('first');
  // This run flushes the log, so the backup is of a store at rest.
  await put();
  const backup = readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => ({ name, bytes: readFileSync(join(directory, name)) }));
  await put('mistake');
  await using reader = await openLsm(directory, { readOnly: true });
  expect([...reader.keys()]).toEqual(['first', 'mistake']);

  for (const { name, bytes } of backup) writeFileSync(join(directory, name), bytes);
  await put('new 001', 'new 002');

  reader.refresh();
  expect([...reader.keys()]).toEqual(['first', 'new 001', 'new 002']);
});
