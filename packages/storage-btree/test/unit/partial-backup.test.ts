import { SimDisk, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { openBtree } from '../../src/index.ts';

it('a backup that does not fit leaves no file behind, whichever call finds the disk full', async () => {
  const disk = new SimDisk({ random: seededRandom(1) });
  const fileSystem = disk.fileSystem();
  await using db = await openBtree('d', { fileSystem });
  await db.put('key', 'value');
  let refusals = 0;
  for (let call = 0, left = -1; left < 0; call += 1) {
    const target = `copy-${call}`;
    left = call;
    disk.onCall(({ path }) => (path.includes(`${target}/`) && left-- === 0 ? 'full' : 'ok'));
    const error = await db.store.backup(target).catch((cause: unknown) => cause);
    disk.onCall(undefined);
    if (Object(error).code !== 'STORAGE_FULL') continue;
    refusals += 1;
    expect(fileSystem.list(target)).toEqual([]);
  }
  expect(refusals).toBeGreaterThan(2);
});
